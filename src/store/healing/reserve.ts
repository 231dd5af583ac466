/**
 * The file `reserve`: room that a member holds back, so that it can store the version with the app that cleans its disk up.
 * It is given up by halves, because the program that filled the disk may take each freed byte within seconds.
 */
import { randomBytes } from 'node:crypto';
import { constants, lstatSync, rmSync, statfsSync, truncateSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { damagedDirectory } from './damaged-files.ts';

const reserveFile = 'reserve';

const mebibyte = 1_048_576;
const reserveBytesMax = 8 * mebibyte;
/** Room for the largest payload in the log, and for the files of a small app. */
const roomBytesMin = mebibyte;
/** For SQLite's log and its index, and the files that say which process runs. */
const inodesMin = 4;

// g[impl healing.reserve]
export class Reserve {
  readonly #directory: string;
  readonly #path: string;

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

  /** The disk has no inode for another file. One without a fixed number of inodes, such as Btrfs, says 0 of 0. */
  lacksInodes(): boolean {
    const { files, ffree } = statfsSync(this.#directory);
    return files > 0 && ffree < inodesMin;
  }

  /** Returns false when nothing is left to give. Throws the errors of the file system. */
  giveUp(): boolean {
    rmSync(join(this.#directory, damagedDirectory), { recursive: true, force: true });
    const held = this.#heldBytes() ?? 0;
    if (held > 0) truncateSync(this.#path, held > roomBytesMin ? Math.floor(held / 2) : 0);
    return held > 0;
  }

  /** Grows the reserve on another thread, as far as the same room stays free beside it. Rejects with the errors of the file system. */
  async fill(): Promise<void> {
    const held = this.#heldBytes() ?? 0;
    const { freeBytes, wholeBytes } = this.#disk();
    const reserveBytes = Math.min(wholeBytes, inMebibytes((freeBytes + held) / 2));
    if (held >= reserveBytes) return;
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

  /** `wholeBytes`: the size of a whole reserve, which takes at most a third of a small disk. */
  #disk(): { readonly freeBytes: number; readonly wholeBytes: number } {
    const { bavail, bfree, bsize, blocks } = statfsSync(this.#directory);
    // A file system without a size, such as ramfs, says 0 of 0.
    if (blocks === 0) return { freeBytes: Number.POSITIVE_INFINITY, wholeBytes: reserveBytesMax };
    return {
      freeBytes: (process.geteuid?.() === 0 ? bfree : bavail) * bsize,
      wholeBytes: Math.min(reserveBytesMax, inMebibytes((blocks * bsize) / 3)),
    };
  }
}

function inMebibytes(bytes: number): number {
  return Math.floor(bytes / mebibyte) * mebibyte;
}
