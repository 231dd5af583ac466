/** The open store of a node, and what another layer gives it. */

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
    /** The whole database as it is now: a backup, to open another one in memory from. */
    image(): Uint8Array;
    /** Null when nothing was damaged. */
    readonly repaired: GroveRepair | null;
  };

/** Another layer's tables in the database, and its part of the node's recovery file. */
export interface StoreExtension<Tables extends object = object> {
  /** `tables` become members of the store. */
  open(database: OpenDatabase): { readonly tables: Declared<Tables>; readonly follower: VersionFollower };
  /** Adds the extension's fields to the node's recovery state. Fields that change often come last. */
  recoveryState(store: NodeStore & Tables, own: LocalState): LocalState;
  /** What a recovery file has of its decisions, as JSON. A change of them is written at once. */
  decisionsIn(recoveryState: LocalState): unknown;
  /**
   * Puts its part of a recovery file into a database that may lack it, and adds what is lost to the note of
   * the healing.
   */
  restore(store: NodeStore & Tables, recoveryState: HealableState | LeaderState, rows: SavedRows): void;
  /**
   * The step that takes back what a healing has lost and the damaged copy `saved` holds; null if it holds
   * nothing of that.
   */
  findLost(store: NodeStore & Tables, saved: NodeStore & Tables): ((at: string) => void) | null;
  /** Work is under way that only an emergency may interrupt by opening the database again. */
  isBusy(store: NodeStore & Tables): boolean;
}

export interface OpenDatabase extends Connections {
  readonly damage: DamageReport;
  readonly params: ParamsTable;
  readonly facts: ParamsTable;
  readonly notes: NotesAccess;
}

/** How far the rows of a database can be believed. */
export interface SavedRows {
  /** Now, RFC 3339 UTC. */
  readonly at: string;
  /** The database is at least as new as the recovery file. */
  readonly isCurrent: boolean;
  isWhole(table: string): boolean;
  /** Null on a leader, which does not heal. */
  readonly healing: Healing | null;
}
