/**
 * If a change brings the grove's version close to its size limit, adds a warning to the answer. A warning in
 * `status` is not enough, because a CI job that applies a params file never reads `status`.
 */
import { isShortOfBytes, moreRoom, roomOf } from '../protocol/index.ts';
import type { Payload } from '../protocol/types.ts';

// g[impl payload.room]
export function lowRoomNotes(before: Payload, after: Payload): readonly string[] {
  if (!isShortOfBytes(after) || isShortOfBytes(before)) return [];
  const { bytes_left, bytes_max } = roomOf(after);
  return [
    `With this change the grove is nearly full: ${bytes_left} of ${bytes_max} bytes are left. A standby, a hand-over and a trial need room too: ${moreRoom(bytes_max).text}.`,
  ];
}
