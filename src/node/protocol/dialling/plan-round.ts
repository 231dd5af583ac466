/** Plans which peers to dial and which links to close, from the address book and the open links. */

import { type Drawn, nextBelow, type RandomState, shuffle } from '../crypto/random.ts';
import { type BookRow, hasAnswered, hasReach, isNamed, type KnownAddress } from './book.ts';
import { dialsMax, lastReachedMax, surplusShare } from './dial-limits.ts';
import {
  countedLinks,
  isMesh,
  knowsSilentMembers,
  type LinksView,
  linkBounds,
  missesLinks,
  spareLinks,
} from './needed-links.ts';
import {
  byReach,
  compareText,
  isAlone,
  isCutOff,
  lastReached,
  type ReachView,
  worthDialling,
} from './worth-dialling.ts';

export { isMesh, missesLinks };

export interface DialView extends ReachView {
  /**
   * The number of rounds of dialling until the node next replaces one of its links with a link to a random
   * member (a trade). 0 means that it does so in this round.
   */
  readonly roundsToTrade: number;
  /** How many more dials to unverified addresses the rate limit allows. */
  readonly unverifiedLeft: number;
  readonly random: RandomState;
}

export interface PeerTarget {
  readonly address: string;
  readonly fingerprint: string;
}

interface PlannedDial {
  readonly fingerprint: string;
  /** The addresses to dial, in the order in which their attempts start. */
  readonly targets: readonly PeerTarget[];
  /**
   * True if the dial is meant to replace a link (a trade). The node already has enough links, and will close
   * another one if this dial succeeds.
   */
  readonly trading: boolean;
}

export interface DialPlan {
  readonly dials: readonly PlannedDial[];
  /** The peers whose links are to be closed. */
  readonly retire: readonly string[];
  /** True if further peers should be dialled, but must wait because only a few dials may run in parallel. */
  readonly more: boolean;
  readonly unverifiedLeft: number;
  readonly random: RandomState;
}

/**
 * Plans one round of dialling. A node with too few links dials more members, and a node with too many closes
 * some links. Otherwise the node may replace one of its links with a link to a random member.
 */
export function planRound(view: DialView): DialPlan {
  if (missesLinks(view)) return planDials(view, null);
  if (countedLinks(view).length > linkBounds(view).most) {
    const retirement = planRetirement(view);
    if (retirement.retire.length > 0) return retirement;
  }
  return planTrade(view);
}

// g[impl dial.mesh] g[impl dial.parallel] g[impl dial.enough]
/**
 * Plans dials for the links that the node is missing, without replacing any existing link. `only` limits the
 * dials to these peers, and null allows any member.
 */
export function planDials(view: DialView, only: readonly string[] | null): DialPlan {
  const candidates = waiting(view, only, false);
  const inFlight = dialsInFlight(view);
  const missing = linkBounds(view).enough - countedLinks(view).length - inFlight.length;
  const needed = isMesh(view) ? candidates.length : missing;
  const wanted = Math.min(needed, candidates.length);
  const count = Math.max(0, Math.min(wanted, dialsMax - inFlight.length));
  const [chosen, random] = choose(candidates, view, count);
  const plan = planFor(leaveRoom(view, chosen, inFlight), view, { count, trading: false });
  const isNextWaiting = view.metered === true && isAlone(view) && candidates.length > plan.dials.length;
  const more = isNextWaiting || ((isMesh(view) || view.leads) && wanted > count);
  return { ...plan, more, random };
}

// g[impl dial.worked]
/**
 * Applies only while the node has no link at all. Removes members that are unlikely to answer from `chosen`,
 * the list of members to dial. Only a few dials may run in parallel, and an unanswered dial runs until its
 * time-out. Too many unanswered dials would therefore delay the dials to the node's hubs.
 */
function leaveRoom(
  view: DialView,
  chosen: readonly string[],
  inFlight: readonly string[],
): readonly string[] {
  const hubs = isAlone(view) && view.replacing == null ? lastReached(view.book) : [];
  if (hubs.length === 0) return chosen;
  const isDoubtful = (fingerprint: string) =>
    !hubs.includes(fingerprint) &&
    !(hasAnswered(view.book[fingerprint]) && view.book[fingerprint]?.failures === 0);
  const room = Math.max(0, dialsMax - lastReachedMax - inFlight.filter(isDoubtful).length);
  const surplus = new Set(chosen.filter(isDoubtful).slice(room));
  return chosen.filter((fingerprint) => !surplus.has(fingerprint));
}

/** Plans immediate dials to these members, however many other dials are running. */
export function planImmediateDials(view: DialView, fingerprints: readonly string[]): DialPlan {
  const plan = planFor(fingerprints, view, { count: dialsMax, trading: false });
  return { ...plan, more: fingerprints.length > plan.dials.length };
}

// g[impl transfer.other-link]
/**
 * Plans one extra dial, whose link will replace an existing link. It goes to a member that has answered a
 * dial before. Among those, the member with the fewest failed dials is chosen, and in a tie the member that
 * was seen least recently.
 */
export function planOtherLink(view: DialView): DialPlan {
  const candidates = Object.entries(dialsInFlight(view).length < dialsMax ? view.book : {})
    .filter(
      ([peer, row]) =>
        view.linked[peer] === undefined && row.phase === 'idle' && hasAnswered(row) && !row.metered,
    )
    .sort(
      ([, left], [, right]) =>
        left.failures - right.failures || compareText(left.lastSeenAt ?? '', right.lastSeenAt ?? ''),
    )
    .map(([peer]) => peer);
  return planFor(candidates, view, { count: 1, trading: true });
}

// g[impl dial.trade]
/**
 * Plans a dial to one random member, so that the new link can replace an existing one (a trade). Plans
 * nothing unless a trade is due and no other dial is running.
 */
function planTrade(view: DialView): DialPlan {
  // A node with a metered connection keeps a single link, and replaces it in only two cases. One is that the
  // node is cut off from the leader. The other is that the peer's connection is metered too, so the peer
  // should not have to pay for the link.
  const isToMetered = countedLinks(view).some((fingerprint) => view.book[fingerprint]?.metered);
  const isDue = view.roundsToTrade === 0 && (view.metered !== true || isCutOff(view) || isToMetered);
  const candidates = isDue && dialsInFlight(view).length === 0 ? waiting(view, null, true) : [];
  const [shuffled, random] = shuffle(candidates, view.random);
  return { ...planFor(shuffled, view, { count: 1, trading: true }), random };
}

/**
 * Chooses the link to close after a replacement link to the member `newcomer` has opened. The choice is
 * random. It is never the new link, or a link that its peer depends on to stay connected. Returns null if
 * closing a link would leave this node with too few links.
 */
export function tradedAway(
  view: LinksView & Pick<DialView, 'random'>,
  newcomer: string,
): Drawn<string | null> {
  const isOther = (fingerprint: string) => fingerprint !== newcomer;
  if (isMesh(view) || countedLinks(view).filter(isOther).length < linkBounds(view).enough)
    return [null, view.random];
  const [shuffled, random] = shuffle(spareLinks(view).filter(isOther), view.random);
  return [shuffled[0] ?? null, random];
}

// g[impl dial.surplus]
function planRetirement(view: DialView): DialPlan {
  const surplus = countedLinks(view).length - linkBounds(view).most;
  const [shuffled, random] = shuffle(spareLinks(view), view.random);
  // A node with a metered connection wants only one link. `shuffled` has the links that may be closed,
  // because their peers do not depend on them. Keep one of these, preferably one that this node dialled, and
  // close the rest.
  const isOwn = (fingerprint: string) => Number(view.book[fingerprint]?.direction === 'outbound');
  const retire = view.metered
    ? shuffled.toSorted((left, right) => isOwn(left) - isOwn(right)).slice(0, -1)
    : shuffled.slice(0, Math.ceil(surplus / surplusShare));
  return { dials: [], retire, more: false, unverifiedLeft: view.unverifiedLeft, random };
}

function dialsInFlight({ book, linked }: DialView): readonly string[] {
  return Object.keys(book).filter((fingerprint) => {
    const phase = book[fingerprint]?.phase;
    return (phase === 'dialling' || phase === 'settling') && linked[fingerprint] === undefined;
  });
}

function waiting(view: DialView, only: readonly string[] | null, isTrade: boolean): readonly string[] {
  const { book, linked } = view;
  const isWorth = worthDialling(view, isTrade);
  return (only ?? Object.keys(book)).filter((fingerprint) => {
    const row = book[fingerprint];
    if (row?.phase !== 'idle' || row.addresses.length === 0 || linked[fingerprint] !== undefined)
      return false;
    return isWorth(row);
  });
}

// g[impl dial.choice]
/**
 * Sorts the members that could be dialled. The caller dials the first `count` of them. Half of those are the
 * members that have been without a link for longest. The other half are random, so that many dead members
 * cannot crowd out the reachable ones. All remaining members follow, as substitutes for any that have no
 * usable address.
 *
 * If the node has no link, or some of its dials go unanswered, members that have answered before are moved to
 * the front.
 */
function choose(candidates: readonly string[], view: DialView, count: number): Drawn<readonly string[]> {
  const { book, random } = view;
  if (count === 0) return [[], random];
  const [shuffled, afterShuffle] = shuffle(candidates, random);
  const [extra, next] = nextBelow(1 + (count % 2), afterShuffle);
  const since = (fingerprint: string) => book[fingerprint]?.lastConnectedAt ?? '';
  const longest = shuffled.toSorted((left, right) => compareText(since(left), since(right)));
  const first = longest.slice(0, Math.floor(count / 2) + extra);
  const chosen = [...first, ...shuffled.filter((fingerprint) => !first.includes(fingerprint))];
  return [isAlone(view) || knowsSilentMembers(view) ? byReach(book, chosen) : chosen, next];
}

/** Plans dials to the first `count` members in `chosen` that have a usable address. */
function planFor(
  chosen: readonly string[],
  { book, unverifiedLeft, random }: DialView,
  { count, trading }: { readonly count: number; readonly trading: boolean },
): DialPlan {
  const dials: PlannedDial[] = [];
  let left = unverifiedLeft;
  for (const fingerprint of chosen) {
    if (dials.length === count) break;
    const targets = targetsOf(fingerprint, book[fingerprint], left);
    if (targets.dial.length === 0) continue;
    left -= targets.unverified;
    dials.push({ fingerprint, targets: targets.dial, trading });
  }
  return { dials, retire: [], more: false, unverifiedLeft: left, random };
}

// g[impl dial.unverified]
/**
 * Returns the addresses at which to dial a member. Dials to unverified addresses from peers (hints) are
 * rate-limited, so at most `unverifiedLeft` hints are included. The member's host names are exempt from that
 * limit if this node has dialled the member successfully before, as is usual for a hub.
 */
function targetsOf(fingerprint: string, row: BookRow | undefined, unverifiedLeft: number) {
  const known = row?.addresses ?? [];
  const isFree = (one: KnownAddress) => one.source !== 'hint' || (hasReach(row, 'dialled') && isNamed(one));
  const hints = known.filter((one) => !isFree(one)).slice(0, unverifiedLeft);
  const dialled = [...known.filter(isFree), ...hints];
  return { dial: dialled.map(({ address }) => ({ address, fingerprint })), unverified: hints.length };
}
