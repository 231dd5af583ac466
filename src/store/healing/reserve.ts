/**
 * The file `reserve`: room that a member holds back, so that it can store the version with the app that cleans its disk up.
 * It is given up by halves, because the program that filled the disk may take each freed byte within seconds.
 */
import { randomBytes } from 'node:crypto';
import { constants, lstatSync, rmSync, statfsSync, truncateSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { damagedDirectory } from './damaged-files.ts';

export const reserveFile = 'reserve';

const reserveBytes = 8 * 1_048_576;
/** Room for the largest payload in the log, and for the files of a small app. */
const roomBytesMin = 1_048_576;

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
    const held = this.#heldBytes() ?? reserveBytes;
    return !this.hasRoom() || this.#freeBytes() + held < reserveBytes + roomBytesMin;
  }

  hasRoom(): boolean {
    return this.#freeBytes() >= roomBytesMin;
  }

  /** Returns false when nothing is left to give. Throws the errors of the file system. */
  giveUp(): boolean {
    rmSync(join(this.#directory, damagedDirectory), { recursive: true, force: true });
    const held = this.#heldBytes() ?? 0;
    if (held > 0) truncateSync(this.#path, held > roomBytesMin ? Math.floor(held / 2) : 0);
    return held > 0;
  }

  /** Makes the reserve whole on another thread, if as much room is left afterwards. Rejects with the errors of the file system. */
  async fill(): Promise<void> {
    const held = this.#heldBytes() ?? 0;
    if (held >= reserveBytes || this.#freeBytes() + held < 2 * reserveBytes) return;
    // Random bytes, because a file system that compresses would keep no room for zeros.
    const piece = randomBytes(roomBytesMin);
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

  #freeBytes(): number {
    const { bavail, bfree, bsize, blocks } = statfsSync(this.#directory);
    // A file system without a size, such as ramfs, says 0 of 0.
    if (blocks === 0) return Number.POSITIVE_INFINITY;
    return (process.geteuid?.() === 0 ? bfree : bavail) * bsize;
  }
}
