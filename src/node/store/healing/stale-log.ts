/**
 * Detects a stale write-ahead log: one that does not belong to the database, because it was left behind by an
 * earlier copy of the directory.
 *
 * SQLite cannot detect that, because a log's salts and checksums say nothing about the database file. It
 * would read the pages of an old log in place of those of the newer file, and write them into that file when
 * a connection closes.
 *
 * So this module opens the database read-only twice, once without the log and once with it, and compares
 * counters that only ever rise. A checkpoint flushes the log before it touches the file. So if the log
 * belongs to the file, no counter is higher without the log than with it.
 *
 * The recovery file gives a second clue. It records a clean stop, and the next start raises its serial number
 * before the node answers anybody. So if the node stopped cleanly and there is a log that raises no counter,
 * that log is stale.
 *
 * What must always hold: a log that remains after a killed process or a power cut is recognised as the
 * database's own, even if a checkpoint has left the file half written.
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
 * Whether a write-ahead log belongs to the database file beside it.
 * - `own`: it does.
 * - `stale`: it does not. Without the log, the database is sound and as new as the recovery file.
 * - `doubtful`: the log and the file do not match, and either may have writes that the other lacks.
 */
type LogVerdict = 'own' | 'stale' | 'doubtful';

const counterNames = ['serial', 'schema', 'event', 'audit'] as const;
/**
 * Numbers in a database that only ever rise, and so show which of two states is newer. A missing number is
 * NaN, which is neither below nor above another.
 */
type Counters = { readonly [Name in (typeof counterNames)[number]]: number };

const keptLogPrefix = `${logName}.stale-`;
const asidePrefix = 'log-check-';

// g[impl healing.stale-log]
/**
 * Checks the write-ahead log before a node opens its database. A log that was left behind by an earlier copy
 * of the data directory would damage the database, so it is moved aside.
 *
 * Sometimes it is unclear whether the log belongs to the database. A node that can rebuild its database, such
 * as an ordinary member, then logs a warning and keeps the log. On any other node, such as the leader, this
 * throws `corrupt`.
 */
export function settleLog(directory: string, recoveryFile: RecoveryFile | null, warn?: StoreLog): void {
  const path = join(directory, logName);
  // Delete the scratch directories of processes that were killed while they judged the log.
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
 * Judges whether the log belongs to the database, and changes neither file. Call it only in a process that
 * does not have the database open. Throws `StoreError` when the disk cannot read the files.
 */
export function judgeLog(directory: string, recoveryFile: RecoveryFile | null): LogVerdict {
  const path = join(directory, databaseName);
  // Do not open an empty database file, because SQLite would delete its log.
  const hasBoth = () => statSync(path, { throwIfNoEntry: false })?.size && hasLogHeader(directory);
  if (!withRereads(() => wrapErrors(path, hasBoth)) || compare(directory, recoveryFile) === 'own')
    return 'own';
  // A failed read looks like damage. So make sure that every byte of the files can be read, and then compare
  // again.
  const unread = readError(directory);
  if (unread !== null) throw unread;
  return compare(directory, recoveryFile);
}

function compare(directory: string, recoveryFile: RecoveryFile | null): LogVerdict {
  const { serial = Number.NaN, isClosed = false } = recoveryFile ?? {};
  // Read the database without its log first, and with its log second. The order matters if a node is running
  // unnoticed, for example in a container. In the opposite order, that node's checkpoint between the two
  // reads would make the file look newer than its log.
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

/**
 * Throws `corrupt` if the write-ahead log does not belong to the database. It is meant for other programs
 * that open a node's database. It checks nothing while the node runs, because the node checked its log when
 * it started.
 */
export function refuseStaleLog(directory: string): void {
  const recoveryFile = readRecoveryFile(directory);
  // Skip the check while the node runs. But if the recovery file records a clean stop, ignore the pid file.
  // The directory may be a copy, and the pid in it may then belong to an unrelated process on this machine.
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

/**
 * Reads the counters of the database file without its log. SQLite finds a log by the name of the database, so
 * the file is read under a second name.
 */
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

/**
 * Returns null if the read fails with any error of SQLite. A mix of pages from two states of a database can
 * cause any of them.
 */
function unlessUnreadable(read: () => Counters): Counters | null {
  return unlessFailing(() => withRereads(read), isSqliteError);
}
