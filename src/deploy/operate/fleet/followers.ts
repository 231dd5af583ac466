/**
 * Which followed params do not exist, which members follow a param, and which params no member follows, in an
 * app or a watcher, by the members' reports.
 */

import {
  currentPayload,
  knownAddresses,
  knownReports,
  memberName,
} from '../../../node/operator/grove-view.ts';
import type { ParamStatus } from '../../../node/operator/results.ts';
import type { Problem } from '../../../node/operator/served-node.ts';
import {
  allValues,
  appValues,
  arrivingApps,
  countFollowers,
  detailsOf,
  detailsWithWatched,
  fewOf,
  likenessIn,
  listedFormsIn,
  listsName,
  memoized,
  paramsOfApps,
  problemOf,
  type RelayState,
  valuesOf,
} from '../../../node/protocol/index.ts';
import type { HistoryChange, Payload } from '../../../node/protocol/types.ts';
import { editDistance, oneEditAway, secretIn } from '../../../support/text/index.ts';
import { assignedDefinition, followedBy } from '../../apps/index.ts';
import type { DeployView } from '../../method.ts';
import { judgedMembers } from '../../rollouts/actors/member-verdicts.ts';
import { appObstacle, type Concern, concernsOf } from '../../rules.ts';
import type { ParamTaker, UnfollowedName } from '../contract/change-results.ts';

const unfollowedMax = 10;

export function concerns(
  parts: DeployView,
  before: Payload,
  after: Payload,
  changes: readonly HistoryChange[],
): readonly Concern[] {
  const { known } = knownReports(parts);
  const hasApps = followsAnything(known) || changes.some((one) => 'kind' in one && one.kind === 'app');
  if (!(hasApps || followersIn(known).hasWatchers) || after.leader_fp !== parts.ownFingerprint) return [];
  const own = parts.store.apps.followedParams();
  // A plain value brings no member an app.
  const hasNewApps = changes.some((one) => !('kind' in one) || one.kind === 'app');
  // Most members run the same apps, so each different list is searched once for a name.
  const found = new Map<string, Map<string, boolean>>();
  const formsOf = (name: string) => listedFormsIn(name, after, before);
  const counts = concernsOf({ before, after }, changes, (fingerprint, name) => {
    const report = known.get(fingerprint)?.report;
    if (
      hasNewApps &&
      appObstacle(report) === null &&
      paramsOfApps(arrivingApps(before, after, fingerprint), followedBy).includes(name)
    )
      return true;
    if (fingerprint === parts.ownFingerprint)
      return own.includes(name) || formsOf(name).some((form) => parts.system.reporter.watched.has(form));
    if (report === undefined) return null;
    const { follows, hasAllFollows } = detailsWithWatched(report);
    const byName = found.getOrInsertComputed(follows, () => new Map());
    const isListed = byName.getOrInsertComputed(name, () =>
      formsOf(name).some((form) => listsName(follows, form)),
    );
    return isListed || (hasAllFollows ? false : null);
  });
  return hasApps ? counts : counts.filter(({ following }) => following > 0);
}

/** Whether any member has an app that follows a param. */
export function followsAnything(known: RelayState['known']): boolean {
  return followersIn(known).hasApps;
}

/**
 * Cached until a report arrives, so that a publish in a grove without apps and watchers walks over no
 * members.
 */
const followersIn = memoized((known: RelayState['known']) => ({
  hasApps: known.parts.some(anyFollows),
  hasWatchers: known.parts.some(anyWatches),
}));

type Reports = RelayState['known']['parts'][number];
const anyFollows = memoized((part: Reports) =>
  [...part.values()].some(({ report }) => detailsOf(report).follows !== ''),
);
const anyWatches = memoized((part: Reports) =>
  [...part.values()].some(({ report }) => Boolean(detailsOf(report).watches)),
);

export function unfollowed(parts: DeployView, names: readonly string[]): readonly UnfollowedName[] {
  const payload = currentPayload(parts);
  if (names.length === 0 || payload === null || parts.system.membership?.role !== 'leader') return [];
  const heard = judgedMembers(parts).flatMap(({ evidence }) => evidence.heard?.report ?? []);
  if (heard.every((report) => detailsOf(report).follows === '')) return [];
  const reports = heard.map(detailsWithWatched);
  // A report that is cut may follow any name.
  if (reports.some(({ features, hasAllFollows }) => features !== null && !hasAllFollows)) return [];
  const followersOf = countFollowers(reports);
  const isFollowed = (name: string) => followersOf(name) > 0 || parts.system.reporter.watched.has(name);
  const spelt = new Set([
    ...allValues(payload).map(({ name }) => name),
    ...parts.store.apps.followedParams(),
    ...reports.flatMap(({ troubles }) => troubles.flatMap(({ params = [] }) => params)),
  ]);
  const followed = [...spelt].filter(isFollowed);
  const nearestTo = (name: string) =>
    // Reports have only digests of names, so a name that the grove has no value for yet is found by trying.
    oneEditAway(name).find(isFollowed) ??
    followed
      .map((other) => ({ other, edits: editDistance(name.toLowerCase(), other.toLowerCase()) }))
      .sort((left, right) => left.edits - right.edits)[0]?.other;
  return names
    .filter((name) => !listedFormsIn(name, payload).some(isFollowed))
    .slice(0, unfollowedMax)
    .map((name) => ({ name, nearest: nearestTo(name) ?? null }));
}

/**
 * The apps that follow these params, as far as this node has their definitions: the signed apps of `payload`,
 * and its own.
 */
export function takersOf(
  { store }: DeployView,
  payload: Payload | null,
  names: ReadonlySet<string>,
): readonly ParamTaker[] {
  const signed = [...new Set(payload && appValues(payload).map(({ value }) => value))].flatMap((value) => {
    const file = assignedDefinition(value);
    if (!file.ok) return [];
    const { name: app, params, follow = {} } = file.definition;
    return params.map(({ name, secret }) => ({ app, follows: follow[name] ?? '', secret }));
  });
  const own = store.apps
    .mappings()
    .filter(({ groveParam }) => names.has(groveParam))
    .map(({ app, appParam, groveParam }) => {
      const param = store.apps.app(app)?.definition.params.find(({ name }) => name === appParam);
      return { app, follows: groveParam, secret: param?.secret === true };
    });
  return [...signed.filter(({ follows }) => names.has(follows)), ...own];
}

/**
 * Whether a missing param should be set as a secret. Of a member's local app, the leader knows only the
 * param's name.
 */
export function wantsSecret(parts: DeployView, name: string): boolean {
  const takers = takersOf(parts, currentPayload(parts), new Set([name]));
  return takers.length === 0 ? secretIn(name, 'unknown') !== null : takers.some(({ secret }) => secret);
}

/** Members that one problem names. */
const labelsMax = 5;
/** Of this node, and of the others. */
const missingMax = 10;

/** Those of this node's apps, and on the leader those of the other members. */
export function missingParams(parts: DeployView): readonly Problem[] {
  const ofOthers = parts.system.membership?.role === 'leader' ? missingElsewhere(parts) : [];
  return [...missingHere(parts), ...ofOthers.slice(0, missingMax)];
}

// g[impl report.missing]
function missingHere(parts: DeployView): readonly Problem[] {
  const missing = parts.store.apps.missingFollows().slice(0, missingMax);
  return missing.map(({ groveParam: name, ...follower }) =>
    problemOf('param-missing', follower, missingFacts(parts, name, new Set([parts.ownFingerprint]))),
  );
}

/** `followers`: the fingerprints of the members that miss the param. */
function missingFacts(parts: DeployView, name: string, followers: ReadonlySet<string>) {
  const payload = currentPayload(parts);
  const othersHaveIt = payload !== null && allValues(payload).some((value) => value.name === name);
  const only = followers.size === 1 ? payload?.members.find(({ fp }) => followers.has(fp)) : undefined;
  return { name, isSecret: wantsSecret(parts, name), othersHaveIt, only };
}

// g[impl report.missing]
/** One problem for each name, however many members follow it. */
function missingElsewhere(parts: DeployView): readonly Problem[] {
  const payload = currentPayload(parts);
  if (payload === null) return [];
  const hasValue = valueLookup(payload);
  const followers = new Map<string, Set<string>>();
  for (const [fingerprint, { report }] of knownReports(parts).known) {
    if (fingerprint === parts.ownFingerprint) continue;
    for (const { code, params = [] } of detailsOf(report).troubles) {
      if (code !== 'param-missing') continue;
      // A member that is off has not seen that the param was set meanwhile.
      for (const name of params.filter((missed) => !hasValue(fingerprint, missed)))
        followers.getOrInsert(name, new Set()).add(fingerprint);
    }
  }
  return [...followers].map(([name, members]) => {
    const labels = [...members].map((fp) => memberName(parts, fp));
    const facts = missingFacts(parts, name, members);
    return problemOf('param-missing', { members: fewOf(labels, labelsMax) }, facts);
  });
}

/**
 * Whether a member has a value of a param on any level. Members with the same levels share one look at the
 * payload.
 */
function valueLookup(payload: Payload): (fingerprint: string, name: string) => boolean {
  const known = new Map<string, ReadonlySet<string>>();
  let likenessOf: ReturnType<typeof likenessIn> | undefined;
  return (fingerprint, name) => {
    likenessOf ??= likenessIn(payload);
    const namesOf = () => new Set(valuesOf(payload, fingerprint).map((value) => value.name));
    return known.getOrInsertComputed(likenessOf(fingerprint), namesOf).has(name);
  };
}

// g[impl report.followers]
/** On the leader, adds to each param how many members follow it, and how many cannot say. */
export function withFollowers(
  parts: Pick<DeployView, 'system' | 'store' | 'ownFingerprint'>,
  params: readonly ParamStatus[],
): readonly ParamStatus[] {
  const { membership } = parts.system;
  if (membership?.role !== 'leader') return params;
  const { known } = knownReports(parts);
  const others = membership.members.filter((fingerprint) => fingerprint !== parts.ownFingerprint);
  const reports = others
    .flatMap((fingerprint) => known.get(fingerprint)?.report ?? [])
    .map(detailsWithWatched);
  const followersOf = countFollowers(reports);
  const own = new Set(parts.store.apps.mappings().map(({ groveParam }) => groveParam));
  const book = knownAddresses(parts);
  const unheard = others.filter((fp) => known.get(fp) === undefined && (book[fp]?.addresses.length ?? 0) > 0);
  const followers_unknown = unheard.length + reports.filter(({ hasAllFollows }) => !hasAllFollows).length;
  return params.map((param) => {
    const isOwn = own.has(param.name) || parts.system.reporter.watched.has(param.name);
    return { ...param, followers: followersOf(param.name) + Number(isOwn), followers_unknown };
  });
}
