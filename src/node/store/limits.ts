/**
 * Limits of the store alone: how many rows it keeps, and how long a statement may wait for a lock. Limits
 * shared with the protocol are in its `limits.ts`.
 */
import { capacityBytesMax, payloadBytesLeaderMax, payloadBytesMax } from '../protocol/index.ts';

/** How many bytes of payloads the history keeps of its newest versions, at the default capacity. */
const historyBytesMax = 64 * 1024 * 1024;

// g[impl capacity.bounds]
/**
 * The history's limit in bytes for a grove of this capacity. A larger grove keeps more, because a patch needs
 * its base in the history. The history still has to fit into a backup, together with the daily versions.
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
 * How many bytes of the newest versions a healing saves. A long history is cut, because a healing holds its
 * database in memory several times.
 */
export const salvagedHistoryBytesMax = 32 * 1024 * 1024;

/** How many payloads are kept although a new leader's history leaves them out. */
export const setAsideMax = 200;

// g[impl capacity.bounds]
/**
 * The limit in bytes of the set-aside versions. It has room for 32 versions of this size, as long as they fit
 * into a backup beside the history.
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
 * The limit in bytes of the event log. It fits 10,000 ordinary rows, but the event for a change of a thousand
 * params names them all, in up to 64 KiB.
 */
export const eventsBytesMax = 8 * 1024 * 1024;
export const auditBytesMax = 4 * 1024 * 1024;
export const operatorKeyRowsMax = 1_024;
/**
 * Enrolment tokens kept, so that a list can name the machines of each token; expired tokens are deleted
 * first, the oldest before the others.
 */
export const enrolmentTokensMax = 256;
/** How many of its newest operations are kept for each app. */
export const operationsPerAppMax = 64;

/**
 * How long a statement waits for another process's lock (a backup, an open shell) before it fails as busy.
 * The whole node waits with it.
 */
export const busyTimeoutMs = 1_000;
/** A member's payload is flushed within a second of its commit. The daemon's timers may fire 50 ms late. */
export const flushDelayMs = 950;
/** Page size of in-memory databases. Files use SQLite's default. */
export const memoryPageBytes = 1_024;
/**
 * The size of SQLite's own cache. By default it would fill 16 MB with history and events, although the system
 * caches the file too.
 */
export const cacheKibibytes = 256;

// g[impl capacity.bounds]
/**
 * How many bytes a member's database and its log reserve against a full disk. That is room for apps, and for
 * two versions that may use their headroom.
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
 * When the log has this many pages, SQLite copies them into the database file. The node then waits for the
 * disk twice.
 */
export const checkpointPages = 4_000;
/**
 * After this many flushed transactions the log is copied into the database file, and is written again from
 * its start.
 */
export const rewindAfterWrites = 16;

/** How often a failing read is tried. There is no pause between the attempts. */
export const readAttemptsMax = 3;

/**
 * How often a starting node tries to take the directory's lock, and how long it waits each time. After that
 * it gives up without knowing the holder.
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
