/** The room that is left in the payload, for `status`, and the advice when it runs short. */
import type { Advice } from '../../operator/index.ts';
import { type Room, roomOf } from '../../protocol/index.ts';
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
  const { is_low, bytes_used, bytes_max, bytes_left, members_left, params_left } = roomLeft(payload);
  if (!is_low) return [];
  const state =
    bytes_used > bytes_max
      ? `the grove is full: with the keys of secrets for all members it needs ${bytes_used} of ${bytes_max} bytes, so a member may wait for its key`
      : `the grove is nearly full: ${bytes_left} of ${bytes_max} bytes are left, room for ${members_left} more members, and at most ${params_left} more params`;
  const remedy =
    'Shorten or unset params, set secrets --for the members that need them, or revoke members that are gone';
  return [{ code: 'room-low', message: `${state}. ${remedy}` }];
}
