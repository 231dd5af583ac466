/**
 * Tells a write-ahead log that belongs to its database from one that an earlier copy of the directory has
 * left.
 *
 * SQLite checks a log only against itself: its salts and checksums say nothing about the database file. So it
 * lays the pages of an old log over a newer file, and writes them into that file when a connection closes.
 * Here the database is read twice without a write: as the file alone, and with the log. A checkpoint flushes
 * the log before it touches the file, so no counter of a sound file is ahead of its own log. And after an
 * orderly stop, which the recovery file notes, the next start raises the recovery file's serial before it
 * answers anybody.
 *
 * What must always hold: the log of a killed process or a power cut is `own`, also when a checkpoint has left
 * the file half written.
 */

import { randomUUID } from 'node:crypto';
import { linkSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { runningPid, syncDirectory } from '../../../support/files/index.ts';
import { SqlConnection } from '../database.ts';
import { databaseName, logName } from '../database-files.ts';
import type { StoreLog } from '../log.ts';
import { schemaVersion } from '../migrate.ts';
import { isSqliteError, StoreError, unlessFailing, withRereads, wrapErrors } from '../store-error.ts';
import { readError } from './file-access.ts';
import { hasLogHeader } from './log-file.ts';
import { type RecoveryFile, readRecoveryFile } from './recovery-file.ts';
import { isHealable } from './recovery-state.ts';

/**
 * `stale`: the file alone is sound, and as new as the recovery file. `doubtful`: the two do not fit, and
 * either may have writes that the other lacks.
 */
type LogVerdict = 'own' | 'stale' | 'doubtful';

const counterNames = ['serial', 'schema', 'event', 'audit'] as const;
/** Numbers that never fall. A missing one is NaN, which is neither below nor above another. */
type Counters = { readonly [Name in (typeof counterNames)[number]]: number };

const keptLogPrefix = `${logName}.stale-`;
const asidePrefix = 'log-check-';

// g[impl healing.stale-log]
/**
 * Before a node opens its database: sets a stale log aside. In doubt it throws `corrupt`, unless the node
 * heals what the log may spoil.
 */
export function settleLog(directory: string, recoveryFile: RecoveryFile | null, warn?: StoreLog): void {
  const path = join(directory, logName);
  // A process that was killed while it judged the log has left its directory.
  wrapErrors(directory, () => deleteAll(directory, asidePrefix));
  const verdict = judgeLog(directory, recoveryFile);
  if (verdict === 'own') return;
  if (verdict === 'doubtful') {
    if (!isHealable(recoveryFile?.node)) throw logError(directory, verdict);
    warn?.('the write-ahead log does not fit the database', { path });
    return;
  }
  const kept = join(directory, keptLogPrefix + randomUUID().slice(0, 8));
  wrapErrors(path, () => {
    renameSync(path, kept);
    syncDirectory(directory);
  });
  warn?.('a stale write-ahead log was set aside, and the database is used without it', { path: kept });
}

/**
 * Changes neither file. Only for a process that does not have the database open. Throws `StoreError` when the
 * disk does not deliver the files.
 */
export function judgeLog(directory: string, recoveryFile: RecoveryFile | null): LogVerdict {
  const path = join(directory, databaseName);
  // SQLite would delete the log of an empty file.
  const hasBoth = () => statSync(path, { throwIfNoEntry: false })?.size && hasLogHeader(directory);
  if (!withRereads(() => wrapErrors(path, hasBoth)) || compare(directory, recoveryFile) === 'own')
    return 'own';
  // A failed read looks like damage, so the finding must hold again after the disk has delivered every byte.
  const unread = readError(directory);
  if (unread !== null) throw unread;
  return compare(directory, recoveryFile);
}

function compare(directory: string, recoveryFile: RecoveryFile | null): LogVerdict {
  const { serial = Number.NaN, isClosed = false } = recoveryFile ?? {};
  // The file comes first. A node in a container runs under a pid that is unknown here, and its checkpoint
  // must not put the file ahead.
  const alone = unlessUnreadable(() => readFileAlone(directory));
  const replayed = unlessUnreadable(() => readCounters(join(directory, databaseName)));
  if (alone === null) return isClosed && (replayed === null || replayed.serial < serial) ? 'doubtful' : 'own';
  const isAsStopped = isClosed && alone.serial === serial;
  if (replayed === null) return isAsStopped ? 'stale' : 'doubtful';
  const isBehind = counterNames.some((name) => replayed[name] < alone[name]);
  const isAhead = counterNames.some((name) => replayed[name] > alone[name]);
  if (isBehind) return isAhead || alone.serial < serial ? 'doubtful' : 'stale';
  return isAsStopped && !isAhead ? 'stale' : 'own';
}

export function deleteStaleLogs(directory: string): void {
  deleteAll(directory, keptLogPrefix);
}

function deleteAll(directory: string, prefix: string): void {
  for (const name of readdirSync(directory))
    if (name.startsWith(prefix)) rmSync(join(directory, name), { recursive: true, force: true });
}

/** For a program that opens the database of a node. A running node has judged its log at its start. */
export function refuseStaleLog(directory: string): void {
  const recoveryFile = readRecoveryFile(directory);
  // A copy has the pid of the original, which may be that of any process here.
  if (!recoveryFile?.isClosed && runningPid(directory) !== null) return;
  const verdict = judgeLog(directory, recoveryFile);
  if (verdict !== 'own') throw logError(directory, verdict);
}

function logError(directory: string, verdict: Exclude<LogVerdict, 'own'>): StoreError {
  const path = join(directory, logName);
  const message =
    verdict === 'stale'
      ? `${path} is a stale log from an earlier copy of this directory: start the node, which sets that file aside`
      : `${path} does not fit the database, and may be left from an earlier copy. Copy the stopped node again into an empty directory, or restore a backup. To go on without the writes in that log, move ${logName} away`;
  return new StoreError('corrupt', message, { details: { path, log: verdict } });
}

/** SQLite finds a log by the name of the database, so the file is read under a second name. */
function readFileAlone(directory: string): Counters {
  return wrapErrors(directory, () => {
    const aside = mkdtempSync(join(directory, asidePrefix));
    try {
      linkSync(join(directory, databaseName), join(aside, databaseName));
      return readCounters(join(aside, databaseName));
    } finally {
      rmSync(aside, { recursive: true, force: true });
    }
  });
}

function readCounters(path: string): Counters {
  using connection = new SqlConnection({ path, isReadOnly: true });
  connection.checkPages();
  const tables = connection.prepare('SELECT 1 FROM sqlite_schema WHERE name = ?');
  const highest = (column: string, table: string, where = 'true') => {
    const sql = `SELECT max(${column}) AS found FROM ${table} WHERE ${where}`;
    const row = tables.get(table) ? connection.prepare<{ found: unknown }>(sql).get() : undefined;
    return Number(row?.found ?? Number.NaN);
  };
  return {
    serial: highest('json', 'grove_notes', "name = 'recordSerial'"),
    schema: schemaVersion(connection),
    event: highest('rowid', 'node_events'),
    audit: highest('rowid', 'node_audit'),
  };
}

/** Pages of two states of a database can cause any error of SQLite. */
function unlessUnreadable(read: () => Counters): Counters | null {
  return unlessFailing(() => withRereads(read), isSqliteError);
}
