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
   * The number of rounds until the node next trades a link, which means replacing it with a link to a random
   * member. With 0 it trades in this round.
   */
  readonly roundsToTrade: number;
  /** Dials to unproven addresses that are still allowed. */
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
  /** The dial is a trade: the node has enough links, and will close another link if this dial succeeds. */
  readonly trading: boolean;
}

export interface DialPlan {
  readonly dials: readonly PlannedDial[];
  /** The peers whose links are to be closed. */
  readonly retire: readonly string[];
  /** More peers should be dialled than the limit of parallel dials allows. */
  readonly more: boolean;
  readonly unverifiedLeft: number;
  readonly random: RandomState;
}

/**
 * Plans one round of dialling. If the node has too few links, it dials more members. If it has too many, it
 * closes some. Otherwise it may trade one link for a new one.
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
 * On a node without any link, drops dials that are unlikely to be answered, so that some of the parallel
 * dials stay free for its hubs. An unanswered dial runs until its time-out, and must not delay the dial to a
 * hub.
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
 * Plans one extra dial to a member that has answered before, whose link will replace an existing one. Members
 * with fewer failed dials come first, and among them those that have not been seen for longest.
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
 * Dials one random member whose link will replace an existing one, if a trade is due and no other dial is
 * running.
 */
function planTrade(view: DialView): DialPlan {
  // A node on a metered line replaces its link in only two cases: the node is cut off from the leader, or the
  // peer is metered too, and so should not have to pay for an extra link.
  const isToMetered = countedLinks(view).some((fingerprint) => view.book[fingerprint]?.metered);
  const isDue = view.roundsToTrade === 0 && (view.metered !== true || isCutOff(view) || isToMetered);
  const candidates = isDue && dialsInFlight(view).length === 0 ? waiting(view, null, true) : [];
  const [shuffled, random] = shuffle(candidates, view.random);
  return { ...planFor(shuffled, view, { count: 1, trading: true }), random };
}

/**
 * After a new link was dialled to replace an old one, chooses the link to close. It is a random one among
 * those that no peer depends on, and never the new one. Returns null if fewer links than the minimum would
 * remain.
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
  // A node on a metered line keeps only one of these links, and prefers one that it dialled itself.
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
 * Picks the peers to dial. Half are those that have been without a link for longest, and half are random, so
 * that many dead members cannot block the reachable ones. The remaining peers follow as substitutes for peers
 * without a usable address. A node that has no link, or whose dials go unanswered, starts with the members
 * that have answered before.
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
 * Returns a member's addresses to dial, in the order of its row. Each unproven address from a peer (a hint)
 * uses up one dial of the allowance `unverifiedLeft`, and is left out once that is spent. The host name of a
 * member that this node has reached before, such as a hub, is always included.
 */
function targetsOf(fingerprint: string, row: BookRow | undefined, unverifiedLeft: number) {
  const known = row?.addresses ?? [];
  const isFree = (one: KnownAddress) => one.source !== 'hint' || (hasReach(row, 'dialled') && isNamed(one));
  const hints = known.filter((one) => !isFree(one)).slice(0, unverifiedLeft);
  const dialled = [...known.filter(isFree), ...hints];
  return { dial: dialled.map(({ address }) => ({ address, fingerprint })), unverified: hints.length };
}
