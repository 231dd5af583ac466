/**
 * Plumtree's lazy push: announces the stored payload with a `hello`, which is Grove's form of Plumtree's
 * IHAVE. Announcements go out in rounds. During a burst, when payloads follow each other closely, the rounds
 * become rarer and cover fewer links. They return to normal as soon as the tree needs a repair.
 */

import { backOffMs } from '../back-off.ts';
import { isLater } from '../payload/payload-order.ts';
import { type Claim, helloFrom } from '../wire/hello-from.ts';
import { feedsPeer, sendNewest, shouldSend } from './eager-push.ts';
import { isStaying, sameVersion, type TreeLink, type TreeState, treeTimes } from './tree-state.ts';
import { hasLongPayloads, noVersion, type Turn } from './tree-turn.ts';

/**
 * During a burst of payloads, a round of announcements normally skips some links. But for a number of rounds
 * after the tree was repaired (`repair`) or a known peer has reconnected (`relink`), no link is skipped. The
 * number for `relink` is higher, because a reconnection is a sign that more links may break.
 */
export const fullRoundsAfter = { repair: 2, relink: 12 };

/**
 * During a burst of payloads, a round of announcements covers at most this many links, unless the tree has
 * just been repaired.
 *
 * When a node crashes, the members behind it depend on announcements to find another source. In a grove of n
 * members, they should get the payload within log2(n) + 2 network latencies. A lower limit would make them
 * wait longer.
 */
const steadyLinksMax = 4;

/**
 * Once the tree has needed no repair for this many rounds of announcements, the delay between rounds doubles
 * with each further round.
 */
const quietRoundsMin = 12;

/**
 * After this many rounds without a repair of the tree, the delay of announcements has reached its maximum.
 */
const quietRoundsMax = quietRoundsMin + Math.ceil(Math.log2(treeTimes.announceMax / treeTimes.announceMin));

/**
 * Once the rounds of announcements have reached their longest delay, only one in this many rounds sends
 * anything. That is safe, because a member that stops receiving payloads sends a hello by itself (see
 * `probe`).
 */
const calmRoundsApart = 4;

/**
 * If the last version that a peer announced is more than this many versions behind the newest, the peer is
 * assumed to send announcements only rarely.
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
  // When a fork is resolved, the stored payload is replaced by another one with the same number. Announce the
  // new one at once, because earlier hellos named a payload that this node no longer has.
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
 * Runs one round of announcements of the stored payload. During a burst of payloads over a stable tree, each
 * round covers only some of the links, in turn. That is enough, because a peer needs only one announcement to
 * graft a link, and its other neighbours announce as well.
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
 * Runs twice after publishing has paused. The first time, it announces the stored payload over the links that
 * the rounds have skipped. The second time, it also announces the payload to the peers that already have it,
 * so that they can show their operators that this node has it too.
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
 * When payloads stop arriving, either the leader has stopped publishing or this node's eager link has failed.
 * To find out which, this repeats the last announcement to one lazy peer, which answers if it has a newer
 * version. It sends nothing if such a peer has just been sent an announcement anyway (`justAnnounced`).
 */
function probe(turn: Turn, justAnnounced: readonly TreeLink[]): void {
  const { links, newest, isInBurst } = turn.state;
  const hasOtherSource = (link: TreeLink) =>
    isStaying(link) && link.weWant === 'hello' && !feedsPeer(turn, link);
  if (!isInBurst || justAnnounced.some(hasOtherSource)) return;
  const lazy = links.filter(hasOtherSource);
  const silent = lazy.find(({ theirs }) => theirs.seq < newest.version.seq - silentVersions);
  // Prefer to ask a peer that has announced nothing for several versions. If there is none and the tree has
  // long been stable, ask any lazy peer. Announcements are then so rare that even a peer that announced
  // recently may send this node nothing for many seconds.
  const probed = silent ?? (isCalm(turn.state) ? lazy[0] : undefined);
  if (probed !== undefined) sayHello(turn, probed.linkId);
}

/**
 * Returns the links over which the stored payload has not been announced yet, and should be now. They lead to
 * peers that may lack the payload, or to the leader, which shows its operator which members have it.
 */
function dueLinks(turn: Turn): readonly TreeLink[] {
  const { claim } = turn.state;
  if (claim === null) return [];
  const isDue = ({ isModeUnsent, theirs, fingerprint }: TreeLink) =>
    isModeUnsent || isLater(claim.version, theirs) || fingerprint === claim.leaderFingerprint;
  return unannouncedLinks(turn).filter(isDue);
}

/**
 * Returns the links whose peer has said hello, and over which the stored payload was neither sent nor
 * announced.
 */
function unannouncedLinks(turn: Turn): readonly TreeLink[] {
  return turn.state.links.filter((link) => link.boot !== null && !isInformed(turn, link));
}

// g[impl gossip.burst]
/**
 * Whether the peer seems to have been left out by the rounds of announcements, which skip links during a
 * burst of payloads. That is assumed if links are being skipped, and the peer is more than one version behind
 * this node.
 */
export function wasLeftOut(turn: Turn, { theirs }: TreeLink): boolean {
  const { claim, isInBurst } = turn.state;
  const skipsLinks = roundLinksMax(turn.state, isInBurst) !== null;
  return skipsLinks && claim !== null && claim.version.seq > theirs.seq + 1;
}

/**
 * Records that a link was grafted, pruned or lost. Announcements then become quick and cover every link
 * again, until the tree is stable.
 */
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

/**
 * Sends a hello that names the stored payload and says whether this node wants the link to be eager or lazy.
 * Sends nothing if the peer already knows both.
 */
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
 * Whether a hello to this peer could cause a long payload to be downloaded twice. Suppose that peers A and B
 * have both announced the payload, and that this node has requested it from A. If it now sent B a hello that
 * asks for an eager link, B would take that as a request, and send the payload too.
 */
function wouldSendCopy(turn: Turn, link: TreeLink): boolean {
  const asked = turn.state.search?.asked?.linkId;
  if (asked === undefined || asked === link.linkId || link.needsWhole) return false;
  return hasLongPayloads(turn.state) && turn.isBehind(link);
}

/**
 * Whether the tree has needed no repair for so long that announcements may be delayed. They are never delayed
 * while payloads are long (above `announceFirstBytes`), because a new link gets a long payload only after an
 * announcement.
 */
function isCalm(state: TreeState): boolean {
  return state.quietRounds > quietRoundsMin && !hasLongPayloads(state);
}

/** Returns the most links that the next round of announcements may cover, or null if there is no limit. */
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

/**
 * Selects at most `max` of the links for a round of announcements. New links come first, and then those that
 * have gone longest without an announcement.
 */
function longestUnannounced(links: readonly TreeLink[], max: number): readonly TreeLink[] {
  const announcedSeq = ({ isNew, announced }: TreeLink) => (isNew ? 0 : (announced?.seq ?? 0));
  return links.toSorted((left, right) => announcedSeq(left) - announcedSeq(right)).slice(0, max);
}
