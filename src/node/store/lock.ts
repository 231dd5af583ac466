/**
 * Ensures that only one process uses a data directory. The lock is an exclusive transaction on the small
 * database `lock.db`, which stays open for the life of the process. The kernel releases it when the process
 * dies, however it dies. The file `lock.pid` only says which process holds the lock.
 */
import { chmodSync, renameSync, rmSync, truncateSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type SqliteDatabase from 'better-sqlite3';
import {
  isCode,
  isDiskFull,
  isLink,
  makeDirectory,
  pidFileName,
  readPid,
  runningPid,
} from '../../support/files/index.ts';
import { lockAttemptsMax, lockAttemptTimeoutMs } from './limits.ts';
import type { StoreLog } from './log.ts';
import { openSqlite } from './open-sqlite.ts';
import { isSqliteError, StoreError, wrapErrors } from './store-error.ts';

const newPidFileName = `${pidFileName}.new`;
const lockFiles = ['lock.db', 'lock.db-journal', pidFileName, newPidFileName];

export interface DirectoryLock {
  readonly directory: string;
  /** Releases the lock. Idempotent. */
  release(): void;
}

/**
 * Creates the directory if necessary and locks it. Throws `locked_by_process` with `{ pid }`, which is null
 * when the lock's owner is unknown.
 */
// g[impl store.one-process]
export function lockDirectory(directory: string, log?: StoreLog): DirectoryLock {
  return wrapErrors(directory, () => {
    makeDirectory(directory, 0o700);
    // The lock's files hold nothing of value, so if one of them is a symbolic link, it is deleted and never
    // followed.
    for (const path of lockFiles.map((name) => join(directory, name))) if (isLink(path)) unlinkSync(path);
    const database = openLock(directory);
    try {
      announce(directory, log);
    } catch (error) {
      // Ignore a full disk, because the lock also holds without `lock.pid`.
      if (!isDiskFull(error)) {
        database.close();
        throw error;
      }
    }
    return { directory, release: () => release(database, directory) };
  });
}

// g[impl healing.made-again]
/**
 * Opens `lock.db` and takes the lock. If the file is damaged, it is emptied. That is safe, because SQLite
 * locks the file before reading it. So if SQLite got far enough to find damage, no other process holds the
 * lock.
 */
function openLock(directory: string, mayRecreate = true): SqliteDatabase.Database {
  const path = join(directory, 'lock.db');
  // Never open `lock.db` with `node:fs` while it is locked. Closing any descriptor of a file drops all locks
  // that this process has on it.
  const database = openSqlite(path, { timeout: lockAttemptTimeoutMs });
  try {
    chmodSync(path, 0o600);
    takeExclusively(database, directory);
    return database;
  } catch (error) {
    database.close();
    const isDamaged = isSqliteError(error) && /^SQLITE_(NOTADB|CORRUPT)/.test(error.code);
    if (!isDamaged || !mayRecreate) throw error;
    truncateSync(path);
    return openLock(directory, false);
  }
}

// g[impl store.lock-freed]
function takeExclusively(database: SqliteDatabase.Database, directory: string): void {
  for (let attempt = 0; attempt < lockAttemptsMax; attempt += 1) {
    try {
      // Keep the journal in memory, so that locking works on a full disk.
      database.exec('PRAGMA journal_mode = memory; BEGIN EXCLUSIVE');
      return;
    } catch (error) {
      if (!isBusy(error)) throw error;
    }
    // A process that has only just taken the lock may not have written its pid yet. If there is no pid, try
    // again.
    const holder = runningPid(directory);
    if (holder !== null) throw lockedBy(holder, directory);
  }
  throw lockedBy(null, directory);
}

function lockedBy(pid: number | null, directory: string): StoreError {
  const who = pid === null ? 'another process' : `process ${pid}`;
  // The pid of the lock's holder may equal this process's pid. Either this process already runs a node in the
  // directory, or the holder runs in another container and happens to have the same pid.
  const message =
    pid === process.pid
      ? `the data directory ${directory} is in use by ${who}, and this very process already has a node there: close that node first, or keep it across hot reloads. If it has none, another container uses the directory`
      : `the data directory ${directory} is in use by ${who}: stop that one first, or choose another directory`;
  return new StoreError('locked_by_process', message, { details: { pid, directory } });
}

/**
 * Writes this process's id to `lock.pid`. The file is written under another name and then renamed, so that
 * nobody reads half a number.
 */
function announce(directory: string, log: StoreLog | undefined): void {
  const left = readPid(directory);
  if (left !== null)
    log?.('took over a data directory whose last process did not stop cleanly', { pid: left });
  writeFileSync(join(directory, newPidFileName), `${process.pid}\n`, { mode: 0o600 });
  renameSync(join(directory, newPidFileName), join(directory, pidFileName));
}

function release(database: SqliteDatabase.Database, directory: string): void {
  if (!database.open) return;
  try {
    rmSync(join(directory, pidFileName), { force: true });
  } catch (error) {
    if (!isCode(error, 'EROFS')) throw error;
  } finally {
    database.close();
  }
}

function isBusy(error: unknown): boolean {
  return isSqliteError(error) && error.code.startsWith('SQLITE_BUSY');
}
