/**
 * The building blocks of the methods' parameter schemas, and the refusal that tells an operator which
 * parameter is invalid.
 */
import * as z from 'zod';
import { fingerprintProblem, isTimeZone, plainFingerprint, plainLabel } from '../../support/text/index.ts';
import {
  isName,
  labelProblem,
  namedAddressCharactersMax,
  nameRule,
  normalisePeerAddress,
  peerAddressProblem,
  type Refused,
  refuse,
  refuseField,
  unprefixedName,
} from '../protocol/index.ts';
import { newcomerGroupsMax } from './limits.ts';

/** Makes a check for `superRefine` that refuses a text with the message that `problemOf` returns. */
function refusing(problemOf: (text: string) => string | null) {
  return (text: string, context: z.RefinementCtx): void => {
    const problem = problemOf(text);
    if (problem !== null) context.addIssue({ code: 'custom', message: problem });
  };
}

/**
 * A complete fingerprint of 64 digits. An abbreviation is not enough to invite a member, to authorise an
 * operator key or to pin a leader.
 */
export const fingerprintSchema = z
  .string()
  .superRefine(refusing(fingerprintProblem))
  .transform(plainFingerprint);

/**
 * The name by which an operator refers to a known member or operator key: a label, a fingerprint, or the
 * beginning of a fingerprint. See `findByName`.
 */
export const nameSchema = z.string().max(256);

export const labelSchema = z.string().transform(plainLabel).superRefine(refusing(labelProblem));

/** The groups that a new member joins. */
export const groupsSchema = z.array(labelSchema).max(newcomerGroupsMax);

/** Where a peer can be dialled: an IP address or a name, with a port. */
export const peerAddressSchema = z
  .string()
  .max(namedAddressCharactersMax + 1, 'is too long for an address')
  .superRefine(refusing(peerAddressProblem))
  .transform((text) => normalisePeerAddress(text) ?? text);

export const paramNameSchema = z.string().overwrite(unprefixedName).refine(isName, `must be ${nameRule}`);

/** A whole number from `min` to `max`. A refusal names the range. */
export const countSchema = (min: number, max: number) => {
  const rule = `must be a whole number from ${min} to ${max}`;
  return z.int(rule).min(min, rule).max(max, rule);
};

export const seqSchema = countSchema(1, Number.MAX_SAFE_INTEGER);

/**
 * A hash, or its beginning, that names a discarded (set-aside) version. The number of such a version is
 * ambiguous, because a version in the history may have the same number.
 */
export const hashSchema = z
  .string()
  .regex(/^[0-9a-f]{8,64}$/, 'must be 8 to 64 lowercase hex digits of a hash');

/** The user's time zone, which is used for the times in messages. */
export const timeZoneSchema = z
  .string()
  .max(64)
  .refine(isTimeZone, 'must be the name of a time zone, such as Europe/Berlin');

export const noParams = z.strictObject({});

/** The length limit for each field of a request's author (`actor`). */
export const actorCharactersMax = 256;

/**
 * The author (`actor`) that a client may name in its request. A client cannot use the kind `grove`, which is
 * reserved for changes that come from the grove.
 */
export const actorSchema = z.strictObject({
  kind: z
    .string()
    .regex(/^[a-z][a-z0-9-]{0,31}$/, 'must be a lowercase word')
    // i[impl request.actor-grove]
    .refine((kind) => kind !== 'grove', 'grove is reserved for changes that come from the grove'),
  id: z.string().min(1).max(actorCharactersMax),
  display: z.string().min(1).max(actorCharactersMax),
  session: z.string().max(actorCharactersMax).optional(),
});

/** The name of the system user who runs a command on the node's own machine. */
export const userSchema = z.string().min(1).max(actorCharactersMax);

// i[impl request.params]
/** Turns the first error that a schema found into a refusal that names the invalid field. */
export function refuseShape(error: z.ZodError, within: string): Refused {
  const issue = error.issues[0];
  if (issue === undefined) return refuse('invalid_request', `${within} is not usable`);
  const unknown = issue.code === 'unrecognized_keys' ? issue.keys[0] : undefined;
  const path = [...issue.path.map(String), ...(unknown === undefined ? [] : [unknown])];
  const field = path.length === 0 ? within : path.join('.');
  return unknown === undefined
    ? refuseField(field, issue.message)
    : refuseField(field, `no such field in ${within}`, { is_unknown: true });
}
