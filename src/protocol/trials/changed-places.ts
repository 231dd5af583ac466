/**
 * Which members a change concerns, place by place. A place is a param on one level, and each changed place needs evidence of
 * its own: a member of the north that runs well says nothing of the value for the south.
 */
import type { JudgedMember } from '../gossip/grove-verdicts.ts';
import { detailsOf, listsName } from '../gossip/report-details.ts';
import { changedNames, likenessIn, readableValues } from '../levels/member-values.ts';
import {
  allValues,
  byPlace,
  differenceOf,
  inPlaceOrder,
  placeKey,
  placeOf,
  withoutTrial,
} from '../levels/places.ts';
import type { Payload, Place, Trial } from '../types.ts';

export interface ChangedPlaces {
  readonly all: readonly Place[];
  /** The entries of `all` that give this member another value. */
  readonly of: (fingerprint: string) => readonly Place[];
}

/** The places whose values in force differ between two payloads. */
export function changedPlaces(before: Payload, after: Payload): ChangedPlaces {
  return placesOf(
    withoutTrial(before),
    withoutTrial(after),
    differenceOf(allValues(before), allValues(after)),
  );
}

/** By payload, which never changes: a trial is judged far more often than a payload is published. */
const tried = new WeakMap<Payload, ChangedPlaces>();

/** The places that the promotion of the payload's trial would change, also for members outside the trial. */
export function triedPlaces(payload: Payload, trial: Trial): ChangedPlaces {
  const known = tried.get(payload);
  if (known !== undefined) return known;
  const forAll = { ...payload, trial: { ...trial, members: payload.members.map(({ fp }) => fp) } };
  const places = placesOf(withoutTrial(payload), forAll, trial);
  tried.set(payload, places);
  return places;
}

function placesOf(before: Payload, after: Payload, change: Pick<Trial, 'set' | 'unset'>): ChangedPlaces {
  const [set, unset] = [byPlace(change.set.map(placeOf)), byPlace(change.unset)];
  const causesFor = (fp: string) => {
    const [earlier, later] = [readableValues(before, fp), readableValues(after, fp)];
    return changedNames(before, after, fp).flatMap((name) => {
      const was = earlier.get(name);
      // A member that is no longer a reader of a secret has no later value, although the place is set.
      const is = later.get(name) ?? was;
      return [is && set.get(placeKey(is)), was && unset.get(placeKey(was))].flatMap((place) => place ?? []);
    });
  };
  const [likenessBefore, likenessAfter] = [likenessIn(before), likenessIn(after)];
  const byLikeness = new Map<string, readonly Place[]>();
  return {
    all: inPlaceOrder([...set.values(), ...unset.values()]),
    of: (fp) => {
      const likeness = `${likenessBefore(fp)} ${likenessAfter(fp)}`;
      const places = byLikeness.get(likeness) ?? causesFor(fp);
      byLikeness.set(likeness, places);
      return places;
    },
  };
}

// g[impl trial.evidence]
/**
 * The changed places that reach an app of the member, by its last report. A member that cannot say which params it follows counts
 * as following all: otherwise a new leader, which has heard nobody yet, would take every change for harmless.
 */
export function followedPlaces(
  { fp, evidence, verdict }: JudgedMember,
  changed: ChangedPlaces,
): readonly Place[] {
  if (verdict.state === 'invited' || verdict.cause === 'left') return [];
  const report = evidence.heard?.report;
  if (report === undefined) return changed.of(fp);
  const { follows, hasAllFollows } = detailsOf(report);
  if (hasAllFollows) return changed.of(fp).filter(({ name }) => listsName(follows, name));
  const { followed, waiting, failing } = report.apps;
  return followed + waiting + failing === 0 ? [] : changed.of(fp);
}

export interface Coverage {
  /** Places that reach no app, and so need no evidence. */
  readonly unfollowed: readonly Place[];
  /** Places that reach an app, but none of a tester. */
  readonly untested: readonly Place[];
}

// g[impl trial.evidence]
export function coverageOf(
  changed: ChangedPlaces,
  members: readonly JudgedMember[],
  testers: readonly JudgedMember[],
): Coverage {
  const followedBy = (some: readonly JudgedMember[]) =>
    new Set(some.flatMap((member) => followedPlaces(member, changed)));
  const tested = followedBy(testers);
  const others = changed.all.filter((place) => !tested.has(place));
  const followed = followedBy(others.length === 0 ? [] : members);
  return {
    unfollowed: others.filter((place) => !followed.has(place)),
    untested: others.filter((place) => followed.has(place)),
  };
}
