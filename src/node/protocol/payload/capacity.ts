/**
 * The capacity of a grove: the size up to which its leader lets a payload grow.
 *
 * The capacity is a field of the payload, so it is signed and survives a change of leader. A node that is
 * joining, is repairing its database or was off may not have a payload with that field yet. A message that
 * carries a payload therefore also states the capacity at its start, and the sender proves that number with a
 * member list that the leader has signed (`roster.ts`).
 *
 * What must always hold: a grove at the default capacity has no such field, and has the bounds of
 * `limits.ts`.
 */
import { isHex } from '../encoding/hex.ts';
import { isObject } from '../encoding/strict-json.ts';
import { capacityBytesMax, isCapacity, payloadBytesLeaderMax } from '../limits.ts';
import { say, step, type Wording } from '../problems/wording.ts';
import type { Capacity, JsonObject, Payload } from '../types.ts';

const kibibyte = 1_024;
const mebibyte = 1_048_576;

// g[impl capacity.field]
/**
 * Reads a payload's `capacity` field. Returns undefined if the field is absent or unreadable. An unreadable
 * field is treated as coming from a newer release (`unknown-parts.ts`).
 */
export function readCapacity({ capacity }: JsonObject): Capacity | undefined {
  if (!isObject(capacity)) return undefined;
  const { bytes, roster } = capacity;
  return isCapacity(bytes) && isHex(roster, 64) ? { bytes, roster } : undefined;
}

export function capacityOf({ capacity }: Pick<Payload, 'capacity'>): number {
  return capacity?.bytes ?? payloadBytesLeaderMax;
}

/**
 * Sets the capacity of a drafted payload. `capacity.roster`, a signature that covers the version number and
 * the members, is left empty, because it can be made only when the draft is complete.
 */
export function withCapacity({ capacity: _earlier, ...payload }: Payload, bytes: number): Payload {
  return bytes === payloadBytesLeaderMax ? payload : { ...payload, capacity: { bytes, roster: '' } };
}

/** A size as `capacity --max` takes it: `4MiB`, `240KiB`, or else the number of bytes. */
export function formatCapacity(bytes: number): string {
  if (bytes % mebibyte === 0) return `${bytes / mebibyte}MiB`;
  return bytes % kibibyte === 0 ? `${bytes / kibibyte}KiB` : String(bytes);
}

/**
 * Returns the advice for an operator whose grove has outgrown `bytes`: see what takes up the space, and raise
 * the size limit if it can go higher.
 */
export function moreRoom(bytes: number): Wording {
  const look = say`${step('grove capacity')} shows what takes the room`;
  const higher = [4 * mebibyte, capacityBytesMax].find((capacity) => capacity > bytes);
  return higher === undefined
    ? look
    : say`${look}, and ${step('grove capacity', '--max', formatCapacity(higher))} on the leader raises the limit`;
}
