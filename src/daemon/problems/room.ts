/** The room that is left in the payload, for `status`, and the advice when it runs short. */
import type { Advice } from '../../operator/index.ts';
import { isShortOfBytes, problemOf, type Room, roomOf } from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';

/** Measuring prints the whole payload, and the result is the same until the next one. */
const measured = new WeakMap<Payload, Room>();

export function roomLeft(payload: Payload): Room {
  const room = measured.get(payload) ?? roomOf(payload);
  measured.set(payload, room);
  return room;
}

// g[impl payload.room]
export function roomAdvice(payload: Payload): readonly Advice[] {
  const room = roomLeft(payload);
  return room.is_low ? [problemOf('room-low', { ...room, isShortOfBytes: isShortOfBytes(payload) })] : [];
}
