/** The part of the store that looks after its own files, and what a member knows after it has healed. */
import type { RejoinRoute } from '../protocol/joining/rejoin-route.ts';
import type { Healing } from '../protocol/reports/report-healing.ts';
import { declareNote } from './notes.ts';

export type { Healing, RejoinRoute };

/** The number of the newest recovery file that was made from this database. */
export const recordSerialNote = declareNote<number | undefined>('recordSerial', undefined);
/** Set until the node has the confirmed version again. */
export const rejoinRouteNote = declareNote<RejoinRoute | null>('wayBack', null);
export const healingNote = declareNote<Healing | null>('healing', null);
/** On the leader: when it found that its database had lost writes, and the id for `dismiss`. */
export const lostWritesNote = declareNote<Pick<Healing, 'at' | 'id'> | null>('lostWrites', null);

export interface StoreCondition {
  readonly disk: 'full' | 'read-only' | null;
  /**
   * Why the store works on a copy in memory, which ends with the process; null while it writes to its disk.
   */
  readonly unwritable: string | null;
  /** Why the store works on a copy in memory: file permissions, or read errors. */
  readonly access?: 'denied' | 'unreadable';
  /** The error of the last write of the recovery file; absent after a successful write. */
  readonly unrecorded?: string;
  /** The damage that was found and is not healed, as on a leader. */
  readonly damage: string | null;
  /**
   * Only one failed call has shown `damage`, as a passing read error does. The check of every page is still
   * to come.
   */
  readonly isUnchecked?: true;
  /** The damage that the last opening of the store has healed. */
  readonly healed: string | null;
}

export type StoreNews =
  /** The condition has changed. */
  | 'changed'
  /**
   * A regular check has found every page whole. It is time for the checks that the store cannot make itself.
   */
  | 'checked'
  /**
   * The database is damaged, its disk takes writes again, or something lost can be read again. Repeated until
   * `reopen` is called.
   */
  | 'reopen-due';

export interface StoreCare {
  /** Reads no file. */
  condition(): StoreCondition;
  /** Never tells inside a call of the store. Returns a function that ends the watch. */
  watch(tell: (news: StoreNews) => void): () => void;
  /**
   * Resolves when the recovery file has all that is stored now, or could not be written. Null when the node
   * keeps none. Never rejects, and writes nothing in this turn of the event loop.
   */
  saveRecoveryFile(): Promise<void> | null;
  /**
   * Opens the database as at a start, which heals it. Whatever was read from the store before is outdated.
   */
  reopen(): void;
}
