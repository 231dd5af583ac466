/**
 * The part of the store that maintains the database's files. This file also declares the facts that a member
 * records after it has rebuilt (healed) a damaged database.
 */
import type { RejoinRoute } from '../protocol/joining/rejoin-route.ts';
import type { Healing } from '../protocol/reports/report-healing.ts';
import { declareNote } from './notes.ts';

export type { Healing, RejoinRoute };

/** The serial number of the newest recovery file that was made from this database. */
export const recordSerialNote = declareNote<number | undefined>('recordSerial', undefined);
/**
 * What a member needs in order to find its grove again after it has rebuilt a damaged database. The note also
 * names the last version that the member had confirmed before the damage. It stays stored until the member
 * has caught up with that version.
 */
export const rejoinRouteNote = declareNote<RejoinRoute | null>('wayBack', null);
export const healingNote = declareNote<Healing | null>('healing', null);
/**
 * Set on a leader that has found that its database lost writes. `at` is the time of that discovery, and an
 * operator can pass `id` to `dismiss` to clear the problem.
 */
export const lostWritesNote = declareNote<Pick<Healing, 'at' | 'id'> | null>('lostWrites', null);

export interface StoreCondition {
  readonly disk: 'full' | 'read-only' | null;
  /**
   * Why the store cannot write to its disk, or null if it can. While this is set, the store works on a copy
   * in memory, which is lost when the process ends.
   */
  readonly unwritable: string | null;
  /**
   * Set if the store works on a copy in memory because it cannot access its files. It says whether permission
   * was denied or reading failed.
   */
  readonly access?: 'denied' | 'unreadable';
  /** The error message if the last write of the recovery file has failed. Absent after a successful write. */
  readonly unrecorded?: string;
  /**
   * Describes damage to the database that was found but not repaired, as happens on a leader. Null if there
   * is none.
   */
  readonly damage: string | null;
  /**
   * Set if `damage` was inferred from a single failed call, and the store has not checked all pages of the
   * database yet. The cause may be just a temporary read error.
   */
  readonly isUnchecked?: true;
  /** Describes the damage that was repaired when the store was last opened. Null if there was none. */
  readonly healed: string | null;
}

export type StoreNews =
  /** The result of `condition()` has changed. */
  | 'changed'
  /**
   * The store's periodic check has found every database page intact. The listener should now run its own
   * checks of the stored data, which the store cannot do itself.
   */
  | 'checked'
  /**
   * The store should be reopened. Either the database is damaged, or the disk accepts writes again, or lost
   * data is readable again. The store keeps sending this notification until `reopen` is called.
   */
  | 'reopen-due';

export interface StoreCare {
  /** The store's current condition. The call reads no file. */
  condition(): StoreCondition;
  /**
   * Calls `tell` with each notification from the store, but never during a call of another method of the
   * store. Returns a function that stops the notifications.
   */
  watch(tell: (news: StoreNews) => void): () => void;
  /**
   * Brings the recovery file up to date. The promise resolves when the file is written or the write has
   * failed, and never rejects. Nothing is written in the current turn of the event loop. Returns null if the
   * node keeps no recovery file.
   */
  saveRecoveryFile(): Promise<void> | null;
  /**
   * Reopens the database in the same way as at a start, which heals any damage. Everything that was read from
   * the store before is outdated afterwards.
   */
  reopen(): void;
}
