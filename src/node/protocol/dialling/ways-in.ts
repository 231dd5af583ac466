/**
 * Lets a node that has lost contact with its grove find it again through old addresses.
 *
 * A site behind NAT can only dial out. If it forgets an address and then loses its links, no other node can
 * reach it to tell it the address again. So it keeps old addresses, which we call "ways in". A way in once
 * led to a member, or was given by an operator, but no current member is known to answer there. For example,
 * the member at that address was revoked, or a node with a different key answered.
 *
 * A node that has lost its grove asks these addresses for an introduction, in which the answering node sends
 * its version in force. If the leader signed that version and it lists both nodes, the answering node is
 * accepted as an ordinary member.
 *
 * This file decides which addresses are ways in, when a node counts as lost, and how often each address is
 * asked. Time is counted in sweeps. A sweep is one pass over the list, and sweeps are at most 30 s apart.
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
  /** True if some node answered the latest request for an introduction at this address. */
  readonly hasAnswered: boolean;
  /**
   * The number of sweeps (passes over the list) since this address was last asked for an introduction. After
   * a large answer, the count starts below zero, which delays the next request.
   */
  readonly sweeps: number;
}

interface WaysView extends ReachView {
  readonly fingerprint: string;
  /** The old addresses through which the node may find its grove again, with the newest first. */
  readonly waysIn: readonly WayIn[];
}

const waysInMax = 16;
/**
 * The most addresses that are asked for an introduction at once. The same number is used for a second
 * purpose: this many of the newest addresses are asked more often than the rest.
 */
export const introductionsMax = 4;
/**
 * A large introduction delays the next request to the same address. The delay is one sweep (pass over the
 * list of addresses) for each multiple of this size. That bounds the traffic that a stranger at the address
 * can cause.
 */
export const introductionBytesPerSweep = 16_384;
/**
 * A newly added address is asked for an introduction in every sweep (pass over the list), until it has been
 * asked this many times. That takes about two minutes.
 */
const eagerTimes = 10;
/**
 * How many sweeps (passes over the list) lie between two requests for an introduction to the same address.
 * `brisk` is about a minute, `slow` five minutes, and `rare` two hours.
 */
const paces = { brisk: 3, slow: 12, rare: 320 };

/**
 * Returns the addresses in a row of the address book that could lead back into the grove later. Host names
 * come first, because a name still works after its hub has moved to another machine.
 */
export function waysInOf(row: Pick<BookRow, 'addresses'> | undefined): readonly string[] {
  return (row?.addresses ?? [])
    .filter((known) => isLasting(known) && known.reach !== 'source')
    .sort((left, right) => Number(isNamed(right)) - Number(isNamed(left)))
    .map(({ address }) => address);
}

/**
 * Takes address book rows of nodes that are not members. Returns the rows that have an address worth asking
 * for an introduction, in the order in which they should be asked.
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
 * Puts addresses at the front of the list of old addresses (ways in). Their counters are reset, so that they
 * are soon asked for an introduction.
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
 * Returns the old addresses (ways in) that no ordinary dial tries, and that must therefore be asked for an
 * introduction.
 *
 * An example is the address of a member that was revoked and then invited again. The revocation removed its
 * row from the address book, so its address is returned here until there is a link to it.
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
/**
 * Whether a payload lists both `one` and `other` as members. The payload does not have to be verified yet.
 */
export function listsBoth({ members }: JsonObject, one: string, other: string): boolean {
  const lists = (fingerprint: string) =>
    Array.isArray(members) && members.some((member) => isObject(member) && member.fp === fingerprint);
  return lists(one) && lists(other);
}
