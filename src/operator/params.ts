/** The parameters that several methods share, and those that are too long for the table of methods. */

import * as z from 'zod';
import { basesMax, manifestBytesMax, wavesMax } from '../deploy/rules.ts';
import {
  bakeSecondsMax,
  groveParamKinds,
  guardCodes,
  guardTable,
  isFollowable,
  isHex,
  labelCharactersMax,
  labelProblem,
  nameRule,
  paramValueProblem,
  publicKeyRefusal,
  unprefixedName,
} from '../protocol/index.ts';
import { didYouMean } from '../text/index.ts';
import { usesMax } from './enrolment/limits.ts';
import { applyChangesMax, messageCharactersMax, secretReadersMax, uploadPiecesMax } from './limits.ts';
import { countSchema, hashSchema, labelSchema, nameSchema, paramNameSchema, seqSchema } from './schemas.ts';

export const requestIdSchema = z.string().regex(/^[\w-]{8,64}$/, 'must be 8 to 64 letters, digits, - and _');

// i[impl settings.message]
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
export const acceptOptions = {
  accept: z.array(guardCodeSchema).max(64).optional(),
  /** Lifts nothing. The command line of 0.13.0 sends it. */
  force: z.boolean().optional(),
};

/** Every change of a grove can be made conditional, let past guards, explained, and withdrawn while it waits. */
export const changeOptions = {
  expect_seq: seqSchema.optional(),
  ...acceptOptions,
  request_id: requestIdSchema.optional(),
  message: messageSchema.optional(),
};

const waveSchema = z.union(
  [
    z.array(nameSchema).min(1).max(applyChangesMax),
    countSchema(1, applyChangesMax),
    z.strictObject({ percent: countSchema(1, 100) }),
  ],
  { error: 'must be a list of members and groups, how many more members, or {percent} from 1 to 100' },
);
export type WaveRequest = z.infer<typeof waveSchema>;

/** Tries the change on some members first. */
const tryOptions = {
  try_on: z
    .union([z.array(nameSchema).min(1).max(applyChangesMax), countSchema(1, applyChangesMax)], {
      error: 'must be a list of members and groups, or how many members',
    })
    .optional(),
  bake_secs: countSchema(0, bakeSecondsMax).optional(),
  promote: z.boolean().optional(),
  waves: z.array(waveSchema).max(wavesMax).optional(),
};

export const settingsOptions = { dry_run: z.boolean().optional(), ...tryOptions, ...changeOptions };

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

const placeShape = () => ({ name: paramNameSchema, on: nameSchema.optional() });

const valueShape = () => ({
  ...placeShape(),
  kind: z.enum(groveParamKinds, { error: `must be one of ${groveParamKinds.join(', ')}` }).optional(),
  value: z.string(),
  for: z.array(nameSchema).min(1).max(secretReadersMax).optional(),
  for_all: z.boolean().optional(),
  secret: z.boolean().optional(),
});

const listOf = <Entry extends z.ZodType>(entry: Entry) => z.array(entry).max(applyChangesMax);

const sha256Schema = () => z.string().regex(/^[0-9a-f]{64}$/, 'must be 64 lowercase hex digits');

export const sourceParams = () =>
  z.strictObject({
    source: z.strictObject({ sha256: sha256Schema(), size: z.int().min(1).max(manifestBytesMax) }),
  });

const packedSchema = () =>
  z.strictObject({ size: z.int().min(1), tag: z.int().min(0), bases: z.array(sha256Schema()).max(basesMax) });

export const piecesParams = () =>
  sourceParams().extend({
    pieces: z
      .array(
        z.strictObject({
          sha256: sha256Schema(),
          offset: z.int().min(0),
          base64: z.string(),
          packed: packedSchema().optional(),
        }),
      )
      .max(uploadPiecesMax),
  });

/** The sources that a dry run takes as uploaded. */
const uploadShape = () => ({ will_upload: listOf(sha256Schema()).optional() });

export const setParams = () => z.strictObject({ ...valueShape(), ...uploadShape(), ...settingsOptions });

export const unsetParams = () => z.strictObject({ ...placeShape(), ...settingsOptions });

export const applyParams = () =>
  z.strictObject({
    set: listOf(z.strictObject(valueShape())).optional(),
    unset: listOf(
      z.union([paramNameSchema, z.strictObject(placeShape())], {
        error: 'must be the name of a param, or {name, on}',
      }),
    ).optional(),
    groups: listOf(z.strictObject({ name: labelSchema, members: listOf(nameSchema) })).optional(),
    prune: z.boolean().optional(),
    ...uploadShape(),
    ...settingsOptions,
  });

export type SetRequest = z.infer<ReturnType<typeof setParams>>;
export type UnsetRequest = z.infer<ReturnType<typeof unsetParams>>;
export type SettingsRequest = z.infer<ReturnType<typeof applyParams>>;

export const groupParams = () =>
  z.strictObject({
    group: labelSchema,
    members: z.array(nameSchema).max(applyChangesMax).optional(),
    dry_run: z.boolean().optional(),
    ...changeOptions,
  });

export type GroupRequest = z.infer<ReturnType<typeof groupParams>>;

export const revertParams = () =>
  z.strictObject({
    seq: seqSchema.optional(),
    hash: hashSchema.optional(),
    names: z.array(paramNameSchema).min(1).max(applyChangesMax).optional(),
    on: z.array(nameSchema).min(1).max(applyChangesMax).optional(),
    on_all: z.boolean().optional(),
    secrets: z.boolean().optional(),
    groups: z.boolean().optional(),
    ...settingsOptions,
  });

export type RevertRequest = z.infer<ReturnType<typeof revertParams>>;

export const stepParams = () => z.strictObject({ id: seqSchema.optional(), ...changeOptions });
export const resumeParams = () =>
  z.strictObject({ ...stepParams().shape, bake_secs: countSchema(0, bakeSecondsMax).optional() });

export const widenParams = () => z.strictObject({ ...resumeParams().shape, wave: waveSchema.optional() });

export type WidenRequest = z.infer<ReturnType<typeof widenParams>>;
export type TrialStepRequest = z.infer<ReturnType<typeof stepParams>>;
export type ResumeRequest = z.infer<ReturnType<typeof resumeParams>>;

/** What the recovery key signed, where that key is: it never reaches a node. */
export const recoverySchema = z.strictObject({
  number: z.int().min(0),
  grant: z.string().refine((text) => isHex(text, 64), 'must be 128 lowercase hex digits'),
});

/** A version by its number, or a set-aside one by its hash. */
export const fromSchema = z.union([seqSchema, hashSchema]);

export const recoveryKeySchema = z
  .string()
  .refine((text) => publicKeyRefusal(text) === null, 'must be a public key, 64 lowercase hex digits');

/** Room for the number behind it. */
const labelPrefixCharactersMax = labelCharactersMax - String(usesMax).length;

export const labelPrefixSchema = z.string().superRefine((text, context) => {
  const problem = labelProblem(text);
  if (problem !== null) context.addIssue({ code: 'custom', message: problem });
  else if ([...text].length > labelPrefixCharactersMax || text.trimStart() !== text) {
    const message = `must have at most ${labelPrefixCharactersMax} characters and not begin with a blank`;
    context.addIssue({ code: 'custom', message });
  }
});

export const followedNameSchema = z
  .string()
  .overwrite(unprefixedName)
  .refine(isFollowable, `must be ${nameRule}`);

export const moveParams = () =>
  z.strictObject({
    from: labelSchema,
    to: labelSchema,
    members: z.array(nameSchema).min(1).max(applyChangesMax),
    dry_run: z.boolean().optional(),
    ...changeOptions,
  });

export const renameGroupParams = () =>
  z.strictObject({
    group: labelSchema,
    name: labelSchema,
    dry_run: z.boolean().optional(),
    ...changeOptions,
  });

export const undoParams = () =>
  z.strictObject({ seq: seqSchema.optional(), failed_on: nameSchema.optional(), ...settingsOptions });

export const rollbackParams = () =>
  z.strictObject({
    app: paramNameSchema,
    to: z.union([seqSchema, hashSchema]).optional(),
    on: nameSchema.optional(),
    on_all: z.boolean().optional(),
    ...settingsOptions,
  });

export const progressParams = () =>
  z.strictObject({ seq: seqSchema, values: listOf(z.strictObject(placeShape())).optional() });
