/** What the members' reports say about a change that meets a running trial: whether it may go first. */

import { appOfParam, type FollowedBy, type Place, type Trial } from '../../../node/protocol/index.ts';
import { appsWithClosedWindow, windowParamsOf } from '../../apps/rules/windows/window-waits.ts';
import type { JudgedMember } from '../../rollouts/rules/grove-verdicts.ts';
import { appsFollowing, type ChangedPlaces, followedPlaces } from './changed-places.ts';
import type { Canary } from './judge-canary.ts';

// g[impl trial.waiting]
/** A member that has not answered, or has been silent since before its window opened, may have begun. */
export function isUnbegun(canaries: readonly Canary[]): boolean {
  const concerned = canaries.filter(({ state }) => state !== 'no-evidence');
  return (
    concerned.length > 0 &&
    concerned.every(({ window_opens_at, apps }) => window_opens_at !== undefined && apps?.followed === 0)
  );
}

// g[impl trial.overtaken]
/** Whether a trial of the change on these members would wait for a window. */
export function needsWindow(canaries: readonly JudgedMember[], changed: ChangedPlaces): boolean {
  return canaries.some(
    (canary) =>
      appsWithClosedWindow(canary.evidence.heard?.report, namesOf(followedPlaces(canary, changed))).length >
      0,
  );
}

type Values = Pick<Trial, 'set' | 'unset'>;

// g[impl trial.overtaken]
/** An app that got the newer values first would run a combination that no commit had. */
export function sharesApp(
  members: readonly JudgedMember[],
  one: Values,
  other: Values,
  followedBy: FollowedBy,
): boolean {
  const definitions = [...one.set, ...other.set].filter(({ kind }) => kind === 'app');
  const appsOf = ({ set, unset }: Values) =>
    namesOf([...set, ...unset]).flatMap((name) => {
      const defined = definitions.filter(({ value }) => followedBy(value).includes(name));
      return [
        ...[name, ...namesOf(defined)].flatMap((param) => appOfParam(param) ?? []),
        ...members.flatMap((member) => appsFollowing(member, { name })),
      ];
    });
  const apps = new Set(appsOf(one));
  return appsOf(other).some((app) => apps.has(app));
}

// g[impl trial.hours]
/** Whether the change gives apps other hours for their windows, and no other value. */
export function changesOnlyHours(members: readonly JudgedMember[], changed: ChangedPlaces): boolean {
  const hours = windowParams(members);
  return members.every((member) => followedPlaces(member, changed).every(({ name }) => hours.has(name)));
}

// g[impl trial.hours]
/** Whether the place holds the hours of a canary's window, and no app gets it as a value. */
export function isOnlyHours(
  place: Place,
  canaries: readonly JudgedMember[],
  members: readonly JudgedMember[],
): boolean {
  return (
    windowParams(canaries).has(place.name) &&
    members.every((member) => appsFollowing(member, place).length === 0)
  );
}

function windowParams(members: readonly JudgedMember[]): ReadonlySet<string> {
  return new Set(members.flatMap(({ evidence }) => windowParamsOf(evidence.heard?.report)));
}

function namesOf(places: readonly Place[]): readonly string[] {
  return [...new Set(places.map(({ name }) => name))];
}
