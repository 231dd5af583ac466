/** Opens a node's database: locks the directory, checks and migrates the schema, and returns the store. */

import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { authenticity, type VerifySignature } from './authentic.ts';
import { leave, noteReplaced, projectParams, writePayload } from './commit-payload.ts';
import { type DamageReport, damageReport } from './damage.ts';
import { type Connections, SqlConnection } from './database.ts';
import { type PayloadCells, plainCells } from './encoding.ts';
import { enrolmentTables } from './enrolments.ts';
import { eventsTable } from './events.ts';
import { createTables, type GroveTables } from './grove-tables.ts';
import { databaseSpace } from './healing/database-space.ts';
import { recordingOf } from './healing/recording.ts';
import { type DirectoryLock, lockDirectory } from './lock.ts';
import type { StoreLog } from './log.ts';
import { type FlushFile, LogFlush, type LogFlushOptions } from './log-flush.ts';
import { migrate, refuseNewerSchema, shippedMigrations } from './migrate.ts';
import type { NodeStore, NodeTables, StoreExtension } from './node-store.ts';
import { operatorKeysTable } from './operator-keys.ts';
import { refusedPayloadsTable } from './refused-payloads.ts';
import { repairGrove } from './repair-grove.ts';
import { StoreError } from './store-error.ts';
import { type Declared, reads, write } from './write-needs.ts';

export interface OpenStoreOptions<Tables extends object = object> {
  /** The data directory, which is created if it is missing, or `:memory:`. */
  readonly directory: string;
  /** The tables of another layer, such as apps. Without the extension, those tables are left untouched. */
  readonly extension?: StoreExtension<Tables> | undefined;
  readonly log?: StoreLog;
  /** Receives warnings about damaged rows. */
  readonly warn?: StoreLog;
  /** The directory's lock, if the caller already holds it. The caller must then also release it. */
  readonly lock?: DirectoryLock;
  /** The initial content of a store in memory, as `image` of another store returned it. */
  readonly image?: Uint8Array;
  /** How payloads are encoded in their columns. Default: `plainCells`. */
  readonly payloadCells?: PayloadCells;
  /** Writes that would make the database larger fail as `disk_full`. Default: what the disk holds. */
  readonly databaseBytesMax?: number;
  /** The clock that schedules delayed flushes. Without it every commit waits for the disk. */
  readonly clock?: LogFlushOptions['clock'];
  readonly flushFile?: FlushFile;
  /**
   * Verifies the signatures of stored payloads when they are read, and lets the store repair them when it is
   * opened. Without it the disk is trusted.
   */
  readonly verify?: VerifySignature;
  /**
   * Whether a node has run in the directory before. An empty database then means that the disk has lost its
   * content.
   */
  readonly isUsed?: boolean;
  /** Reads every page first, and refuses a damaged or empty database. */
  readonly checksPages?: boolean;
  /**
   * Keeps the index of the log in memory, for a disk without room for `grove.db-shm`. No other process can
   * read the database then.
   */
  readonly isExclusive?: boolean;
}

const inMemory = ':memory:';

/**
 * A store that is opened directly does not watch its disk and keeps no recovery file, so its `care` does
 * nothing. A running node gets the real implementation from `HealingStore`.
 */
const plainCare: NodeStore['care'] = {
  condition: () => ({ disk: null, unwritable: null, damage: null, healed: null }),
  watch: () => () => {},
  saveRecoveryFile: () => null,
  reopen: () => {},
};

/**
 * Opens the store. Throws a `StoreError`: `locked_by_process`, `newer_schema`, `corrupt`, `disk_full`, `busy`
 * or `io`.
 */
export function openStore<Tables extends object>(options: OpenStoreOptions<Tables>): NodeStore & Tables {
  const lock =
    options.directory === inMemory || options.lock !== undefined
      ? null
      : lockDirectory(options.directory, options.log);
  let connections: Connections | null = null;
  let flush: LogFlush | null = null;
  const close = () => {
    flush?.close();
    connections?.durable.close();
    lock?.release();
  };
  try {
    const wasInterrupted = hasLog(options.directory);
    connections = connect(options);
    const { path } = connections.durable;
    const { clock, flushFile, warn } = options;
    if (path !== inMemory && clock !== undefined) {
      const failed = ({ message }: Error) =>
        warn?.('the disk did not take what was stored last: it is written again', { detail: message });
      flush = new LogFlush({ databasePath: path, clock, failed, flushFile });
      repairBeforeWrites(connections.durable, flush);
      // A killed process may have left commits that it had not flushed.
      if (wasInterrupted) flush.soon();
    }
    connections.durable.whenRewindFails((error) => {
      if (error.code === 'io' && flush !== null) flush.fail(error);
      else warn?.('the log could not be copied into the database file', { detail: error.message });
    });
    const damage = damageReport(options.warn);
    const isAuthentic = authenticity(options.verify);
    const cells = options.payloadCells ?? plainCells;
    const { durable } = connections;
    const { extension } = options;
    const own = createTables(connections, { cells, isAuthentic, damage });
    const added = extension?.open({ ...connections, damage, ...own });
    const tables = { ...own, follower: added?.follower };
    const store: NodeStore = {
      ...assemble(connections, tables, flush, damage),
      repaired: options.verify === undefined ? null : repairGrove(durable, tables),
      extension,
      care: plainCare,
      recording: recordingOf(durable, tables),
      space: databaseSpace(durable, tables),
      image: () => durable.image(),
      wasInterrupted,
      close,
    };
    // The cast is safe, because `Declared` only adds marks to the methods.
    return { ...store, ...(added?.tables as Tables) };
  } catch (error) {
    close();
    throw error;
  }
}

// g[impl store.interrupted]
/**
 * Whether a write-ahead log exists. That shows an unclean stop, because SQLite removes the log when the last
 * connection closes.
 */
function hasLog(directory: string): boolean {
  return directory !== inMemory && existsSync(join(directory, 'grove.db-wal'));
}

// g[impl store.flush-failed]
function repairBeforeWrites(connection: SqlConnection, flush: LogFlush): void {
  connection.beforeDurableWrites(() => {
    if (!flush.hasFailed) return;
    connection.checkpoint();
    flush.repaired();
  });
}

// g[impl store.private]
function connect(options: OpenStoreOptions): Connections {
  const path = options.directory === inMemory ? inMemory : join(options.directory, 'grove.db');
  if (options.isUsed === true && path !== inMemory) refuseEmpty(path);
  const { isExclusive = false, databaseBytesMax, image } = options;
  const durable = new SqlConnection({ path, durability: 'full', isExclusive, databaseBytesMax, image });
  try {
    const migrations = shippedMigrations();
    refuseNewerSchema(durable, migrations);
    if (options.checksPages === true) durable.checkPages();
    durable.useWriteAheadLog();
    migrate(durable, migrations, options.log);
    return { durable, relaxed: durable.relaxed() };
  } catch (error) {
    durable.close();
    throw error;
  }
}

// g[impl store.empty]
/**
 * Throws `corrupt` for an empty database file. SQLite would take it for a new database, and the node would
 * silently have left its grove.
 */
function refuseEmpty(path: string): void {
  if (statSync(path, { throwIfNoEntry: false })?.size !== 0) return;
  throw new StoreError(
    'corrupt',
    `${path} is empty, although this node ran before: the disk lost it. Restore the file from a backup, or remove it and join the grove again`,
    { details: { path } },
  );
}

function assemble(
  { durable, relaxed }: Connections,
  tables: GroveTables,
  flush: LogFlush | null,
  damage: DamageReport,
): Declared<NodeTables> {
  const { membership, audit } = tables;
  return {
    ...reads({
      membership: membership.membership,
      inForce: membership.inForce,
      leadingKeys: tables.leadingKeys.leadingKeys,
      note: tables.notes.note,
      formerLabels: tables.notes.formerLabels,
      labelChosenFor: tables.notes.labelChosenFor,
      floor: tables.floors.floor,
      params: tables.params.params,
      messageOf: tables.messages.messageOf,
      formerMembers: tables.formerMembers.formerMembers,
      exposures: tables.formerMembers.exposures,
      history: tables.history.history,
      historyHeads: tables.history.historyHeads,
      payloadAt: tables.history.payloadAt,
      payloadBeside: tables.history.payloadBeside,
      mayHaveTrial: tables.history.mayHaveTrial,
      setAside: tables.history.setAside,
      setAsideHeads: tables.history.setAsideHeads,
      setAsideAt: tables.history.setAsideAt,
      replacedPayloads: tables.replaced.replacedPayloads,
      isReplacedClosed: tables.replaced.isReplacedClosed,
      peers: tables.peers.peers,
      reports: tables.reports.reports,
      parked: tables.parked.parked,
      forkEvidence: tables.evidence.forkEvidence,
      audit: audit.audit,
      damaged: damage.damaged,
    }),
    // This fills a cache in memory, so it needs nothing of the disk.
    preparePayload: write([], (canonical) => tables.history.preparePayload(canonical)),
    markDestroyed: tables.leadingKeys.markDestroyed,
    keepNotes: tables.notes.keepNotes,
    chooseLabel: tables.notes.chooseLabel,
    // g[impl store.durable]
    commitPayload: write('plain', (commit) => writePayload(durable, tables, commit, true)),
    // g[impl store.flush-later]
    commitPayloadUnflushed: write('plain', (commit) => {
      const isFlushed = flush === null || flush.hasFailed;
      writePayload(durable, tables, commit, isFlushed);
      if (!isFlushed) flush.soon();
    }),
    leave: write('recovery-file', (floor) => leave(durable, tables, floor)),
    projectParams: write('plain', (rows, seq) => projectParams(durable, tables, rows, seq)),
    noteReplaced: write('plain', (row, payload) => noteReplaced(durable, tables, row, payload)),
    savePeers: tables.peers.savePeers,
    keepReports: tables.reports.keepReports,
    park: tables.parked.park,
    keepForkEvidence: tables.evidence.keepForkEvidence,
    ...refusedPayloadsTable(relaxed),
    ...eventsTable(relaxed, damage),
    appendAudit: audit.appendAudit,
    operatorKeys: operatorKeysTable(durable),
    enrolments: enrolmentTables(durable),
  };
}
