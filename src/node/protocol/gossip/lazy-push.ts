/**
 * Plumtree's lazy push: announces the stored payload with a `hello`, which stands for Plumtree's IHAVE.
 * Announcements go out in rounds. In a burst of payloads, the rounds become rarer and cover fewer links for
 * as long as the tree needs no repair.
 */

import { backOffMs } from '../back-off.ts';
import { isLater } from '../payload/payload-order.ts';
import { type Claim, helloFrom } from '../wire/hello-from.ts';
import { feedsPeer, sendNewest, shouldSend } from './eager-push.ts';
import { isStaying, sameVersion, type TreeLink, type TreeState, treeTimes } from './tree-state.ts';
import { hasLongPayloads, noVersion, type Turn } from './tree-turn.ts';

/**
 * How many rounds announce over every link after a repair, and after a known peer links again. A peer that
 * links again is a sign that more links may break.
 */
export const fullRoundsAfter = { repair: 2, relink: 12 };

/**
 * How many links a round of a burst announces over, once the full rounds are done. With fewer, the members
 * behind a crashed node get the payload later than log2(n) + 2 latencies.
 */
const steadyLinksMax = 4;

/** After this many rounds without a repair, the delay of each further round doubles. */
const quietRoundsMin = 12;

/** Rounds without a repair after which announcements have their longest delay. */
const quietRoundsMax = quietRoundsMin + Math.ceil(Math.log2(treeTimes.announceMax / treeTimes.announceMin));

/**
 * At the longest delay only one of this many rounds announces. A member whose payloads stop says hello by
 * itself.
 */
const calmRoundsApart = 4;

/**
 * A peer that has let more than this many versions pass without announcing one is assumed to announce seldom.
 */
const silentVersions = 4;

export function noteStored(turn: Turn, claim: Claim, lineBytes: number): void {
  const { claim: before, newest, source, announceFirstBytes, isRested } = turn.state;
  const isNewest = !isLater(newest.version, claim.version);
  const isKnown = sameVersion(claim.version, newest.version);
  turn.change({
    claim,
    newest: isNewest && !isKnown ? { version: claim.version, lineBytes, patch: null } : newest,
  });
  if (isKnown && newest.unlisted !== undefined)
    turn.state.newest = { version: newest.version, lineBytes: newest.lineBytes, patch: newest.patch };
  // After a fork the other payload with this number is no longer stored, so hellos must stop claiming it.
  const isReplaced = before?.version.seq === claim.version.seq && before.version.hash !== claim.version.hash;
  // g[impl gossip.announce-first]
  const isUrgent = lineBytes > announceFirstBytes && roundLinksMax(turn.state, !isRested) === null;
  if (isReplaced || isUrgent) {
    for (const { linkId, boot, theyWant } of turn.state.links)
      if (boot !== null && (isReplaced || (linkId !== source && theyWant === 'version')))
        announceOver(turn, linkId);
  }
  if (turn.state.announcing) return;
  turn.outputs.push({ do: 'wait', timer: 'announcements', ms: announceDelay(turn.state, !isRested) });
  turn.change({ announcing: true, isInBurst: !turn.state.isRested, isRested: false });
}

// g[impl gossip.announcement] g[impl gossip.burst]
/**
 * Announces the stored payload. In a burst over a settled tree the links take turns: a single announcement
 * lets a peer graft, and its other neighbours announce as well.
 */
export function announceRound(turn: Turn): void {
  const { quietRounds, fullRounds, isInBurst } = turn.state;
  const linksMax = roundLinksMax(turn.state, isInBurst);
  turn.change({
    announcing: false,
    quietRounds: quietRounds + 1,
    fullRounds: Math.max(0, fullRounds - 1),
  });
  if (turn.state.claim === null) return;
  if (linksMax !== 0) {
    const due = dueLinks(turn);
    for (const { linkId } of linksMax === null ? due : longestUnannounced(due, linksMax))
      announceOver(turn, linkId);
  }
  turn.outputs.push({ do: 'wait', timer: 'rest', ms: treeTimes.rest });
}

/**
 * After a pause in publishing, announces the stored payload over the skipped links. Later, peers that hold
 * the stored payload learn that this node has it too, for their operators.
 */
export function announceAtRest(turn: Turn): void {
  const { isRested } = turn.state;
  const links = isRested ? unannouncedLinks(turn) : dueLinks(turn);
  for (const { linkId } of links) announceOver(turn, linkId);
  if (!isRested) probe(turn, links);
  if (unannouncedLinks(turn).length > 0)
    turn.outputs.push({ do: 'wait', timer: 'rest', ms: treeTimes.tellAll });
  turn.change({ isRested: true });
}

// g[impl gossip.burst]
/**
 * Repeats the last announcement to one lazy peer, unless one is among the links `justAnnounced`. If the
 * burst goes on and only this node's eager link has stopped, the peer answers with its newer version.
 */
function probe(turn: Turn, justAnnounced: readonly TreeLink[]): void {
  const { links, newest, isInBurst } = turn.state;
  const hasOtherSource = (link: TreeLink) =>
    isStaying(link) && link.weWant === 'hello' && !feedsPeer(turn, link);
  if (!isInBurst || justAnnounced.some(hasOtherSource)) return;
  const lazy = links.filter(hasOtherSource);
  const silent = lazy.find(({ theirs }) => theirs.seq < newest.version.seq - silentVersions);
  // In a calm tree even a peer that announced recently may skip this node for many seconds.
  const probed = silent ?? (isCalm(turn.state) ? lazy[0] : undefined);
  if (probed !== undefined) sayHello(turn, probed.linkId);
}

/**
 * Returns the unannounced links that are due for an announcement. They lead to peers that may lack the stored
 * payload, or to the leader, which shows its operator who has the payload.
 */
function dueLinks(turn: Turn): readonly TreeLink[] {
  const { claim } = turn.state;
  if (claim === null) return [];
  const isDue = ({ isModeUnsent, theirs, fingerprint }: TreeLink) =>
    isModeUnsent || isLater(claim.version, theirs) || fingerprint === claim.leaderFingerprint;
  return unannouncedLinks(turn).filter(isDue);
}

/** Links of greeted peers to which the stored payload was neither sent nor announced. */
function unannouncedLinks(turn: Turn): readonly TreeLink[] {
  return turn.state.links.filter((link) => link.boot !== null && !isInformed(turn, link));
}

// g[impl gossip.burst]
/**
 * The peer lacks a stored payload, and the rounds of a burst may not announce it to this peer for a long
 * time.
 */
export function wasLeftOut(turn: Turn, { theirs }: TreeLink): boolean {
  const { claim, isInBurst } = turn.state;
  const skipsLinks = roundLinksMax(turn.state, isInBurst) !== null;
  return skipsLinks && claim !== null && claim.version.seq > theirs.seq + 1;
}

/** A link was grafted, pruned or lost: until the tree has settled, announcements follow soon. */
export function noteRepair(turn: Turn): void {
  const { isInBurst, announcing, fullRounds } = turn.state;
  if (announcing && isInBurst && isCalm(turn.state))
    turn.outputs.push({ do: 'wait', timer: 'announcements', ms: treeTimes.announceMin });
  turn.state.quietRounds = 0;
  turn.state.fullRounds = Math.max(fullRounds, fullRoundsAfter.repair);
}

function announceOver(turn: Turn, linkId: string): void {
  const link = turn.link(linkId);
  if (link === undefined) return;
  if (link.isNew) turn.edit(link).isNew = false;
  if (shouldSend(turn, link, 'verified')) sendNewest(turn, linkId);
  announceStored(turn, linkId);
}

/** Sends a hello with the stored payload and the push mode we want, unless the peer knows both. */
export function announceStored(turn: Turn, linkId: string): void {
  const link = turn.link(linkId);
  if (link !== undefined && !isInformed(turn, link)) sayHello(turn, linkId);
}

function isInformed(turn: Turn, { announced, sent, isModeUnsent }: TreeLink): boolean {
  const version = turn.state.claim?.version ?? noVersion;
  return !isModeUnsent && (sameVersion(announced, version) || sameVersion(sent, version));
}

export function sayHello(turn: Turn, linkId: string): void {
  const link = turn.link(linkId);
  if (link === undefined) return;
  const said = turn.edit(link);
  if (wouldSendCopy(turn, link)) said.weWant = 'hello';
  const hello = helloFrom(turn.state, said.weWant, !link.needsWhole);
  said.announced = turn.state.claim?.version ?? noVersion;
  said.isModeUnsent = false;
  turn.outputs.push({ do: 'say-hello', linkId, hello });
}

// g[impl gossip.one-copy]
/**
 * Whether a hello that wants payloads would fetch a second copy. A peer that is ahead takes any such hello
 * for a request, and another peer has been asked already.
 */
function wouldSendCopy(turn: Turn, link: TreeLink): boolean {
  const asked = turn.state.search?.asked?.linkId;
  if (asked === undefined || asked === link.linkId || link.needsWhole) return false;
  return hasLongPayloads(turn.state) && turn.isBehind(link);
}

/**
 * The tree has needed no repair for a long time. Announcements of long payloads are never delayed, because
 * new links depend on them.
 */
function isCalm(state: TreeState): boolean {
  return state.quietRounds > quietRoundsMin && !hasLongPayloads(state);
}

/** Returns how many links a round announces over, or null if it announces over all links that are due. */
function roundLinksMax(state: TreeState, isInBurst: boolean): number | null {
  const { quietRounds, fullRounds } = state;
  if (!isInBurst || fullRounds > 0) return null;
  if (!isCalm(state)) return steadyLinksMax;
  return quietRounds <= quietRoundsMax || quietRounds % calmRoundsApart === 0 ? 1 : 0;
}

function announceDelay(state: TreeState, isInBurst: boolean): number {
  if (!isInBurst || !isCalm(state)) return treeTimes.announceMin;
  return backOffMs(treeTimes.announceMin, state.quietRounds - quietRoundsMin, treeTimes.announceMax);
}

/** Selects at most `max` of the links: new ones, then those that went longest without an announcement. */
function longestUnannounced(links: readonly TreeLink[], max: number): readonly TreeLink[] {
  const announcedSeq = ({ isNew, announced }: TreeLink) => (isNew ? 0 : (announced?.seq ?? 0));
  return links.toSorted((left, right) => announcedSeq(left) - announcedSeq(right)).slice(0, max);
}
