/**
 * The capacity of a grove: the size up to which its leader lets a payload grow.
 *
 * It is a field of the payload, so it is signed and outlives a change of leaders. A node that joins, heals or
 * was off does not have that field yet, so a line with a payload names the capacity at its start. The
 * leader's roster proves it (`roster.ts`).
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
 * Reads a payload's capacity. Returns undefined if the field is absent, or if this program cannot read it,
 * which makes it an unknown part.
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
 * Sets a draft's capacity. The roster is left empty, because it is signed only when the draft is complete.
 */
export function withCapacity({ capacity: _earlier, ...payload }: Payload, bytes: number): Payload {
  return bytes === payloadBytesLeaderMax ? payload : { ...payload, capacity: { bytes, roster: '' } };
}

/** A size as `capacity --max` takes it: `4MiB`, `240KiB`, or else the number of bytes. */
export function formatCapacity(bytes: number): string {
  if (bytes % mebibyte === 0) return `${bytes / mebibyte}MiB`;
  return bytes % kibibyte === 0 ? `${bytes / kibibyte}KiB` : String(bytes);
}

/** The advice for a grove that needs more than `bytes`. */
export function moreRoom(bytes: number): Wording {
  const look = say`${step('grove capacity')} shows what takes the room`;
  const higher = [4 * mebibyte, capacityBytesMax].find((capacity) => capacity > bytes);
  return higher === undefined
    ? look
    : say`${look}, and ${step('grove capacity', '--max', formatCapacity(higher))} on the leader raises the limit`;
}
