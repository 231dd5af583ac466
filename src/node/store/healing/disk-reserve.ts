/**
 * Disk space that a member holds back, so that it can still store and run the app that cleans up a full disk.
 * The reserve has two parts.
 *
 * First, the database and its log own more blocks than they use. Blocks that were merely freed would not help
 * the node, because ext4 gives its last 5 % only to root. The database holds its spare pages in a table until
 * the disk is full, so that ordinary versions do not use them up. The log can be written again and again as
 * long as its pages fit into the database file, so that file is never left shorter than the database for
 * long.
 *
 * Second, the file `reserve` is freed for the files of apps, which the helper writes as root. Half of it is
 * freed at a time, because the program that filled the disk may take each freed byte within seconds.
 */
import { randomBytes } from 'node:crypto';
import { constants, lstatSync, statfsSync, truncateSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import type { PayloadCommit } from '../../ports/store.ts';
import { reservedBytesOf } from '../limits.ts';
import { StoreError, wrapErrors } from '../store-error.ts';
import type { DatabaseSpace } from './database-space.ts';
import { logBytes, preallocateLog } from './log-file.ts';

const reserveFile = 'reserve';

const mebibyte = 1_048_576;
const reserveBytesMax = 8 * mebibyte;
/** Below this much free space, the disk counts as full. */
const roomBytesMin = mebibyte;
/** Enough room for the index of SQLite's log, or for the files of a small app. */
const smallFilesBytes = 128 * 1_024;
/** The size of the free pages that are kept for small writes between two checks of the disk. */
const freePagesBytes = 64 * 1_024;
/** Below this much free space, the disk may fill up before the next periodic check. */
const lowDiskBytes = 1_024 * mebibyte;
/** The node needs this many free inodes, for SQLite's log and its index and for the files of the lock. */
const inodesMin = 4;

// g[impl healing.reserve]
export class DiskReserve {
  /** The grove's capacity in bytes, or undefined if it has the default capacity. */
  capacityBytes: number | undefined;
  readonly #directory: string;
  readonly #path: string;
  /**
   * While the disk has more unused bytes than this, root can still use at least half of the space that the
   * reserve freed last.
   */
  #takenAtBytes = Number.POSITIVE_INFINITY;

  constructor(directory: string) {
    this.#directory = directory;
    this.#path = join(directory, reserveFile);
  }

  /** Whether the disk has no room, apart from the room that the reserve file has freed. */
  isDiskFull(): boolean {
    const { freeBytes, wholeBytes } = this.#disk();
    return freeBytes + Math.min(0, (this.#heldBytes() ?? wholeBytes) - wholeBytes) < roomBytesMin;
  }

  hasRoom(): boolean {
    return this.#disk().freeBytes >= roomBytesMin;
  }

  /**
   * Whether the disk has run out of inodes. A file system without a fixed number of inodes, such as Btrfs,
   * reports 0 of 0.
   */
  lacksInodes(): boolean {
    const { files, ffree } = statfsSync(this.#directory);
    return files > 0 && ffree < inodesMin;
  }

  takesSmallFiles(): boolean {
    return this.#disk().freeBytes >= smallFilesBytes && !this.lacksInodes();
  }

  /**
   * Frees half of the reserve file, or all of it if it is small. Returns false if the file is empty, or if
   * only root could use the freed blocks. Throws the errors of the file system.
   */
  giveUp(): boolean {
    const held = this.#heldBytes() ?? 0;
    const { freeBytes, unusedBytes } = this.#disk();
    if (held === 0 || (freeBytes === 0 && unusedBytes > this.#takenAtBytes)) return false;
    const kept = held > smallFilesBytes ? Math.floor(held / 2) : 0;
    truncateSync(this.#path, kept);
    this.#takenAtBytes = unusedBytes + (held - kept) / 2;
    return true;
  }

  /** Retries `step` while the disk is full, freeing more of the reserve file each time. */
  withRoom<Result>(step: () => Result): Result {
    for (;;) {
      try {
        return step();
      } catch (error) {
        if (!isFull(error) || !wrapErrors(this.#path, () => this.giveUp())) throw error;
      }
    }
  }

  // g[impl healing.preallocated]
  /**
   * Grows the open database and its log, each by at most a quarter of the free room. Throws the errors of the
   * file system as well as those of the store.
   */
  preallocate(database: DatabaseSpace, trigger: 'look' | 'write'): void {
    const { freeBytes } = this.#disk();
    const wanted = reservedBytesOf(this.capacityBytes);
    const affordable = (bytes: number, owned: number) =>
      Math.min(bytes, inMebibytes((freeBytes + owned) / 4));
    if (!this.lacksInodes())
      preallocateLog(this.#directory, affordable(wanted.log, logBytes(this.#directory) ?? 0));
    if (freeBytes < roomBytesMin) return;
    const held = database.heldBytes();
    const heldBytes = Math.max(0, affordable(wanted.pages, held) - held);
    if (heldBytes === 0 && trigger === 'write' && freeBytes >= lowDiskBytes) return;
    if (heldBytes > 0 || database.freeBytes() < freePagesBytes / 2)
      database.grow({ heldBytes, freeBytes: freePagesBytes });
    if (database.hasOutgrownFile()) database.checkpoint();
  }

  /**
   * Frees database pages for a version, which is stored twice, if the disk lacks the space. When the reserved
   * pages are used up, old versions are deleted: otherwise they would block the version that brings the
   * cleanup app.
   */
  makeRoomFor(database: DatabaseSpace, { canonical, receivedAt }: PayloadCommit): void {
    const bytes = 2 * canonical.length + smallFilesBytes;
    if (this.#disk().freeBytes >= bytes) return;
    withRewoundLog(database, () => {
      database.release();
      database.shortenHistory(bytes, receivedAt);
    });
  }

  /** Whether the database cannot grow, and needs its remaining free pages for versions and apps. */
  isScarce(database: DatabaseSpace): boolean {
    return (
      !this.takesSmallFiles() &&
      (database.hasOutgrownFile() || database.freeBytes() < reservedBytesOf(this.capacityBytes).pages / 2)
    );
  }

  /**
   * Grows the reserve file on another thread, but only so far that as much room stays free as the file takes.
   * Rejects with the errors of the file system.
   */
  async fill(): Promise<void> {
    const held = this.#heldBytes() ?? 0;
    const { freeBytes, wholeBytes } = this.#disk();
    const reserveBytes = Math.min(wholeBytes, inMebibytes((freeBytes + held) / 2));
    if (held >= reserveBytes) return;
    this.#takenAtBytes = Number.POSITIVE_INFINITY;
    // Random bytes, because a file system that compresses would keep no room for zeros.
    const piece = randomBytes(mebibyte);
    const { O_WRONLY, O_CREAT, O_APPEND, O_NOFOLLOW } = constants;
    const file = await open(this.#path, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW, 0o600);
    try {
      for (let size = held; size < reserveBytes; size += piece.length)
        await file.appendFile(piece.subarray(0, reserveBytes - size));
    } finally {
      await file.close();
    }
  }

  /** The size of the reserve file, or null if there is none. */
  #heldBytes(): number | null {
    const stats = lstatSync(this.#path, { throwIfNoEntry: false });
    return stats?.isFile() ? stats.size : null;
  }

  /**
   * Measures the disk. `unusedBytes` includes the part that only root may use. `wholeBytes` is the full size
   * of the reserve file, which takes at most a third of a small disk.
   */
  #disk(): { readonly freeBytes: number; readonly unusedBytes: number; readonly wholeBytes: number } {
    const { bavail, bfree, blocks, frsize: blockBytes } = statfsSync(this.#directory);
    // A file system without a size, such as ramfs, reports 0 of 0 blocks.
    if (blocks === 0)
      return { freeBytes: Number.POSITIVE_INFINITY, unusedBytes: 0, wholeBytes: reserveBytesMax };
    return {
      freeBytes:
        Math.max(bavail, process.geteuid?.() === 0 ? bfree - withheldBlocks(blocks) : 0) * blockBytes,
      unusedBytes: bfree * blockBytes,
      wholeBytes: Math.min(reserveBytesMax, inMebibytes((blocks * blockBytes) / 3)),
    };
  }
}

/**
 * Runs a step. If it fails on a full disk, rewinds the write-ahead log to its start and runs the step once
 * more.
 */
export function withRewoundLog<Result>(database: DatabaseSpace, step: () => Result): Result {
  try {
    return step();
  } catch (error) {
    if (!isFull(error)) throw error;
    database.checkpoint();
    return step();
  }
}

/**
 * The blocks that ext4 reports as free but withholds even from root: 2 % of the device, and at most 4,096.
 */
function withheldBlocks(blocks: number): number {
  // Take 2.5 %, because the device is larger than `blocks`, which leaves out the journal and the inodes.
  return Math.min(4_096, Math.ceil(blocks * 0.025));
}

function isFull(error: unknown): boolean {
  return error instanceof StoreError && error.code === 'disk_full';
}

function inMebibytes(bytes: number): number {
  return Math.floor(bytes / mebibyte) * mebibyte;
}
