/**
 * Calculates how much of its size limit a payload uses. Members, params and the keys of secrets that are
 * wrapped for members all count towards the limit.
 *
 * The leader cannot wrap a key for a member until it learns the member's public key. The space for that key
 * is counted from the start anyway, so that the key is sure to fit later.
 */

import { isFingerprint } from '../encoding/ids.ts';
import { type JsonSize, sizeOf, sizeOfPayload } from '../encoding/json-size.ts';
import { isObject } from '../encoding/strict-json.ts';
import { appValues } from '../levels/assigned-apps.ts';
import { withAllTried } from '../levels/displaced-trial.ts';
import { allSecrets, awaitedKeys } from '../levels/level-secrets.ts';
import { allValues, isSealed } from '../levels/places.ts';
import { jsonValuesSpare, limitsOf, membersMax, paramsMax } from '../limits.ts';
import { memoized } from '../memoized.ts';
import { wrappedKeyCharacters } from '../secrets/secret-values.ts';
import { groveKeyOf, pendingKey, secretsOf } from '../secrets/secrets.ts';
import type { Json, Payload, Value } from '../types.ts';
import { leaderAndStandbys } from './member-list.ts';
import { toJson } from './payload.ts';

/** The bytes that a payload grows by when a member's wrapped grove key replaces its placeholder `null`. */
const keyBytes = wrappedKeyCharacters + '""'.length - 'null'.length;
/** The bytes that one reader adds to a secret that has its own key, including the comma. */
const readerBytes = '{"fp":"","key":""},'.length + 64 + wrappedKeyCharacters;
const readerValues = 3;
/**
 * The number of JSON values in a `version` message besides the payload. They are the message object itself,
 * its type, the signature and the leader's key.
 */
const envelopeValues = 4;
const warnedShare = 4 / 5;
/**
 * The bytes to reserve for each future leader. They cover the leader's grant, the first entry in the list of
 * leaders (`terms`), and the recovery key.
 */
const grantBytes = 512;
/**
 * The minimum number of bytes to reserve for a trial. It is enough for a trial of the app that upgrades Grove
 * itself.
 */
const trialBytesMin = 16_384;
/**
 * A safety margin for the low-space warning, as a share of the capacity. The warning starts when the free
 * space falls to `reserveBytes` plus this margin. Without the margin, one batch of new members could use up
 * the reserve before any warning appeared.
 */
const noticeShare = 1 / 20;

/** How much space is used and left in a payload, as `/grove/status` reports it. */
export interface Room {
  /** The payload's size, including the space for wrapped keys that members have not been given yet. */
  readonly bytes_used: number;
  readonly bytes_max: number;
  readonly bytes_left: number;
  /** How many more members fit, assuming that each needs as much space as an average current member. */
  readonly members_left: number;
  readonly params_left: number;
  /**
   * True if four fifths of the allowed bytes, members or params are used. Also true if little more than the
   * recommended reserve (`reserveBytes`) is left.
   */
  readonly is_low: boolean;
}

export interface RoomUse extends Room {
  /** The bytes that one more member takes, on average. */
  readonly bytes_per_member: number;
  /**
   * The free space that is needed to do all of these: add a standby, hand over to a new leader, and run a
   * trial of an app.
   */
  readonly bytes_to_keep_free: number;
  /** The parts of the payload, largest first. They add up to `bytes_used`. */
  readonly parts: readonly RoomPart[];
  /** The ten params that take up the most space, counting their values on all levels. */
  readonly largest_params: readonly RoomPart[];
}

export interface RoomPart {
  readonly name: string;
  readonly bytes: number;
}

const largestMax = 10;

// g[impl payload.room]
export function roomOf(payload: Payload): Room {
  const { members, params } = payload;
  const used = countedBytes(payload);
  const limits = limitsOf(payload.capacity?.bytes);
  const [bytesMax, valuesMax] = [limits.payloadBytesLeaderMax, limits.jsonValuesMax - jsonValuesSpare];
  const [left, values] = [Math.max(0, bytesMax - used), countedValues(payload)];
  const member = sizeOfMember(payload);
  const fitting = Math.min(
    left / member.bytes,
    (valuesMax - values) / member.values,
    membersMax - members.length,
  );
  return {
    bytes_used: used,
    bytes_max: bytesMax,
    bytes_left: left,
    members_left: Math.max(0, Math.floor(fitting)),
    params_left: Math.max(0, paramsMax - params.length),
    is_low:
      isShortOfBytes(payload) ||
      Math.max(members.length / membersMax, params.length / paramsMax) >= warnedShare,
  };
}

/**
 * Whether the payload is near its limit on bytes, or near its limit on the number of JSON values. A higher
 * capacity would raise both limits. The limits on members and params are ignored here, because they do not
 * grow with the capacity.
 */
export const isShortOfBytes = memoized((payload: Payload): boolean => {
  const { payloadBytesLeaderMax: bytesMax, jsonValuesMax } = limitsOf(payload.capacity?.bytes);
  const keptBytes = Math.max((1 - warnedShare) * bytesMax, reserveBytes(payload) + noticeShare * bytesMax);
  return (
    bytesMax - countedBytes(payload) <= Math.round(keptBytes) ||
    countedValues(payload) >= warnedShare * (jsonValuesMax - jsonValuesSpare)
  );
});

/**
 * Estimates how much one more member would add to the payload, by averaging over the current members. For
 * each member it counts the entry in the member list, the wrapped keys, the group memberships, and the values
 * that are set for that member alone. The leader is left out because it is not typical. So are the extra keys
 * that standbys hold for every secret.
 */
export function sizeOfMember(payload: Payload): JsonSize {
  const { members, groups = [], values = [], leader_fp } = payload;
  const leaders = leaderAndStandbys(payload);
  const sum = { bytes: 0, values: 0 };
  const add = (size: JsonSize, count = 1) => {
    sum.bytes += count * (size.bytes + ','.length);
    sum.values += count * size.values;
  };
  const sites = members.length === 1 ? members : members.filter(({ fp }) => fp !== leader_fp);
  for (const site of sites) add(sizeOf(site));
  if (groveKeyOf(payload) !== null) add(sizeOf(pendingKey), sites.length);
  for (const group of groups) add(sizeOf(members.length), group.members.length);
  const groupNames = new Set(groups.map(({ name }) => name));
  const reader = { bytes: readerBytes - ','.length, values: readerValues };
  for (const value of [...secretsOf(payload), ...values] as readonly Value[]) {
    const { on } = value;
    if (on !== undefined && on !== leader_fp && !groupNames.has(on)) add(sizeOf(value));
    else if (isSealed(value)) add(reader, (value.for ?? []).filter(({ fp }) => !leaders.includes(fp)).length);
  }
  add(reader, awaitedKeys(payload).filter(({ fp }) => !leaders.includes(fp)).length);
  return { bytes: sum.bytes / sites.length, values: sum.values / sites.length };
}

/**
 * Returns the bytes that a payload should keep free for three things: adding a standby, handing over to a new
 * leader, and a trial of the largest app. The standby and the new leader each need a wrapped key for every
 * secret that has its own key.
 */
export function reserveBytes(payload: Payload): number {
  const keyed = allSecrets(payload).filter((secret) => secret.for !== undefined);
  const trialBytes = appValues(payload).reduce(
    (most, app) => Math.max(most, sizeOf(app).bytes),
    trialBytesMin,
  );
  return 2 * (grantBytes + keyed.length * readerBytes) + trialBytes;
}

export function countedBytes(payload: Payload): number {
  return sizeOfPayload(toJson(payload)).bytes + reservedBytes(payload);
}

// g[impl payload.keys-counted]
/** Returns the bytes that will be added when the leader wraps the keys that members are still waiting for. */
export function reservedBytes(payload: Pick<Payload, 'secrets'> | Payload): number {
  const groveKeys = groveKeyOf(payload)?.keys.filter((key) => key === null).length ?? 0;
  return groveKeys * keyBytes + ('members' in payload ? awaitedKeys(payload).length * readerBytes : 0);
}

// g[impl levels.readable-by-releases]
/**
 * Counts the JSON values in the `version` message that carries this payload. The count includes the wrapped
 * keys that members are still waiting for.
 */
export function countedValues(payload: Payload, json: Json = toJson(payload)): number {
  return (
    envelopeValues +
    (payload.capacity ? 1 : 0) +
    (isObject(json) ? sizeOfPayload(json) : sizeOf(json)).values +
    awaitedKeys(payload).length * readerValues
  );
}

// g[impl payload.keys-wait]
/**
 * Makes `next` smaller by `excessBytes`, by leaving out some of the grove keys that were newly wrapped for
 * members. The leader and the standbys always keep their keys.
 *
 * An earlier release did not reserve space for these keys, so a grove that filled up under that release may
 * have no room for them. The lack of room must not block the unrelated change that is being published.
 */
export function withoutExcessKeys(current: Payload, next: Payload, excessBytes: number): Payload {
  const [before, after] = [groveKeyOf(current), groveKeyOf(next)];
  if (before === null || after === null) return next;
  const leaders = leaderAndStandbys(next);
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

// g[impl capacity.shown]
/** Lists what takes up the room in a payload, for the command `capacity`. */
export function roomUseOf(payload: Payload): RoomUse {
  const room = roomOf(payload);
  const { members, groups, trial } = toJson(withAllTried(payload));
  const fields = { members, groups, trial, 'member-keys': groveKeyOf(payload) };
  const valuesBy = (nameOf: (value: Value) => string) =>
    allValues(payload).map((value) => ({ name: nameOf(value), bytes: sizeOf(value).bytes + ','.length }));
  const named = [
    ...Object.entries(fields).map(([name, field]) => ({
      name,
      bytes: field == null ? 0 : sizeOf(field).bytes,
    })),
    { name: 'member-keys', bytes: reservedBytes(payload) },
    ...valuesBy(partOf),
  ];
  const other = { name: 'other', bytes: named.reduce((left, { bytes }) => left - bytes, room.bytes_used) };
  return {
    ...room,
    bytes_per_member: Math.round(sizeOfMember(payload).bytes),
    bytes_to_keep_free: reserveBytes(payload),
    parts: summed([...named, other]),
    largest_params: summed(valuesBy(({ name }) => name)).slice(0, largestMax),
  };
}

function partOf(value: Value): string {
  if (value.kind === 'app') return 'apps';
  const level = value.on === undefined ? 'grove' : isFingerprint(value.on) ? 'member' : 'group';
  return `${level}-${isSealed(value) ? 'secrets' : 'values'}`;
}

function summed(parts: readonly RoomPart[]): readonly RoomPart[] {
  const sums = new Map<string, number>();
  for (const { name, bytes } of parts) if (bytes > 0) sums.set(name, (sums.get(name) ?? 0) + bytes);
  return [...sums].map(([name, bytes]) => ({ name, bytes })).sort((left, right) => right.bytes - left.bytes);
}
