/**
 * The room that a payload takes. Members, their wrapped keys and params share it. A member whose public key is not known yet
 * counts with its wrapped key, so that the key fits when the member is heard.
 */
import { canonicalBytes } from '../encoding/canonical.ts';
import { awaitedKeys } from '../levels/level-secrets.ts';
import { membersMax, paramsMax, payloadBytesLeaderMax } from '../limits.ts';
import { wrappedKeyCharacters } from '../secrets/secret-values.ts';
import { groveKeyOf, secretsOf } from '../secrets/secrets.ts';
import type { Json, Payload } from '../types.ts';
import { toJson } from './payload.ts';

/** By how much a wrapped key in quotes is longer than the `null` that stands in its place. */
const keyBytes = wrappedKeyCharacters + '""'.length - 'null'.length;
/** A member's entry without its label, with the comma. */
const memberBytes = '{"fp":"","label":""},'.length + 64;
/** One reader of a secret that has its own key, with the comma. */
const readerBytes = '{"fp":"","key":""},'.length + 64 + wrappedKeyCharacters;
const readerValues = 3;
/** The line itself, its type, the signature and the leader's key. */
const envelopeValues = 4;
const warnedShare = 4 / 5;

/** As `/grove/status` answers it. */
export interface Room {
  /** Includes the wrapped keys that members do not have yet. */
  readonly bytes_used: number;
  readonly bytes_max: number;
  readonly bytes_left: number;
  /** How many more members fit, with labels as long as the present ones. */
  readonly members_left: number;
  readonly params_left: number;
  /** Four fifths of the bytes, of the members or of the params are used. */
  readonly is_low: boolean;
}

// g[impl payload.room]
export function roomOf(payload: Payload): Room {
  const { members, params } = payload;
  const used = countedBytes(payload);
  const left = Math.max(0, payloadBytesLeaderMax - used);
  const labelBytes = canonicalBytes(members.map(({ label }) => label).join('')).length - '""'.length;
  const ownKeyBytes = groveKeyOf(payload) === null ? 0 : keyBytes + 'null,'.length;
  const fitting = Math.floor(left / (memberBytes + labelBytes / members.length + ownKeyBytes));
  const shares = [used / payloadBytesLeaderMax, members.length / membersMax, params.length / paramsMax];
  return {
    bytes_used: used,
    bytes_max: payloadBytesLeaderMax,
    bytes_left: left,
    members_left: Math.max(0, Math.min(fitting, membersMax - members.length)),
    params_left: Math.max(0, paramsMax - params.length),
    is_low: shares.some((share) => share >= warnedShare),
  };
}

export function countedBytes(payload: Payload): number {
  return canonicalBytes(toJson(payload)).length + reservedBytes(payload);
}

// g[impl payload.keys-counted]
/** The bytes that the missing wrapped keys of members will take. */
export function reservedBytes(payload: Pick<Payload, 'secrets'> | Payload): number {
  const groveKeys = groveKeyOf(payload)?.keys.filter((key) => key === null).length ?? 0;
  return groveKeys * keyBytes + ('members' in payload ? awaitedKeys(payload).length * readerBytes : 0);
}

// g[impl levels.readable-by-releases]
/** The JSON values of the payload's `version` line, with those that the missing wrapped keys will add. */
export function countedValues(payload: Payload, json: Json = toJson(payload)): number {
  return envelopeValues + valuesIn(json) + awaitedKeys(payload).length * readerValues;
}

function valuesIn(json: Json): number {
  if (typeof json !== 'object' || json === null) return 1;
  let count = 1;
  for (const inner of Array.isArray(json) ? json : Object.values(json)) count += valuesIn(inner);
  return count;
}

// g[impl payload.keys-wait]
/**
 * `next` without as many of its new wrapped keys as make up `excessBytes`. An earlier release filled groves without counting
 * keys, and there a key that does not fit must not block the change that it comes with. Leaders and standbys get theirs.
 */
export function withoutExcessKeys(current: Payload, next: Payload, excessBytes: number): Payload {
  const [before, after] = [groveKeyOf(current), groveKeyOf(next)];
  if (before === null || after === null) return next;
  const leaders = [next, ...(next.standby ?? [])].map(({ leader_fp }) => leader_fp);
  const waiting = new Set(
    current.members.flatMap(({ fp }, index) =>
      before.keys[index] === null && !leaders.includes(fp) ? [fp] : [],
    ),
  );
  const leftOut = new Set(
    next.members
      .flatMap(({ fp }, index) => (waiting.has(fp) && after.keys[index] !== null ? [index] : []))
      .slice(-Math.ceil(excessBytes / keyBytes)),
  );
  if (leftOut.size === 0) return next;
  const keys = after.keys.map((key, index) => (leftOut.has(index) ? null : key));
  return { ...next, secrets: [{ ...after, keys }, ...secretsOf(next)] };
}
