/**
 * A site behind NAT can only dial out, so nobody can tell it an address that it has forgotten. A way in is an
 * address that once led into the grove, or that an operator gave, and at which no listed member is known to
 * answer now: its member was revoked, or another key answered there. A node that has lost its grove asks at
 * these addresses for an introduction: the version in force of whichever node answers. If the leader signed
 * that version and it lists both nodes, the other node is a member like any other.
 *
 * This file decides which addresses are ways in, when a node is lost, and how often each address is asked.
 * Time is counted in sweeps over the list, which follow each other within 30 s.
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
  /** A node answered when the address was last asked. */
  readonly hasAnswered: boolean;
  /**
   * Sweeps since this address was asked. A long answer makes the count negative, which delays the next
   * question.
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
 * The most addresses that are asked at once. Also the number of newest addresses that are asked more often
 * than the rest.
 */
export const introductionsMax = 4;
/**
 * Each time this many bytes come from an address, the next question to it waits one more sweep. That bounds
 * the traffic that a stranger can cause.
 */
export const introductionBytesPerSweep = 16_384;
/** A new way in is asked in every sweep until it was asked this often, which takes about two minutes. */
const eagerTimes = 10;
/**
 * The number of sweeps between two questions to one address, at each pace: about a minute, five minutes, and
 * two hours.
 */
const paces = { brisk: 3, slow: 12, rare: 320 };

/**
 * The addresses of a row that are worth asking, names first, because a name follows its hub to another
 * machine.
 */
export function waysInOf(row: Pick<BookRow, 'addresses'> | undefined): readonly string[] {
  return (row?.addresses ?? [])
    .filter((known) => isLasting(known) && known.reach !== 'source')
    .sort((left, right) => Number(isNamed(right)) - Number(isNamed(left)))
    .map(({ address }) => address);
}

/** The rows of unlisted nodes that have a way in, in the order in which they are asked. */
export function unlistedRows(rows: Book): Book {
  const useful = Object.keys(rows).filter((fingerprint) => waysInOf(rows[fingerprint]).length > 0);
  return Object.fromEntries(
    byReach(rows, useful)
      .slice(0, waysInMax)
      .flatMap((fingerprint) => (rows[fingerprint] === undefined ? [] : [[fingerprint, rows[fingerprint]]])),
  );
}

/** Puts addresses at the front of the list, as if they had never been asked. */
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
 * Returns the ways in that no ordinary dial tries. A member that was invited again has lost its row in the
 * address book, so its address counts as a way in until it is linked.
 */
export function openWaysIn({ waysIn, book, linked, fingerprint: own }: WaysView): readonly WayIn[] {
  return waysIn.filter(({ address, fingerprint }) => {
    if (fingerprint === null) return true;
    if (fingerprint === own || linked[fingerprint] !== undefined) return false;
    return !book[fingerprint]?.addresses.some((known) => known.address === address);
  });
}

// g[impl dial.ways-in]
/** Whether the node has lost its grove, and has to ask at its ways in for an introduction. */
export function isLost(view: WaysView): boolean {
  if (openWaysIn(view).length === 0 || isLinkedWithAll(view)) return false;
  return missesLeader(view);
}

export function isLinkedWithAll(view: Pick<WaysView, 'fingerprint' | 'members' | 'linked'>): boolean {
  const { fingerprint, members, linked } = view;
  return Object.keys(linked).length >= members.length - Number(isListed(members, fingerprint));
}

// g[impl dial.ways-in-pace]
/** The ways in whose turn has come, those that have waited longest first. */
export function dueWaysIn(view: WaysView): readonly WayIn[] {
  return openWaysIn(view)
    .filter((way, rank) => way.sweeps >= paceOf(view, way, rank < introductionsMax))
    .sort((left, right) => right.sweeps - left.sweeps);
}

function paceOf(view: WaysView, { asked }: WayIn, isAmongNewest: boolean): number {
  // A revoked node asks seldom, because it may wait for years to be invited again.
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
