/**
 * Keeps a file from being refused as a whole, because nobody can try a part of it.
 *
 * A job applies the same file at every commit. If one group is off and the file changes its value, a refusal would block every later
 * commit for all other members. Publishing that value untried would risk the whole group. So the value is left out and named, and the rest
 * is tried. The grove then still differs from the file, and a later run tries the value when a member of the group is back.
 */
import { changedPlaces, describePlaces, isFingerprint, placeKey } from '../../protocol/index.ts';
import type { Payload, Place } from '../../protocol/types.ts';
import type { Caller } from '../change.ts';
import type { Previewed, WantedMembers } from './plan-trial.ts';
import type { Published } from './types.ts';

// g[impl trial.left-out]
/** The changed values of groups and of the grove that only members who cannot be reached have an app for. */
export function placesToLeaveOut(
  { control }: Caller,
  { held, after }: Previewed,
  { first }: WantedMembers,
): readonly Place[] {
  if (held.leader_fp !== control.ownFingerprint) return [];
  const unreachable = control.firstWave(held, after, 1).untested.filter(({ on }) => !isFingerprint(on ?? ''));
  if (unreachable.length === 0) return [];
  // A leader that hears nobody has a fault of its own, and an operator who names a member means to wait for it.
  const hearsAny = control
    .rollout()
    .members.some(({ is_leader, state }) => !is_leader && heardStates.includes(state));
  const changed = changedPlaces(held, after);
  const ofNamed = new Set(
    typeof first === 'number' ? [] : first.flatMap((fp) => changed.of(fp).map(placeKey)),
  );
  return unreachable.filter((place) => (hearsAny || place.on !== undefined) && !ofNamed.has(placeKey(place)));
}

const heardStates: readonly string[] = ['up-to-date', 'applying', 'failing'];

/** `fresh`: those of the places whose value no earlier answer has named. */
export function withLeftOut(
  published: Published,
  after: Payload,
  places: readonly Place[],
  fresh: readonly Place[],
): Published {
  if (places.length === 0) return published;
  const isFresh = new Set(fresh.map(placeKey));
  const left_out = places.map((place) => ({
    name: place.name,
    ...(place.on !== undefined && { group: place.on }),
    is_new: isFresh.has(placeKey(place)),
  }));
  const note = `Left out, because no reachable member can try it: the change of ${describePlaces(after, places)}. Apply the file again when one is back.`;
  return { ...published, left_out, notes: [...(published.notes ?? []), note] };
}
