/** Plans which peers to dial and which links to close, from the address book and the open links. */
import { type Drawn, nextBelow, type RandomState, shuffle } from '../crypto/random.ts';
import type { Book, BookRow } from './book.ts';
import {
  dialsMax,
  leaderLinksMax,
  leaderLinksMin,
  linksMax,
  linksMin,
  meshMembersMax,
  surplusShare,
} from './dial-limits.ts';

export interface DialView {
  /** Fingerprints of all members of the grove, ourselves included. */
  readonly members: readonly string[];
  readonly book: Book;
  /** Links up, by fingerprint of the peer; absent means none. */
  readonly linked: Readonly<Record<string, number>>;
  /** This node leads the grove. */
  readonly leads: boolean;
  /** The node trades a link again after this many rounds; 0: in this one. */
  readonly roundsToTrade: number;
  /** Dials to unproven addresses that are still allowed. */
  readonly unverifiedLeft: number;
  readonly random: RandomState;
}

export interface DialTarget {
  readonly address: string;
  readonly fingerprint: string;
}

export interface PlannedDial {
  readonly fingerprint: string;
  /** In the order they are raced. */
  readonly targets: readonly DialTarget[];
  /** The link is to replace another one. */
  readonly trading: boolean;
}

export interface DialPlan {
  readonly dials: readonly PlannedDial[];
  /** Peers whose links are given up. */
  readonly retire: readonly string[];
  /** More peers should be dialled than the limit of parallel dials allows. */
  readonly more: boolean;
  readonly unverifiedLeft: number;
  readonly random: RandomState;
}

/** Plans a round: dials for missing links first, then a trade, or the closing of surplus links. */
export function planRound(view: DialView): DialPlan {
  const missing = planDials(view, null);
  const links = Object.keys(view.linked);
  if (missesLinks(view)) return missing;
  if (links.length > linkBounds(view).most) return planRetirement(view, links);
  return planTrade(view);
}

// g[impl dial.mesh] g[impl dial.parallel] g[impl dial.enough]
/** Dials for missing links only, to `only` these peers or, with null, to anybody. */
export function planDials(view: DialView, only: readonly string[] | null): DialPlan {
  const candidates = waiting(view, only);
  const inFlight = dialsInFlight(view);
  const missing = linkBounds(view).enough - Object.keys(view.linked).length - inFlight;
  const needed = isMesh(view) ? candidates.length : missing;
  const wanted = Math.min(needed, candidates.length);
  const count = Math.max(0, Math.min(wanted, dialsMax - inFlight));
  const [chosen, random] = choose(candidates, view, count);
  const { dials, unverifiedLeft } = withTargets(chosen, view, { count, trading: false });
  return { dials, retire: [], more: (isMesh(view) || view.leads) && wanted > count, unverifiedLeft, random };
}

/** Whether links are missing, so that `planDials` may find a peer to dial. */
export function missesLinks(view: Pick<DialView, 'members' | 'linked' | 'leads'>): boolean {
  return isMesh(view) || Object.keys(view.linked).length < linkBounds(view).enough;
}

// g[impl dial.leader]
/** A node of a larger grove dials until it has enough links, and closes surplus ones above the most it keeps. */
function linkBounds({ leads }: Pick<DialView, 'leads'>): { readonly enough: number; readonly most: number } {
  return leads ? { enough: leaderLinksMin, most: leaderLinksMax } : { enough: linksMin, most: linksMax };
}

/** Dials for these members at once, regardless of other dials. */
export function planTold(view: DialView, fingerprints: readonly string[]): DialPlan {
  const { dials, unverifiedLeft } = withTargets(fingerprints, view, { count: dialsMax, trading: false });
  return { dials, retire: [], more: fingerprints.length > dials.length, unverifiedLeft, random: view.random };
}

// g[impl dial.trade]
/** Dials one random member whose link will replace an existing one, if a trade is due and no other dial is running. */
function planTrade(view: DialView): DialPlan {
  const [shuffled, random] = shuffle(waiting(view, null), view.random);
  const count = view.roundsToTrade === 0 && dialsInFlight(view) === 0 ? 1 : 0;
  const { dials, unverifiedLeft } = withTargets(shuffled, view, { count, trading: true });
  return { dials, retire: [], more: false, unverifiedLeft, random };
}

/** The link that closes after a trade: any link but the new one, or none when fewer than the minimum would remain. */
export function tradedAway(
  view: Pick<DialView, 'members' | 'linked' | 'leads' | 'random'>,
  newcomer: string,
): Drawn<string | null> {
  const others = Object.keys(view.linked).filter((fingerprint) => fingerprint !== newcomer);
  if (isMesh(view) || others.length < linkBounds(view).enough) return [null, view.random];
  const [shuffled, random] = shuffle(others, view.random);
  return [shuffled[0] ?? null, random];
}

// g[impl dial.surplus]
function planRetirement(view: DialView, links: readonly string[]): DialPlan {
  const count = Math.ceil((links.length - linkBounds(view).most) / surplusShare);
  const [shuffled, random] = shuffle(links, view.random);
  const { unverifiedLeft } = view;
  return { dials: [], retire: shuffled.slice(0, count), more: false, unverifiedLeft, random };
}

/** In a small grove all members are linked with each other. */
export function isMesh(view: { readonly members: readonly unknown[] }): boolean {
  return view.members.length <= meshMembersMax;
}

function dialsInFlight({ book, linked }: DialView): number {
  return Object.keys(book).filter((fingerprint) => {
    const phase = book[fingerprint]?.phase;
    return (phase === 'dialling' || phase === 'settling') && linked[fingerprint] === undefined;
  }).length;
}

function waiting({ book, linked }: DialView, only: readonly string[] | null): readonly string[] {
  return (only ?? Object.keys(book)).filter((fingerprint) => {
    const row = book[fingerprint];
    return row?.phase === 'idle' && row.addresses.length > 0 && linked[fingerprint] === undefined;
  });
}

// g[impl dial.choice]
/**
 * Picks peers to dial: half of them those without a link for the longest time, the other half at random, so that
 * many dead members cannot block the reachable ones. The remaining peers follow as substitutes for peers without a
 * usable address.
 */
function choose(
  candidates: readonly string[],
  { book, random }: DialView,
  count: number,
): Drawn<readonly string[]> {
  if (count === 0) return [[], random];
  const [shuffled, afterShuffle] = shuffle(candidates, random);
  const [extra, next] = nextBelow(1 + (count % 2), afterShuffle);
  const since = (fingerprint: string) => book[fingerprint]?.lastConnectedAt ?? '';
  const longest = shuffled.toSorted((left, right) => compare(since(left), since(right)));
  const first = longest.slice(0, Math.floor(count / 2) + extra);
  return [[...first, ...shuffled.filter((fingerprint) => !first.includes(fingerprint))], next];
}

function compare(left: string, right: string): number {
  if (left === right) return 0;
  return left < right ? -1 : 1;
}

/** The first `count` of `chosen` that have an address to dial. */
function withTargets(
  chosen: readonly string[],
  { book, unverifiedLeft }: DialView,
  { count, trading }: { readonly count: number; readonly trading: boolean },
): { readonly dials: readonly PlannedDial[]; readonly unverifiedLeft: number } {
  const dials: PlannedDial[] = [];
  let left = unverifiedLeft;
  for (const fingerprint of chosen) {
    if (dials.length === count) break;
    const targets = targetsOf(fingerprint, book[fingerprint], left);
    if (targets.dial.length === 0) continue;
    left -= targets.unverified;
    dials.push({ fingerprint, targets: targets.dial, trading });
  }
  return { dials, unverifiedLeft: left };
}

// g[impl dial.unverified]
/** Addresses in the row's order; hints only as far as the budget reaches. */
function targetsOf(fingerprint: string, row: BookRow | undefined, unverifiedLeft: number) {
  const known = row?.addresses ?? [];
  const hints = known.filter(({ source }) => source === 'hint').slice(0, unverifiedLeft);
  const dialled = [...known.filter(({ source }) => source !== 'hint'), ...hints];
  return { dial: dialled.map(({ address }) => ({ address, fingerprint })), unverified: hints.length };
}
