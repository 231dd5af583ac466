/**
 * The notes of the changes that wait for another app or for a maintenance window, and those that a restore
 * from a backup leaves.
 */
import { declareNote, type GroveStore } from '../../../node/ports/index.ts';

export interface OrderWait {
  readonly app: string;
  readonly after: string;
  /** The versions whose news wait. */
  readonly seqs: readonly number[];
  /**
   * The version since which a definition has waited. A later definition has its changes too, and inherits the
   * wait.
   */
  readonly definitionSeq?: number | undefined;
}

/** Stored, because the fix of the other app replaces the version that began the wait. */
export const orderWaitsNote = declareNote<readonly OrderWait[]>('orderWaits', []);
/** The versions that need no window any more. */
export const orderBegunNote = declareNote<readonly { readonly app: string; readonly seq: number }[]>(
  'orderBegun',
  [],
);

/** The first app that this one waits for. */
export function awaitedApp(store: Pick<GroveStore, 'note'>, app: string): string | undefined {
  return store.note(orderWaitsNote).find((one) => one.app === app)?.after;
}

interface StoredWait {
  readonly app: string;
  readonly param: string;
  readonly sinceMs: number;
  /** The hours are `never`. */
  readonly isFrozen?: boolean;
}

/** The apps with a change that waits for the window `param`. `sinceMs` is by the wall clock. */
export const windowWaitsNote = declareNote<readonly StoredWait[]>('windowWaits', []);

/** What the first peer after a start held. `atMs` is by the wall clock. */
export interface FirstGreeting {
  readonly seq: number;
  readonly isLeader: boolean;
  readonly atMs: number;
}

interface Restore {
  readonly at: string;
  readonly seq: number;
  readonly greeting?: FirstGreeting;
  /**
   * The replaced node's recovery file has told what the apps ran. Otherwise they catch up with earlier
   * versions, whatever their windows say.
   */
  readonly hasRecord?: true;
  /** The apps that an operator has started without waiting for a peer. */
  readonly startedApps?: readonly string[];
  /**
   * The database is no backup, but a copy. These apps wait as restored ones do, until their files tell
   * whether the node has only moved.
   */
  readonly copiedApps?: readonly string[];
}

/** Begins the record of a file in a restored or copied database. */
export const restoredMark = 'restored ';

/**
 * When the node was restored from a backup, RFC 3339 UTC. Cleared by the first retry or restart request after
 * that.
 */
export const restoredAtNote = declareNote<string | null>('restoredAt', null);
/** The last restore, with the version of its backup. */
export const restoreNote = declareNote<Restore | null>('restore', null);
