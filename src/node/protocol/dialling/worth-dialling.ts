/**
 * Decides which members are worth dialling, and in which order. In a grove where most members are behind NAT,
 * most dials are never answered. Each such dial costs more traffic than an hour of keep-alives.
 */
import { type Book, type BookRow, hasAnswered, hasReach, mayAnswer } from './book.ts';
import { failedDialsAdvanceMax, lastReachedMax, roundsUntilCutOff } from './dial-limits.ts';
import type { LinksView } from './needed-links.ts';

export interface ReachView extends LinksView {
  readonly book: Book;
  /**
   * How many more dials may go unanswered before the rate limit for failed dials applies. Each dialled
   * address counts as one. The value can be negative, because some dials ignore the limit. It is absent when
   * there is no limit.
   */
  readonly failedDialsLeft?: number;
  /** The number of rounds of dialling since a new report from the leader last arrived. */
  readonly roundsUnheard?: number;
  /**
   * True if the node is unsure whether it has a route to the leader. It is set when the node starts or a link
   * breaks, and cleared when the next report from the leader arrives.
   */
  readonly isInDoubt?: boolean;
  /**
   * The fingerprint of the old leader while this node is taking over from it, and null at other times. During
   * a takeover every member is worth dialling, because the new leader first waits to hear from all reachable
   * members.
   */
  readonly replacing?: string | null;
}

export function isAlone({ linked }: Pick<LinksView, 'linked'>): boolean {
  return Object.keys(linked).length === 0;
}

// g[impl dial.cut-off]
/**
 * Whether the node counts as cut off, because no report from the leader has arrived for a long time. The node
 * may have many links, but none of them seems to lead to the leader.
 */
export function isCutOff({ leads, roundsUnheard = 0 }: ReachView): boolean {
  return !leads && roundsUnheard >= roundsUntilCutOff;
}

/**
 * Whether the node is searching for a route to the leader. Every node searches once it has had no report from
 * the leader for a long time. A node whose connection is not metered also searches after it starts or a link
 * breaks, until the next report from the leader arrives.
 */
export function isSearching(view: ReachView): boolean {
  return isCutOff(view) || (view.isInDoubt === true && !view.leads && view.metered !== true);
}

/**
 * Whether the node has no known route to the leader, and so dials as often as it is allowed to. A node can
 * have a link and still no route. For example, two machines at one site stay linked to each other when both
 * lose their link to the hub.
 */
export function missesLeader(view: ReachView): boolean {
  return isAlone(view) || isSearching(view);
}

// g[impl dial.allowance] g[impl dial.metered]
/**
 * Returns a function that says whether a member is worth dialling now. `isTrade` means that the node has
 * enough links, so the dial would only replace one of them.
 */
export function worthDialling(view: ReachView, isTrade: boolean): (row: BookRow) => boolean {
  const { failedDialsLeft = 1, replacing = null, metered = false, leads } = view;
  const alone = isAlone(view);
  return (row) => {
    if (replacing !== null) return true;
    if (row.metered && !alone && !isCutOff(view)) return false;
    if (failedDialsLeft > 0 || (alone && !metered)) return true;
    if ((alone || (!metered && isSearching(view))) && mayAnswer(row)) return true;
    if (isTrade) return false;
    // An ordinary member notices a partition because the leader's reports stop arriving, and then dials more
    // often. The leader has no such signal, and the members on the other side may be unable to dial it. So
    // the leader keeps dialling every member that it has reached before.
    if (leads && !metered && hasReach(row, 'dialled')) return true;
    if (hasAnswered(row) && (row.failures === 0 || row.isFresh)) return true;
    return row.isFresh && failedDialsLeft > -failedDialsAdvanceMax;
  };
}

// g[impl dial.worked]
/**
 * Sorts members by how likely they are to answer a dial. Members that this node has dialled successfully come
 * first, with the most recently seen at the front. Next are those that peers report as reachable, and then
 * the rest in the given order. Within each group, members with a metered connection come last.
 */
export function byReach(book: Book, fingerprints: readonly string[]): readonly string[] {
  const ranked = fingerprints.map((fingerprint) => {
    const row = book[fingerprint];
    const kind = [hasReach(row, 'dialled'), hasAnswered(row), true].indexOf(true);
    const seenAt = kind === 0 ? (row?.lastSeenAt ?? '') : '';
    return { fingerprint, rank: 2 * kind + Number(row?.metered === true), seenAt };
  });
  return ranked
    .sort((left, right) => left.rank - right.rank || compareText(right.seenAt, left.seenAt))
    .map(({ fingerprint }) => fingerprint);
}

/**
 * Returns the members that a node keeps redialling while it has no route to the leader. Among the members
 * without a link, it picks those that answered a dial most recently. If the node connects through hubs, it
 * picks those hubs.
 */
export function lastReached(book: Book, linked: LinksView['linked'] = {}): readonly string[] {
  const answered = Object.keys(book).filter(
    (fingerprint) => linked[fingerprint] === undefined && hasAnswered(book[fingerprint]),
  );
  return byReach(book, answered).slice(0, lastReachedMax);
}

export function compareText(left: string, right: string): number {
  return Number(left > right) - Number(left < right);
}
