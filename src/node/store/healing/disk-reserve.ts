/**
 * Disk space that a member holds back, so that it can still store and run the app that cleans up a full disk.
 * The reserve has two parts.
 *
 * First, the database and its write-ahead log are kept larger than their content. The node needs this space
 * inside its own files: blocks that it freed on a full disk would be of no use to it, because ext4 gives its
 * last 5 % only to root. A table occupies the database's spare pages until the disk is full, so that ordinary
 * versions do not use them up. The log can be reused only after its pages were copied into the database file.
 * So whenever the log has pages that make that file grow, they are copied soon.
 *
 * Second, there is a file named `reserve`. On a full disk it is shrunk to make room for the files of apps,
 * which the helper writes as root. Only half of it is freed at a time, because the program that filled the
 * disk may take each freed byte within seconds.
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
/**
 * How many bytes of free pages the database keeps, for the small writes that happen between two checks of the
 * disk.
 */
const freePagesBytes = 64 * 1_024;
/** Below this much free space, the disk may fill up before the next periodic check. */
const lowDiskBytes = 1_024 * mebibyte;
/** The node needs this many free inodes, for SQLite's log and its index and for the files of the lock. */
const inodesMin = 4;

// g[impl healing.reserve]
export class DiskReserve {
  /** The grove's size limit for a payload, in bytes, or undefined if the grove has the default limit. */
  capacityBytes: number | undefined;
  readonly #directory: string;
  readonly #path: string;
  /**
   * On a full disk, the space that is freed by shrinking the reserve file may be usable only by root. The
   * file is then not shrunk again until root has used half of that space, which is when the disk's unused
   * bytes fall to this number. For example, if shrinking raises the unused space from 100 to 120 MB, this is
   * 110 MB.
   */
  #takenAtBytes = Number.POSITIVE_INFINITY;

  constructor(directory: string) {
    this.#directory = directory;
    this.#path = join(directory, reserveFile);
  }

  /** Whether the disk is full. Space that was freed by shrinking the reserve file does not count as free. */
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
   * Makes room on a full disk by freeing half of the reserve file, or all of it if it is small. Throws the
   * errors of the file system. Returns false and frees nothing in two cases:
   * - The file is already empty.
   * - Only root can still write to the disk, and more than half of the space that was freed last time is
   *   still unused.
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
   * Grows the open database and its write-ahead log in advance, so that they have room when the disk is full.
   * Each takes at most a quarter of the free space. Throws the errors of the file system as well as those of
   * the store.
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
   * Makes sure that a new version can be stored on a full disk, because that version may bring the app that
   * cleans up the disk. If the disk lacks the space, this frees pages inside the database: first the reserved
   * pages, and then those of old versions.
   *
   * A version needs twice its size, because it is stored once as the payload in force and once in the
   * history.
   */
  makeRoomFor(database: DatabaseSpace, { canonical, receivedAt }: PayloadCommit): void {
    const bytes = 2 * canonical.length + smallFilesBytes;
    if (this.#disk().freeBytes >= bytes) return;
    withRewoundLog(database, () => {
      database.release();
      database.shortenHistory(bytes, receivedAt);
    });
  }

  /**
   * Whether space is so short that the database cannot grow, and its remaining free pages must be saved for
   * versions and apps.
   */
  isScarce(database: DatabaseSpace): boolean {
    return (
      !this.takesSmallFiles() &&
      (database.hasOutgrownFile() || database.freeBytes() < reservedBytesOf(this.capacityBytes).pages / 2)
    );
  }

  /**
   * Grows the reserve file, on another thread. The file never becomes larger than the space that stays free
   * on the disk. Rejects with the errors of the file system.
   */
  async fill(): Promise<void> {
    const held = this.#heldBytes() ?? 0;
    const { freeBytes, wholeBytes } = this.#disk();
    const reserveBytes = Math.min(wholeBytes, inMebibytes((freeBytes + held) / 2));
    if (held >= reserveBytes) return;
    this.#takenAtBytes = Number.POSITIVE_INFINITY;
    // Write random bytes, because zeros would take up no space on a file system that compresses.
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
   * Measures the disk. `unusedBytes` includes the part that only root may use. `wholeBytes` is the size that
   * the reserve file should have, which is at most a third of a small disk.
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
  // ext4 withholds 2 % of the whole device. But `blocks` is smaller than the device, because it does not
  // include the journal and the inodes. Taking 2.5 % of `blocks` makes up for that.
  return Math.min(4_096, Math.ceil(blocks * 0.025));
}

function isFull(error: unknown): boolean {
  return error instanceof StoreError && error.code === 'disk_full';
}

function inMebibytes(bytes: number): number {
  return Math.floor(bytes / mebibyte) * mebibyte;
}
