/**
 * Limits of the store alone: how many rows it keeps, and how long a statement may wait for a lock. Limits
 * shared with the protocol are in its `limits.ts`.
 */
import { capacityBytesMax, payloadBytesLeaderMax, payloadBytesMax } from '../protocol/index.ts';

/** The most payload bytes of the history's newest versions. */
const historyBytesMax = 64 * 1024 * 1024;

// g[impl capacity.bounds]
/**
 * A patch needs its base in the history, so a larger grove keeps more. With the daily versions, it still has
 * to fit a backup.
 */
export function historyBytesMaxOf(capacityBytes = 0): number {
  return Math.min(Math.max(historyBytesMax, 48 * capacityBytes), 3 * historyBytesMax);
}

/** A start verifies the newest versions until it has read so many bytes: the whole history of most groves. */
export const checkedHistoryBytesMax = 4 * 1024 * 1024;

/**
 * A healing holds its database in memory several times, so it saves only the newest versions of a long
 * history.
 */
export const salvagedHistoryBytesMax = 32 * 1024 * 1024;

/** Payloads kept although a new leader's history leaves them out. */
export const setAsideMax = 200;

// g[impl capacity.bounds]
/** Room for 32 set-aside versions of this size, as far as a backup can take them beside the history. */
export function setAsideBytesMaxOf(payloadBytes: number): number {
  return Math.min(32 * Math.max(payloadBytes, payloadBytesMax), historyBytesMax);
}

export const formerMembersMax = 4_096;
export const floorsMax = 1_024;
export const peersMax = 4_096;
export const storedAddressesPerPeerMax = 64;
export const eventsMax = 10_000;
export const auditEntriesMax = 10_000;
/** 10,000 ordinary rows fit. A change of a thousand params names them all, in up to 64 KiB. */
export const eventsBytesMax = 8 * 1024 * 1024;
export const auditBytesMax = 4 * 1024 * 1024;
export const operatorKeyRowsMax = 1_024;
/**
 * Enrolment tokens kept, so that a list can name the machines of each token; expired tokens are deleted
 * first, the oldest before the others.
 */
export const enrolmentTokensMax = 256;
/** What was run for one app: its newest operations. */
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
/** SQLite's own cache, which would fill 16 MB with history and events. The system caches the file too. */
export const cacheKibibytes = 256;

// g[impl capacity.bounds]
/**
 * What a member's database and its log own for a full disk: room for two versions, which may use their
 * headroom, and for apps.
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
 * Pages of the log after which SQLite carries them over into the database, and everything waits for the disk
 * twice.
 */
export const checkpointPages = 4_000;
/** After this many flushed transactions the log is carried over, and written again from its start. */
export const rewindAfterWrites = 16;

/** Attempts at a failing read, without a pause between them. */
export const readAttemptsMax = 3;

/**
 * A starting node asks for the directory lock this often, this long each time, before it gives up without
 * knowing the holder.
 */
export const lockAttemptsMax = 20;
export const lockAttemptTimeoutMs = 50;

/**
 * Clamps a caller's limit to an integer from 0 to `most`. SQLite would read a negative limit as unlimited.
 */
export function boundedLimit(limit: number, most: number): number {
  return Math.max(0, Math.min(Math.trunc(limit), most));
}

/** A limit that is a parameter. With a bare `LIMIT ?`, SQLite compiles the statement anew for every run. */
export const limitSql = 'LIMIT CAST(? AS INTEGER)';
