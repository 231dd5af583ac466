/**
 * Keeps a file from being refused as a whole, because nobody can try a part of it.
 *
 * A job applies the same file at every commit. If one group is off and the file changes its value, a refusal
 * would block every later commit for all other members. Publishing that value untried would risk the whole
 * group. So the value is left out and named, and the rest is tried. The grove then still differs from the
 * file, and a later run tries the value when a member of the group is back.
 *
 * Until then the group has to keep what it runs. One that has no value yet would inherit the grove's new
 * value, which the file never gave it. So it gets a hold: the grove's present value as its own, which changes
 * nothing for its members and needs no evidence.
 */

import {
  allValues,
  byPlace,
  describePlaces,
  isFingerprint,
  isSameValue,
  isSealed,
  placeKey,
  valuesOf,
} from '../../../node/protocol/index.ts';
import type { Param, Payload, Place, Value } from '../../../node/protocol/types.ts';
import type { DeployCaller } from '../../method.ts';
import { changedPlaces } from '../../rules.ts';
import type { Published } from '../contract/publish-results.ts';
import { rolloutOf } from '../fleet/rollout.ts';
import { chooseFirstWave } from '../fleet/trial-members.ts';
import { frozenNotes, type Previewed, type WantedMembers } from './plan-trial.ts';
import { type PlannedEdit, withoutPlaces } from './planned-edit.ts';

/** `isFrozen`: a member that could try the place is reachable, and its hours are `never`. */
export type LeftPlace = Place & { readonly isFrozen?: boolean };

// g[impl trial.left-out]
/** The places that are left out, and the edit that is tried in place of the planned one. */
export function leaveOut(
  call: DeployCaller,
  previewed: Previewed,
  planned: PlannedEdit,
  members: WantedMembers,
): { readonly places: readonly LeftPlace[]; readonly rest: PlannedEdit; readonly notes: readonly string[] } {
  const { current, after } = previewed;
  const found = untriedPlaces(call, previewed, members);
  const untried = byPlace(found.places);
  const changed = byPlace(changedPlaces(current, after).all);
  const [present, wanted] = [byPlace(allValues(current)), byPlace(allValues(after))];
  const inheriting = [...untried.values()].filter((place) => {
    const ofGrove = placeKey({ name: place.name });
    return !present.has(placeKey(place)) && changed.has(ofGrove) && !untried.has(ofGrove);
  });
  const holds = inheriting.flatMap((place) => holdFor(previewed, place) ?? []);
  const isHeld = byPlace(holds);
  // Without a hold, the group keeps its value only if the whole param waits.
  const waiting = new Set(inheriting.filter((place) => !isHeld.has(placeKey(place))).map(({ name }) => name));
  // A group that loses its value would inherit the grove's old one, while the new one is left out.
  const uncoversOld = (place: Place) =>
    !wanted.has(placeKey(place)) && untried.has(placeKey({ name: place.name }));
  const places = [...changed.values()]
    .filter(
      (place) =>
        !isFingerprint(place.on ?? '') &&
        (untried.has(placeKey(place)) || waiting.has(place.name) || uncoversOld(place)),
    )
    .map((place) => untried.get(placeKey(place)) ?? place);
  const rest = withoutPlaces(planned, places);
  const set = [...(rest.edit.set ?? []), ...holds.filter(({ name }) => !waiting.has(name))];
  // Without the frozen places, the same members may try the others. So the rest is judged anew.
  const isState = found.frozenNotes !== undefined && places.length > 0;
  return { places, rest: { ...rest, edit: { ...rest.edit, set }, isState }, notes: found.frozenNotes ?? [] };
}

/** Null if the grove has no plain value of the wanted kind, or a member of the group has another group's. */
function holdFor({ current, after }: Previewed, place: Place): (Param & Place) | null {
  const isOfParam = ({ name }: Place) => name === place.name;
  const present = current.params.find(isOfParam);
  if (present === undefined || present.kind !== allValues(after).find(isOfParam)?.kind) return null;
  const members = after.groups?.find(({ name }) => name === place.on)?.members ?? [];
  const inherit = members.every((fp) => (valuesOf(current, fp).find(isOfParam)?.on ?? fp) === fp);
  return inherit ? { ...present, ...place } : null;
}

/**
 * The left-out places that have a hold in the running trial. The file's value for such a place does not
 * contradict the trial.
 */
export function placesOnHold(
  call: DeployCaller,
  previewed: Previewed,
  members: WantedMembers,
): readonly LeftPlace[] {
  const { params, trial } = previewed.current;
  const ofGrove = ({ name }: Place) => params.find((param) => param.name === name);
  const isHold = (value: Value) => !isSealed(value) && isSameValue(value, ofGrove(value));
  const holds = byPlace((trial?.set ?? []).filter(isHold));
  const wanted = byPlace(allValues(previewed.after));
  return untriedPlaces(call, previewed, members).places.filter(
    (place) => holds.has(placeKey(place)) && wanted.has(placeKey(place)),
  );
}

/**
 * The changed values of groups and of the grove that only members who are frozen or cannot be reached have an
 * app for.
 */
function untriedPlaces(
  { node }: DeployCaller,
  { current, after }: Previewed,
  { first }: WantedMembers,
): { readonly places: readonly LeftPlace[]; readonly frozenNotes?: readonly string[] } {
  if (current.leader_fp !== node.ownFingerprint) return { places: [] };
  const isShared = ({ on = '' }: Place) => !isFingerprint(on);
  const wave = chooseFirstWave(node, current, after, 1);
  // g[impl trial.frozen]
  const behindFreeze = byPlace(wave.behindFreeze ?? []);
  const withCause = (place: Place): LeftPlace =>
    behindFreeze.has(placeKey(place)) ? { ...place, isFrozen: true } : place;
  const frozen = (wave.frozenPlaces ?? []).filter(isShared).map(withCause);
  if (frozen.length > 0) return { places: frozen, frozenNotes: frozenNotes(wave) };
  const unreachable = wave.untested.filter(isShared).map(withCause);
  if (unreachable.length === 0) return { places: [] };
  // A leader that hears nobody has a fault of its own, and an operator who names a member means to wait for
  // it.
  const hearsAny = rolloutOf(node).members.some(
    ({ is_leader, state }) => !is_leader && heardStates.includes(state),
  );
  const changed = changedPlaces(current, after);
  const ofNamed = new Set(
    typeof first === 'number' ? [] : first.flatMap((fp) => changed.of(fp).map(placeKey)),
  );
  return {
    places: unreachable.filter(
      (place) => (hearsAny || place.on !== undefined) && !ofNamed.has(placeKey(place)),
    ),
  };
}

const heardStates: readonly string[] = ['up-to-date', 'applying', 'failing'];

/** `fresh`: those of the places whose value no earlier answer has named. */
export function withLeftOut(
  published: Published,
  after: Payload,
  places: readonly LeftPlace[],
  fresh: readonly Place[],
): Published {
  if (places.length === 0) return published;
  const isFresh = new Set(fresh.map(placeKey));
  const left_out = places.map((place) => ({
    name: place.name,
    ...(place.on !== undefined && { group: place.on }),
    is_new: isFresh.has(placeKey(place)),
    ...(place.isFrozen === true && { is_frozen: true }),
  }));
  const when = places.some(({ isFrozen }) => isFrozen) ? 'after the freeze' : 'when one is back';
  const note = `Left out, because no reachable member can try it: the change of ${describePlaces(after, places)}. Apply the file again ${when}.`;
  return {
    ...published,
    left_out: [...(published.left_out ?? []), ...left_out],
    notes: [...(published.notes ?? []), note],
  };
}
