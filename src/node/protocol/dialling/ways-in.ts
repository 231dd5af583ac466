/**
 * Lets a node that has lost contact with its grove find it again through old addresses.
 *
 * A site behind NAT can only dial out, so no other node can tell it an address that it has forgotten. It
 * therefore keeps "ways in". A way in is an address that once led into the grove, or that an operator gave,
 * but at which no listed member is known to answer now. Its member may have been revoked, or a node with
 * another key may have answered there.
 *
 * A node that has lost its grove asks these addresses for an introduction, in which the answering node sends
 * its version in force. If the leader signed that version and it lists both nodes, the other node is accepted
 * as an ordinary member.
 *
 * This file decides which addresses are ways in, when a node counts as lost, and how often each address is
 * asked. Time is counted in sweeps, which are passes over the list that follow each other within 30 s.
 */

import { isObject } from '../encoding/strict-json.ts';
import { isListed } from '../payload/member-list.ts';
import type { JsonObject } from '../types.ts';
import { type Book, type BookRow, isLasting, isNamed } from './book.ts';
import { byReach, missesLeader, type ReachView } from './worth-dialling.ts';

export interface WayIn {
  readonly address: string;
  /** The node that is believed to be at this address, or null if that is unknown. */
  readonly fingerprint: string | null;
  readonly isBeingAsked: boolean;
  /** How many times the address was asked for an introduction. */
  readonly asked: number;
  /** A node answered the last time that this address was asked for an introduction. */
  readonly hasAnswered: boolean;
  /**
   * The number of sweeps (passes over the list) since this address was last asked for an introduction. A long
   * answer makes the number negative, which delays the next request.
   */
  readonly sweeps: number;
}

interface WaysView extends ReachView {
  readonly fingerprint: string;
  /** The ways in, with the newest first. */
  readonly waysIn: readonly WayIn[];
}

const waysInMax = 16;
/**
 * The most addresses that are asked for an introduction at once. It is also how many of the newest addresses
 * are asked more often than the rest.
 */
export const introductionsMax = 4;
/**
 * For every this many bytes that an address sends in an introduction, the next request to it is delayed by
 * one more sweep. That bounds the traffic that a stranger at the address can cause.
 */
export const introductionBytesPerSweep = 16_384;
/**
 * A newly added address is asked for an introduction in every sweep until it has been asked this many times,
 * which takes about two minutes.
 */
const eagerTimes = 10;
/**
 * The number of sweeps between two requests for an introduction to one address. The three paces come to about
 * a minute, five minutes, and two hours.
 */
const paces = { brisk: 3, slow: 12, rare: 320 };

/**
 * Returns the addresses of a row that are worth asking for an introduction. Host names come first, because a
 * name still works after its hub has moved to another machine.
 */
export function waysInOf(row: Pick<BookRow, 'addresses'> | undefined): readonly string[] {
  return (row?.addresses ?? [])
    .filter((known) => isLasting(known) && known.reach !== 'source')
    .sort((left, right) => Number(isNamed(right)) - Number(isNamed(left)))
    .map(({ address }) => address);
}

/**
 * Takes the address book's rows of nodes that are not listed as members, and returns those with an address
 * that is worth asking for an introduction. They are in the order in which they are asked.
 */
export function unlistedRows(rows: Book): Book {
  const useful = Object.keys(rows).filter((fingerprint) => waysInOf(rows[fingerprint]).length > 0);
  return Object.fromEntries(
    byReach(rows, useful)
      .slice(0, waysInMax)
      .flatMap((fingerprint) => (rows[fingerprint] === undefined ? [] : [[fingerprint, rows[fingerprint]]])),
  );
}

/**
 * Puts addresses at the front of the list of ways in, and resets their counters, so that they are soon asked
 * for an introduction.
 */
export function withWaysIn(
  known: readonly WayIn[],
  added: readonly Pick<WayIn, 'address' | 'fingerprint'>[],
): readonly WayIn[] {
  const underWay = known.filter(({ isBeingAsked }) => isBeingAsked);
  const fresh = added.map((way) => ({
    ...way,
    isBeingAsked: false,
    asked: 0,
    hasAnswered: false,
    sweeps: 0,
  }));
  const all = [...underWay, ...fresh, ...known];
  return all
    .filter((way, index) => all.findIndex(({ address }) => address === way.address) === index)
    .slice(0, waysInMax);
}

export function waysInOfRows(rows: Book): readonly Pick<WayIn, 'address' | 'fingerprint'>[] {
  return Object.entries(rows).flatMap(([fingerprint, row]) =>
    waysInOf(row).map((address) => ({ address, fingerprint })),
  );
}

/**
 * Returns the addresses that need a request for an introduction, because no ordinary dial tries them. That
 * includes the address of a member that was revoked and invited again. Such a member has lost its row in the
 * address book, so its address stays here until it has a link.
 */
export function openWaysIn({ waysIn, book, linked, fingerprint: own }: WaysView): readonly WayIn[] {
  return waysIn.filter(({ address, fingerprint }) => {
    if (fingerprint === null) return true;
    if (fingerprint === own || linked[fingerprint] !== undefined) return false;
    return !book[fingerprint]?.addresses.some((known) => known.address === address);
  });
}

// g[impl dial.ways-in]
/**
 * Whether the node has lost contact with its grove, and has to ask old addresses (its ways in) for an
 * introduction.
 */
export function isLost(view: WaysView): boolean {
  if (openWaysIn(view).length === 0 || isLinkedWithAll(view)) return false;
  return missesLeader(view);
}

export function isLinkedWithAll(view: Pick<WaysView, 'fingerprint' | 'members' | 'linked'>): boolean {
  const { fingerprint, members, linked } = view;
  return Object.keys(linked).length >= members.length - Number(isListed(members, fingerprint));
}

// g[impl dial.ways-in-pace]
/**
 * Returns the addresses that are due to be asked for an introduction, with those that have waited longest
 * first.
 */
export function dueWaysIn(view: WaysView): readonly WayIn[] {
  return openWaysIn(view)
    .filter((way, rank) => way.sweeps >= paceOf(view, way, rank < introductionsMax))
    .sort((left, right) => right.sweeps - left.sweeps);
}

function paceOf(view: WaysView, { asked }: WayIn, isAmongNewest: boolean): number {
  // A revoked node asks for introductions only seldom, because it may have to wait for years until it is
  // invited again.
  if (!isListed(view.members, view.fingerprint)) return isAmongNewest ? paces.slow : paces.rare;
  if (asked < (isAmongNewest ? eagerTimes : 1)) return 1;
  return isAmongNewest ? paces.brisk : paces.slow;
}

// g[impl dial.introduction]
/** Whether a payload, which need not be verified yet, lists both nodes of an introduction. */
export function listsBoth({ members }: JsonObject, one: string, other: string): boolean {
  const lists = (fingerprint: string) =>
    Array.isArray(members) && members.some((member) => isObject(member) && member.fp === fingerprint);
  return lists(one) && lists(other);
}
