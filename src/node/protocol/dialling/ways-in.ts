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
  /**
   * How many times this address was asked for an introduction, in which the node at the address sends its
   * version of the grove.
   */
  readonly asked: number;
  /** True if some node answered the latest request for an introduction at this address. */
  readonly hasAnswered: boolean;
  /**
   * How long ago this address was last asked for an introduction, counted in sweeps. A sweep is one periodic
   * pass over the list of old addresses. After a large answer, the count starts below zero, which delays the
   * next request.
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
 * A node that has lost contact with its grove asks at most this many old addresses for an introduction at
 * once. The number has a second use: this many of the newest addresses are asked more often than the rest.
 */
export const introductionsMax = 4;
/**
 * After an address has answered with a large introduction, the next request to that address is delayed. The
 * delay in sweeps (periodic passes over the old addresses) is the size of the answer divided by this number.
 * That limits the traffic that a stranger at the address can cause.
 */
export const introductionBytesPerSweep = 16_384;
/**
 * A newly added address is asked for an introduction in every sweep (pass over the list), until it has been
 * asked this many times. That takes about two minutes.
 */
const eagerTimes = 10;
/**
 * The pause between two requests for an introduction to the same old address. It is counted in sweeps, the
 * periodic passes over the list of old addresses. `brisk` is about a minute, `slow` five minutes, and `rare`
 * two hours.
 */
const paces = { brisk: 3, slow: 12, rare: 320 };

/**
 * Returns those addresses of an address book row that are worth keeping, in case this node loses contact with
 * its grove later. Host names come first, because a hub's name still works after the hub has moved to another
 * machine.
 */
export function waysInOf(row: Pick<BookRow, 'addresses'> | undefined): readonly string[] {
  return (row?.addresses ?? [])
    .filter((known) => isLasting(known) && known.reach !== 'source')
    .sort((left, right) => Number(isNamed(right)) - Number(isNamed(left)))
    .map(({ address }) => address);
}

/**
 * Takes the address book rows of nodes that are not members, for example because they were revoked. Returns
 * only the rows with an address at which this node might find its grove again. The rows that are most likely
 * to answer come first.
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
 * Returns the old addresses (ways in) that ordinary dials to members do not cover. This node can use them
 * only by asking them for an introduction.
 *
 * For example, a member was revoked and then invited again. The revocation removed the member's row from the
 * address book, so ordinary dials no longer try its address. This function returns that address until there
 * is a link to the member.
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
  // If this node has been revoked, it asks its old addresses for an introduction only seldom. It may have to
  // keep asking for years before it is invited again.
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
