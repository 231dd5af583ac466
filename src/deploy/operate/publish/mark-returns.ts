/**
 * Marks the apps that a rollback, an undo or a revert takes back to an earlier release.
 *
 * A mark must list only later releases: the undo of a rollback goes forwards, and its `migrate` has to
 * succeed. Releases are ordered by their arrival at the returning members, because a release may have waited
 * on staging while those members got a hotfix.
 */

import { previousSeqs } from '../../../../actors/payloads/stored-history.ts';
import { wantedVersion } from '../../../node/operator/grove-view.ts';
import { passTurn } from '../../../node/operator/turns.ts';
import {
  appOfParam,
  arrivingApps,
  assignedApps,
  definitionIn,
  leftFor,
  paramOfApp,
  shortDigest,
  withoutTrial,
} from '../../../node/protocol/index.ts';
import type { Payload, ReturnMark, SettingsChange } from '../../../node/protocol/types.ts';
import type { DeployNode } from '../../method.ts';
import { recordedReleases, releasesOf } from '../fleet/releases.ts';

/** The members that get the release with the digest `to`. */
interface Move {
  readonly app: string;
  readonly to: string;
  readonly members: string[];
}

// g[impl apps.return-mark]
export async function markReturns(
  node: DeployNode,
  current: Payload,
  change: SettingsChange,
  secretValues: readonly string[],
): Promise<SettingsChange> {
  const after = node.system.preview(change, secretValues);
  if (!after.ok || after.value === null) return change;
  const returns: ReturnMark[] = [];
  for (const move of movesBetween(current, after.value)) {
    const left = await leftBehind(node, current, move);
    if (left.length > 0) returns.push({ app: move.app, left, to: shortDigest(move.to) });
  }
  const marked = { ...change, returns };
  // A grove without room for the marks must still be able to go back.
  return returns.length > 0 && node.system.preview(marked, secretValues).ok ? marked : change;
}

function movesBetween(before: Payload, after: Payload): Iterable<Move> {
  const moves = new Map<string, Move>();
  for (const { fp } of after.members)
    for (const [param, value] of arrivingApps(before, after, fp)) {
      const [app, to] = [appOfParam(param), definitionIn(after, value)?.digest];
      if (app === null || to === undefined) continue;
      moves.getOrInsertComputed(to, () => ({ app, to, members: [] })).members.push(fp);
    }
  return moves.values();
}

async function leftBehind(node: DeployNode, current: Payload, move: Move): Promise<readonly string[]> {
  const releases = await releasesOf(node, move.app);
  const published = new Map(releases.map(({ digest, since_seq }) => [digest, since_seq]));
  const publishedAt = (digest: string) => published.get(digest) ?? 0;
  const present = releasesIn(current, move);
  const arrivals = new Map<string, number>();
  const oldestSeq = Math.min(...[move.to, ...present].map(publishedAt));
  const { isUnchangedIn } = await recordedReleases(node, move.app);
  let seq = current.seq;
  for (const previous = previousSeqs(node.store); seq >= oldestSeq; seq = previous(seq)) {
    if (isUnchangedIn?.(seq)) continue;
    const version = wantedVersion(node, seq);
    if (!version.ok) break;
    for (const digest of releasesIn(withoutTrial(version.value), move))
      if (leftFor(version.value, move.app, digest).length === 0) arrivals.set(digest, seq);
    // Reading a version of a large grove takes a tenth of a second.
    await passTurn();
  }
  // These members have never had the target, so only the grove's order tells whether it is earlier.
  if (!arrivals.has(move.to) && seq < publishedAt(move.to)) arrivals.clear();
  const arrivedAt = (digest: string) => arrivals.get(digest) ?? publishedAt(digest);
  const later = [...present, ...arrivals.keys(), ...published.keys()].filter(
    (digest) => (arrivedAt(digest) - arrivedAt(move.to) || publishedAt(digest) - publishedAt(move.to)) > 0,
  );
  // The history may have lost what an earlier return has left.
  return [
    ...new Set(later.flatMap((digest) => [shortDigest(digest), ...leftFor(current, move.app, digest)])),
  ];
}

function releasesIn(payload: Payload, { app, members }: Move): readonly string[] {
  const values = new Set(members.flatMap((fp) => assignedApps(payload, fp).get(paramOfApp(app)) ?? []));
  return [...values].flatMap((value) => definitionIn(payload, value)?.digest ?? []);
}
