/**
 * The limits that concern only the store: how many rows it keeps, and how long a statement may wait for a
 * lock. Limits that the protocol uses too are in `src/node/protocol/limits.ts`.
 */
import { capacityBytesMax, payloadBytesLeaderMax, payloadBytesMax } from '../protocol/index.ts';

/**
 * How many bytes of its newest versions the history keeps, in a grove with the default size limit for
 * payloads.
 */
const historyBytesMax = 64 * 1024 * 1024;

// g[impl capacity.bounds]
/**
 * Returns the history's limit in bytes, for a grove whose payloads may have up to `capacityBytes`. A grove
 * with larger payloads keeps more bytes, because a member that is behind can be sent a patch only if its
 * version is still in the history. The limit is capped, so that the history, including its daily versions,
 * fits into a backup.
 */
export function historyBytesMaxOf(capacityBytes = 0): number {
  return Math.min(Math.max(historyBytesMax, 48 * capacityBytes), 3 * historyBytesMax);
}

/**
 * At its start a node verifies the newest versions until it has read this many bytes. In most groves that is
 * the whole history.
 */
export const checkedHistoryBytesMax = 4 * 1024 * 1024;

/**
 * How many bytes of the newest versions are saved from a damaged database. A longer history is cut, because
 * rebuilding a database holds several copies of it in memory.
 */
export const salvagedHistoryBytesMax = 32 * 1024 * 1024;

/**
 * How many set-aside payloads are kept. These are payloads that the grove has discarded, for example because
 * a new leader had missed them.
 */
export const setAsideMax = 200;

// g[impl capacity.bounds]
/**
 * The limit in bytes of the set-aside versions. It has room for 32 versions of `payloadBytes` each, but is
 * capped so that they fit into a backup beside the history.
 */
export function setAsideBytesMaxOf(payloadBytes: number): number {
  return Math.min(32 * Math.max(payloadBytes, payloadBytesMax), historyBytesMax);
}

export const formerMembersMax = 4_096;
export const floorsMax = 1_024;
export const peersMax = 4_096;
export const storedAddressesPerPeerMax = 64;
export const eventsMax = 10_000;
export const auditEntriesMax = 10_000;
/**
 * The limit in bytes of the event log. It has room for 10,000 ordinary events. A limit on rows alone is not
 * enough, because the event for a change of a thousand params names them all, and takes up to 64 KiB.
 */
export const eventsBytesMax = 8 * 1024 * 1024;
export const auditBytesMax = 4 * 1024 * 1024;
export const operatorKeyRowsMax = 1_024;
/**
 * How many enrolment tokens are kept. Expired tokens are kept too, so that the machines that enrolled with
 * each can be listed. At the limit, the oldest tokens that are no longer valid are deleted.
 */
export const enrolmentTokensMax = 256;
/** How many of its newest operations are kept for each app. */
export const operationsPerAppMax = 64;

/**
 * How long a statement waits for a lock that another process holds, such as a backup or an SQLite shell,
 * before it fails as `busy`. The whole node is blocked during that wait.
 */
export const busyTimeoutMs = 1_000;
/**
 * The delay before a member flushes a committed payload. The flush has to begin within a second, and the
 * daemon's timers may fire 50 ms late.
 */
export const flushDelayMs = 950;
/** Page size of in-memory databases. Files use SQLite's default. */
export const memoryPageBytes = 1_024;
/**
 * The size of SQLite's own page cache. It is small because the operating system caches the file too. With the
 * default size, SQLite would fill 16 MB with history and events.
 */
export const cacheKibibytes = 256;

// g[impl capacity.bounds]
/**
 * How many bytes a member's database and its write-ahead log reserve for the time when the disk is full. That
 * is room for the state of apps, and for two versions, even if they are somewhat above the grove's size
 * limit.
 */
export function reservedBytesOf(capacityBytes = payloadBytesLeaderMax): {
  readonly pages: number;
  readonly log: number;
} {
  return { pages: 512 * 1024 + Math.ceil(2.5 * capacityBytes), log: 1024 * 1024 + 5 * capacityBytes };
}

/** The write-ahead log is cut back to this size after a checkpoint. */
export const writeAheadLogBytesMax = reservedBytesOf(capacityBytesMax).log;
/**
 * When the write-ahead log has this many pages, SQLite copies them into the database file. During that
 * checkpoint, the node has to wait for two flushes of the disk.
 */
export const checkpointPages = 4_000;
/**
 * After this many flushed transactions the log is copied into the database file, and is written again from
 * its start.
 */
export const rewindAfterWrites = 16;

/** How many times a failing read is tried. There is no pause between the attempts. */
export const readAttemptsMax = 3;

/**
 * How many times a starting node tries to lock the data directory (`lockAttemptsMax`), and how long each
 * attempt waits. If `lock.pid` still names no running process after the last attempt, the node gives up, and
 * its error cannot say which process holds the lock.
 */
export const lockAttemptsMax = 20;
export const lockAttemptTimeoutMs = 50;

/**
 * Clamps a caller's limit to an integer from 0 to `most`. SQLite would read a negative limit as unlimited.
 */
export function boundedLimit(limit: number, most: number): number {
  return Math.max(0, Math.min(Math.trunc(limit), most));
}

/**
 * The SQL for a limit that is a parameter. With a bare `LIMIT ?`, SQLite would compile the statement anew for
 * every run.
 */
export const limitSql = 'LIMIT CAST(? AS INTEGER)';
