/**
 * Which own values of a new member skip a trial. A trial protects services that run, and a new site has none
 * yet. In a trial, its values would wait for the windows of other sites, and be lost when somebody else's
 * release fails.
 */
import {
  allValues,
  appOfParam,
  appValues,
  assignedApps,
  byPlace,
  type FollowedBy,
  type ListedApp,
  listedAppsOf,
  paramOfApp,
  placeKey,
  withAllTried,
  withoutTrial,
} from '../../../node/protocol/index.ts';
import type { Payload, Place, Value } from '../../../node/protocol/types.ts';
import { mayFollow } from '../../apps/rules/windows/window-waits.ts';
import type { JudgedMember } from '../../rollouts/rules/grove-verdicts.ts';
import { isOwnPlace } from './changed-places.ts';

export type WantedPlace = Place & Pick<Value, 'kind'>;

// g[impl trial.first-values]
export function firstOwnValues(
  current: Payload,
  wanted: readonly WantedPlace[],
  members: readonly JudgedMember[],
  followedBy: FollowedBy,
): readonly Place[] {
  const followers = followersIn(current, followedBy);
  const present = byPlace([...allValues(current), ...(withAllTried(current).trial?.set ?? [])]);
  const byFingerprint = new Map(members.map((member) => [member.fp, member]));
  const added = wanted.filter((place) => !present.has(placeKey(place)));
  const tried = namesToTry(current, added, members, followedBy);
  return added.filter(({ name, on = '' }) => {
    const member = byFingerprint.get(on);
    if (member === undefined || tried.includes(name)) return false;
    if (member.verdict.state === 'invited') return true;
    const [apps, list] = [followers(member, name), listOf(member)];
    return (
      apps.length > 0 &&
      list?.cutCount === 0 &&
      !list.apps.some((listed) => apps.includes(listed.app) && hasRun(listed))
    );
  });
}

/**
 * Definitions, and params that no app in force follows: no site needs those to open, so they never skip a
 * trial.
 */
export function namesToTry(
  current: Payload,
  wanted: readonly WantedPlace[],
  members: readonly JudgedMember[],
  followedBy: FollowedBy,
): readonly string[] {
  const followers = followersIn(current, followedBy);
  // Read the signed definitions too: an app may be assigned to a group without members.
  const ofSigned = new Set(appValues(withoutTrial(current)).flatMap(({ value }) => followedBy(value)));
  const isFollowed = (name: string) =>
    ofSigned.has(name) || members.some((member) => followers(member, name).length > 0);
  const kinds = new Map(wanted.filter(isOwnPlace).map(({ name, kind }) => [name, kind]));
  return [...kinds].flatMap(([name, kind]) => (kind === 'app' || !isFollowed(name) ? [name] : []));
}

/** A canary reports the params of its tried definitions, so signed apps are read from the payload. */
function followersIn(current: Payload, followedBy: FollowedBy) {
  const inForce = withoutTrial(current);
  return (member: JudgedMember, name: string) => [
    ...[...assignedApps(inForce, member.fp)].flatMap(
      ([param, value]) => (followedBy(value).includes(name) && appOfParam(param)) || [],
    ),
    ...(listOf(member)?.apps ?? [])
      .filter((listed) => mayFollow(listed, name) || listed.window?.param === name)
      .flatMap(({ app }) => (assignedApps(current, member.fp).has(paramOfApp(app)) ? [] : [app])),
  ];
}

function listOf({ evidence: { heard } }: JudgedMember) {
  return heard && listedAppsOf(heard.report);
}

/**
 * An app that has run with its default values alone may name no version. The health `unchecked` proves no
 * run: an app with `confirm.every` starts in that state.
 */
function hasRun({ seq, state, health, awaitsWindow }: ListedApp): boolean {
  return (
    seq !== null || state === 'running' || ['healthy', 'unhealthy'].includes(health) || awaitsWindow === true
  );
}
