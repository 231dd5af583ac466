/** The parameters that several methods share. */

import * as z from 'zod';
import { didYouMean } from '../../support/text/index.ts';
import {
  guardCodes,
  guardTable,
  isHex,
  labelCharactersMax,
  labelProblem,
  paramValueProblem,
  publicKeyRefusal,
} from '../protocol/index.ts';
import { usesMax } from './enrolment/limits.ts';
import { messageCharactersMax } from './limits.ts';
import { hashSchema, nameSchema, paramNameSchema, seqSchema } from './schemas.ts';

export const requestIdSchema = z.string().regex(/^[\w-]{8,64}$/, 'must be 8 to 64 letters, digits, - and _');

const messageSchema = z
  .string()
  .trim()
  .refine(
    (text) => [...text].length <= messageCharactersMax,
    `must have at most ${messageCharactersMax} characters`,
  )
  .refine((text) => paramValueProblem('text', text) === null, 'must be one line without control characters');

const guardCodeSchema = z.string().refine((code) => Object.hasOwn(guardTable, code), {
  error: ({ input }) =>
    `is no guard's code: ${didYouMean(String(input), guardCodes) ?? 'a refusal names the codes that apply'}`,
});

// i[impl guards.accept]
export const acceptOptions = { accept: z.array(guardCodeSchema).max(64).optional() };

/**
 * The options of every request that changes a grove. `expect_seq` makes the change conditional on the version
 * in force, `accept` lifts guards, `request_id` allows the change to be withdrawn while it waits, and
 * `message` explains it in the history.
 */
export const changeOptions = {
  expect_seq: seqSchema.optional(),
  ...acceptOptions,
  request_id: requestIdSchema.optional(),
  message: messageSchema.optional(),
};

export const paramsParams = () =>
  z.strictObject({ on: nameSchema.optional(), name: paramNameSchema.optional() });

export const valuesParams = () =>
  z.strictObject({
    name: paramNameSchema.optional(),
    seq: seqSchema.optional(),
    hash: hashSchema.optional(),
  });

export type ParamsRequest = z.infer<ReturnType<typeof paramsParams>>;
export type ValuesRequest = z.infer<ReturnType<typeof valuesParams>>;

export const sha256Schema = () => z.string().regex(/^[0-9a-f]{64}$/, 'must be 64 lowercase hex digits');

/**
 * A grant (a permission to lead) that was signed with the recovery key. The client signs it on the machine
 * that has the key, so the key never reaches a node.
 */
export const recoverySchema = z.strictObject({
  number: z.int().min(0),
  grant: z.string().refine((text) => isHex(text, 64), 'must be 128 lowercase hex digits'),
});

/** Names a version by its number, or a discarded (set-aside) version by its hash. */
export const fromSchema = z.union([seqSchema, hashSchema]);

export const recoveryKeySchema = z
  .string()
  .refine((text) => publicKeyRefusal(text) === null, 'must be a public key, 64 lowercase hex digits');

/**
 * A token can label new members with a prefix and a number. The prefix must be short enough to leave room for
 * that number.
 */
const labelPrefixCharactersMax = labelCharactersMax - String(usesMax).length;

export const labelPrefixSchema = z.string().superRefine((text, context) => {
  const problem = labelProblem(text);
  if (problem !== null) context.addIssue({ code: 'custom', message: problem });
  else if ([...text].length > labelPrefixCharactersMax || text.trimStart() !== text) {
    const message = `must have at most ${labelPrefixCharactersMax} characters and not begin with a blank`;
    context.addIssue({ code: 'custom', message });
  }
});
