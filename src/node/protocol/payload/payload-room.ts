/**
 * Calculates how much of its size limit a payload uses. Members, their wrapped keys and params all count
 * towards it. The leader cannot wrap a key for a member until it learns the member's public key, but the
 * space is counted from the start, so that the wrapped key is sure to fit later.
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

/** By how much a wrapped key in quotes is longer than the `null` that stands in its place. */
const keyBytes = wrappedKeyCharacters + '""'.length - 'null'.length;
/** The bytes that one reader adds to a secret that has its own key, including the comma. */
const readerBytes = '{"fp":"","key":""},'.length + 64 + wrappedKeyCharacters;
const readerValues = 3;
/**
 * The JSON values of a `version` line beside its payload: the line's own object, its type, the signature and
 * the leader's key.
 */
const envelopeValues = 4;
const warnedShare = 4 / 5;
/** The bytes to reserve for the grant of a next leader, the first term and the recovery key. */
const grantBytes = 512;
/** The least room to reserve for a trial. It is enough for the recipe that upgrades Grove. */
const trialBytesMin = 16_384;
/**
 * The low-space warning starts while this share of the capacity is still free on top of `reserveBytes`. The
 * margin ensures that one batch of new members cannot use up the reserve before the warning has appeared.
 */
const noticeShare = 1 / 20;

/** The room in a payload, as `/grove/status` reports it. */
export interface Room {
  /** Includes the wrapped keys that members do not have yet. */
  readonly bytes_used: number;
  readonly bytes_max: number;
  readonly bytes_left: number;
  /** How many more members fit, if each takes what the present ones take on average. */
  readonly members_left: number;
  readonly params_left: number;
  /**
   * Four fifths of the bytes, of the members or of the params are used, or little more than `reserveBytes` is
   * left.
   */
  readonly is_low: boolean;
}

export interface RoomUse extends Room {
  /** The bytes that one more member takes, on average. */
  readonly bytes_per_member: number;
  /** The room needed for a new standby, a hand-over and a trial of an app together. */
  readonly bytes_to_keep_free: number;
  /** The parts of the payload, largest first. They add up to `bytes_used`. */
  readonly parts: readonly RoomPart[];
  /** The ten params that take most, each with its values on all levels. */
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
 * Whether the room is low in a way that a higher capacity would fix. The limits on members and params do not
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
 * Estimates how much one more member adds to the payload, as the average over the present members. It counts
 * the entry in the member list, the wrapped grove key, group memberships, wrapped keys of other secrets, and
 * values that are set for that member alone. The leader is not typical and is left out, as are the keys that
 * standbys have to every secret.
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
 * Returns the room needed for a new standby, a hand-over and a trial of the largest app. Each next leader
 * needs a wrapped key for every secret that has a key of its own.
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
/** The bytes that the missing wrapped keys of members will take. */
export function reservedBytes(payload: Pick<Payload, 'secrets'> | Payload): number {
  const groveKeys = groveKeyOf(payload)?.keys.filter((key) => key === null).length ?? 0;
  return groveKeys * keyBytes + ('members' in payload ? awaitedKeys(payload).length * readerBytes : 0);
}

// g[impl levels.readable-by-releases]
/** The JSON values of the payload's `version` line, with those that the missing wrapped keys will add. */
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
 * Leaves some newly wrapped grove keys out of `next`, enough to save `excessBytes`. An earlier release did
 * not reserve space for these keys, so a grove that it filled may have no room for them. That must not block
 * the unrelated change that is being published. The leader and the standbys always get their keys.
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
