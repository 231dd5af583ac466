/**
 * Decides which members are worth dialling, and in which order. Most members of a grove behind NAT never
 * answer, and each dial to one of them costs more traffic than an hour of keep-alives.
 */
import { type Book, type BookRow, hasAnswered, hasReach, mayAnswer } from './book.ts';
import { failedDialsAdvanceMax, lastReachedMax, roundsUntilCutOff } from './dial-limits.ts';
import type { LinksView } from './needed-links.ts';

export interface ReachView extends LinksView {
  readonly book: Book;
  /**
   * The allowance for failed dials: how many more addresses may be dialled without an answer. It is negative
   * when it is overdrawn, and absent when there is no limit.
   */
  readonly failedDialsLeft?: number;
  /** Rounds since the last new report of the leader. */
  readonly roundsUnheard?: number;
  /** A link broke, or the node started, and no report of the leader has come since. */
  readonly isInDoubt?: boolean;
  /**
   * Not null while this node is taking over as leader, and first waits to hear from the members that it can
   * reach. Every member is then worth dialling.
   */
  readonly replacing?: string | null;
}

export function isAlone({ linked }: Pick<LinksView, 'linked'>): boolean {
  return Object.keys(linked).length === 0;
}

// g[impl dial.cut-off]
/**
 * Whether the leader has not been heard for so long that none of the node's links seems to lead to it,
 * however many there are.
 */
export function isCutOff({ leads, roundsUnheard = 0 }: ReachView): boolean {
  return !leads && roundsUnheard >= roundsUntilCutOff;
}

/** Whether the node looks for a way to the leader. A metered node does so only when it is cut off. */
export function isSearching(view: ReachView): boolean {
  return isCutOff(view) || (view.isInDoubt === true && !view.leads && view.metered !== true);
}

/**
 * Whether the node has no known route to the leader, and so dials at its quickest pace. Having a link does
 * not prove a route, because two machines at one site keep their link to each other when both lose the hub.
 */
export function missesLeader(view: ReachView): boolean {
  return isAlone(view) || isSearching(view);
}

// g[impl dial.allowance] g[impl dial.metered]
/**
 * Makes a function that says whether a member is worth dialling now. `isTrade` means that the node has enough
 * links, and would only replace one.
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
    // A leader cannot notice that the grove is partitioned, because members notice that by missing the
    // leader's reports. So it keeps dialling the members that it has reached before, since they may be unable
    // to dial it.
    if (leads && !metered && hasReach(row, 'dialled')) return true;
    if (hasAnswered(row) && (row.failures === 0 || row.isFresh)) return true;
    return row.isFresh && failedDialsLeft > -failedDialsAdvanceMax;
  };
}

// g[impl dial.worked]
/**
 * Sorts members by how likely they are to answer. First come those that this node has reached by dialling,
 * latest first, then those that hints mark as reachable, then the others in the given order. Within each
 * group, metered members come last.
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
 * Returns the unlinked members that a node keeps redialling while it has no route to the leader. They are the
 * ones that answered a dial most recently, which are its hubs if it has any.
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
