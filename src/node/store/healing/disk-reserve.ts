/**
 * Room that a member holds back, so that it can store and run the app that cleans its disk up. It has two
 * parts.
 *
 * The database and its log own more blocks than they use. The node could not take freed blocks: ext4 gives
 * its last 5 % only to root. The database holds its pages in a table until the disk is full, so ordinary
 * versions do not use them up. The log can be written again and again as long as its pages fit the database
 * file, so that file is not left shorter than the database for long.
 *
 * The file `reserve` is freed for the files of apps, which the helper writes as root. It is given up by
 * halves, because the program that filled the disk may take each freed byte within seconds.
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
/** For the index of SQLite's log, or the files of a small app. */
const smallFilesBytes = 128 * 1_024;
/** Free pages for the small writes between two looks. */
const freePagesBytes = 64 * 1_024;
/** Below this much free space, the disk may fill up before the next periodic check. */
const lowDiskBytes = 1_024 * mebibyte;
/** For SQLite's log and its index, and the files that say which process runs. */
const inodesMin = 4;

// g[impl healing.reserve]
export class DiskReserve {
  /** Of the grove; undefined at the default. */
  capacityBytes: number | undefined;
  readonly #directory: string;
  readonly #path: string;
  /**
   * While the disk has more unused bytes than this, half of the space freed last is still available to root.
   */
  #takenAtBytes = Number.POSITIVE_INFINITY;

  constructor(directory: string) {
    this.#directory = directory;
    this.#path = join(directory, reserveFile);
  }

  /** The disk has no room, or only the room that the reserve has given. */
  isDiskFull(): boolean {
    const { freeBytes, wholeBytes } = this.#disk();
    return freeBytes + Math.min(0, (this.#heldBytes() ?? wholeBytes) - wholeBytes) < roomBytesMin;
  }

  hasRoom(): boolean {
    return this.#disk().freeBytes >= roomBytesMin;
  }

  /**
   * The disk has no inode for another file. One without a fixed number of inodes, such as Btrfs, says 0 of 0.
   */
  lacksInodes(): boolean {
    const { files, ffree } = statfsSync(this.#directory);
    return files > 0 && ffree < inodesMin;
  }

  takesSmallFiles(): boolean {
    return this.#disk().freeBytes >= smallFilesBytes && !this.lacksInodes();
  }

  /**
   * Frees half of the reserve file, or all of a small rest. Returns false if the file is empty, or if only
   * root could use the freed blocks. Throws the errors of the file system.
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
   * Grows the open database and its log, each within a quarter of the free room. Throws the errors of the
   * file system too.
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

  /** The database cannot grow, and needs the rest of its free pages for versions and apps. */
  isScarce(database: DatabaseSpace): boolean {
    return (
      !this.takesSmallFiles() &&
      (database.hasOutgrownFile() || database.freeBytes() < reservedBytesOf(this.capacityBytes).pages / 2)
    );
  }

  /**
   * Grows the file on another thread, as far as the same room stays free beside it. Rejects with the errors
   * of the file system.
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

  /** Null when the node has made no reserve. */
  #heldBytes(): number | null {
    const stats = lstatSync(this.#path, { throwIfNoEntry: false });
    return stats?.isFile() ? stats.size : null;
  }

  /**
   * `unusedBytes` includes root's part. `wholeBytes`: the size of the whole file, which takes at most a third
   * of a small disk.
   */
  #disk(): { readonly freeBytes: number; readonly unusedBytes: number; readonly wholeBytes: number } {
    const { bavail, bfree, blocks, frsize: blockBytes } = statfsSync(this.#directory);
    // A file system without a size, such as ramfs, says 0 of 0.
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

/** Repeats a step that has found no room, with the log written from its start. */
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
  // The device is larger than `blocks`, which leaves out the journal and the inodes.
  return Math.min(4_096, Math.ceil(blocks * 0.025));
}

function isFull(error: unknown): boolean {
  return error instanceof StoreError && error.code === 'disk_full';
}

function inMebibytes(bytes: number): number {
  return Math.floor(bytes / mebibyte) * mebibyte;
}
