/** The types of a node's open store, and of the extension through which another layer adds its tables. */

import type { EnrolmentStore, GroveRepair, GroveStore, Healing, NotesAccess } from '../ports/index.ts';
import type { DamageReport } from './damage.ts';
import type { Connections } from './database.ts';
import type { VersionFollower } from './grove-tables.ts';
import type { DatabaseSpace } from './healing/database-space.ts';
import type { Recording } from './healing/recording.ts';
import type { HealableState, LeaderState, LocalState } from './healing/recovery-state.ts';
import type { OperatorKeyStore } from './operator-keys.ts';
import type { ParamsTable } from './params.ts';
import type { Declared } from './write-needs.ts';

export interface NodeTables extends Omit<GroveStore, 'care' | 'close' | 'wasInterrupted'> {
  readonly operatorKeys: OperatorKeyStore;
  readonly enrolments: EnrolmentStore;
}

export type NodeStore = GroveStore &
  NodeTables & {
    readonly extension: StoreExtension | undefined;
    readonly recording: Recording;
    readonly space: DatabaseSpace;
    /** The current content of the whole database, from which another store can be opened in memory. */
    image(): Uint8Array;
    /** What was repaired when the database was opened, or null if nothing was damaged. */
    readonly repaired: GroveRepair | null;
  };

/**
 * An extension of the store, through which another layer, such as apps, adds its own tables to the database
 * and its own fields to the recovery file.
 */
export interface StoreExtension<Tables extends object = object> {
  /** Opens the extension's tables. The returned `tables` become properties of the store. */
  open(database: OpenDatabase): { readonly tables: Declared<Tables>; readonly follower: VersionFollower };
  /**
   * Adds the extension's fields to the state in the node's recovery file. Put fields that change often last,
   * so that a change rewrites fewer blocks of the file.
   */
  recoveryState(store: NodeStore & Tables, own: LocalState): LocalState;
  /**
   * Picks the extension's urgent fields from a recovery state, as JSON. When one of them changes, the
   * recovery file is written at once, without waiting for the rate limit.
   */
  decisionsIn(recoveryState: LocalState): unknown;
  /**
   * Copies the extension's part of a recovery file into a database that may lack it. Data that cannot be
   * restored is listed in the store's record of the healing, so that the loss is reported to operators.
   */
  restore(store: NodeStore & Tables, recoveryState: HealableState | LeaderState, rows: SavedRows): void;
  /**
   * Searches `saved`, which was salvaged from a damaged database, for data that was lost when the database
   * was rebuilt. Returns a function that recovers the data, or null if `saved` has none of it.
   */
  findLost(store: NodeStore & Tables, saved: NodeStore & Tables): ((at: string) => void) | null;
  /**
   * Whether the extension has work under way, which reopening the database would interrupt. While it has, the
   * database is reopened only if it is damaged or unwritable.
   */
  isBusy(store: NodeStore & Tables): boolean;
}

export interface OpenDatabase extends Connections {
  readonly damage: DamageReport;
  readonly params: ParamsTable;
  readonly facts: ParamsTable;
  readonly notes: NotesAccess;
}

/**
 * Tells an extension how far it can trust the rows of a database that is being restored from the recovery
 * file.
 */
export interface SavedRows {
  /** The current time, in RFC 3339 UTC. */
  readonly at: string;
  /** The database is at least as new as the recovery file. */
  readonly isCurrent: boolean;
  isWhole(table: string): boolean;
  /**
   * The record of the current rebuilding of the database, which lists the lost data. It is null on a leader,
   * which never rebuilds its database.
   */
  readonly healing: Healing | null;
}
