/**
 * Which own values of a new member skip a trial. A trial protects services that run, and a new site has none yet. In a trial, its
 * values would wait for the windows of other sites, and be lost when somebody else's release fails.
 */
import { assignedApps, type FollowedBy } from '../levels/assigned-apps.ts';
import { allValues, byPlace, placeKey, withoutTrial } from '../levels/places.ts';
import { appOfParam, paramOfApp } from '../payload/signed-app.ts';
import { type ListedApp, listedAppsOf } from '../reports/report-apps.ts';
import type { JudgedMember } from '../rollouts/grove-verdicts.ts';
import { mayFollow } from '../rollouts/window-waits.ts';
import type { Payload, Place, Value } from '../types.ts';
import { withAllTried } from './displaced-trial.ts';

export type WantedPlace = Place & Pick<Value, 'kind'>;

// g[impl trial.first-values]
export function firstOwnValues(
  held: Payload,
  wanted: readonly WantedPlace[],
  members: readonly JudgedMember[],
  followedBy: FollowedBy,
): readonly Place[] {
  const inForce = withoutTrial(held);
  const present = byPlace([...allValues(held), ...(withAllTried(held).trial?.set ?? [])]);
  const byFingerprint = new Map(members.map((member) => [member.fp, member]));
  // A tester reports the params of its tried definitions, so signed apps are read from the payload.
  const followers = (member: JudgedMember, name: string) => [
    ...[...assignedApps(inForce, member.fp)].flatMap(
      ([param, value]) => (followedBy(value).includes(name) && appOfParam(param)) || [],
    ),
    ...(listOf(member)?.apps ?? [])
      .filter((listed) => mayFollow(listed, name) || listed.window?.param === name)
      .flatMap(({ app }) => (assignedApps(held, member.fp).has(paramOfApp(app)) ? [] : [app])),
  ];
  const added = wanted.filter((place) => place.kind !== 'app' && !present.has(placeKey(place)));
  const followed = [...new Set(added.map(({ name }) => name))].filter((name) =>
    members.some((member) => followers(member, name).length > 0),
  );
  return added.filter(({ name, on = '' }) => {
    const member = byFingerprint.get(on);
    if (member === undefined || !followed.includes(name)) return false;
    if (member.verdict.state === 'invited') return true;
    const [apps, list] = [followers(member, name), listOf(member)];
    return (
      apps.length > 0 &&
      list?.cutCount === 0 &&
      !list.apps.some((listed) => apps.includes(listed.app) && hasRun(listed))
    );
  });
}

function listOf({ evidence: { heard } }: JudgedMember) {
  return heard && listedAppsOf(heard.report);
}

/** An app that has run with its default values alone may name no version. */
function hasRun({ seq, state, health, awaitsWindow }: ListedApp): boolean {
  return seq !== null || state === 'running' || health !== 'unwatched' || awaitsWindow === true;
}
