/**
 * The capacity of a grove is the size up to which its leader lets a payload grow.
 *
 * The capacity is a field of the payload, so it is signed and survives a change of leader. But a node may not
 * know the current capacity yet, because it is joining, is repairing its database or was off. So a message
 * that carries a payload also states the capacity, at the start of the message. The sender proves the stated
 * capacity with a member list that the leader has signed (`roster.ts`).
 *
 * What must always hold: at the default capacity, a payload has no `capacity` field, and the limits in
 * `limits.ts` apply.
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
 * Sets the capacity of a drafted payload. The signature `capacity.roster` is left empty for now. It covers
 * the version number and the members, so it can be made only when the draft is complete.
 */
export function withCapacity({ capacity: _earlier, ...payload }: Payload, bytes: number): Payload {
  return bytes === payloadBytesLeaderMax ? payload : { ...payload, capacity: { bytes, roster: '' } };
}

/** Formats a size in the form that `capacity --max` accepts: `4MiB`, `240KiB`, or a plain number of bytes. */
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
