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
   * How many more addresses may be dialled in vain. The number is negative when the allowance is overdrawn,
   * and absent when there is no limit.
   */
  readonly failedDialsLeft?: number;
  /** Rounds since the last new report of the leader. */
  readonly roundsUnheard?: number;
  /** A link broke, or the node started, and no report of the leader has come since. */
  readonly isInDoubt?: boolean;
  /** Not null while a takeover waits for the members that can be reached. */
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
 * Whether the node dials at its quickest pace. Two machines of one site keep their link when both lose the
 * hub, so a link is not enough.
 */
export function missesLeader(view: ReachView): boolean {
  return isAlone(view) || isSearching(view);
}

// g[impl dial.allowance] g[impl dial.metered]
/** Judges whether a member may be dialled now. `isTrade`: the node does not need the link. */
export function worthDialling(view: ReachView, isTrade: boolean): (row: BookRow) => boolean {
  const { failedDialsLeft = 1, replacing = null, metered = false, leads } = view;
  const alone = isAlone(view);
  return (row) => {
    if (replacing !== null) return true;
    if (row.metered && !alone && !isCutOff(view)) return false;
    if (failedDialsLeft > 0 || (alone && !metered)) return true;
    if ((alone || (!metered && isSearching(view))) && mayAnswer(row)) return true;
    if (isTrade) return false;
    // The leader cannot tell that the grove is partitioned, because it always hears itself. It keeps
    // dialling, since the members on the other side may be unable to dial it.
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
 * Returns the unlinked members that a node keeps retrying while it misses its leader. These are its hubs, if
 * it has any.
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
