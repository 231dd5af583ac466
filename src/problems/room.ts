/** The room that is left in the payload, for `status`, and the advice when it runs short. */
import type { Advice } from '../operator/index.ts';
import { isShortOfBytes, memoized, problemOf, type Room, roomOf } from '../protocol/index.ts';
import type { Payload } from '../protocol/types.ts';

/** Measuring prints the whole payload, and the result is the same until the next one. */
export const roomLeft = memoized((payload: Payload): Room => roomOf(payload));

// g[impl payload.room]
export function roomAdvice(payload: Payload): readonly Advice[] {
  const room = roomLeft(payload);
  return room.is_low ? [problemOf('room-low', { ...room, isShortOfBytes: isShortOfBytes(payload) })] : [];
}
