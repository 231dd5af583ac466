/**
 * Watches `authorized_keys` for changes.
 *
 * Normally it watches the whole directory, because editors replace a file by renaming another file over it.
 * But the database is in the same directory, so every database write wakes the node. After many such writes,
 * the watcher therefore switches to the keys file alone for a while.
 */
import { type FSWatcher, lstatSync, watch } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { Timers } from './timers.ts';

/** After this many changes to other files in the directory, only the keys file itself is watched. */
export const otherChangesMax = 64;
/** How long only the keys file is watched, before the whole directory is watched again. */
export const narrowedMs = 60_000;

export interface KeysWatchOptions {
  readonly path: string;
  readonly timers: Timers;
  /** Debounce time: `changed` is called once the file has not been written for this long. */
  readonly settleMs: number;
  readonly changed: () => void;
  readonly failed: (error: unknown) => void;
}

// i[impl keys.file]
export class KeysWatch {
  readonly #options: KeysWatchOptions;
  #watcher: FSWatcher | null = null;
  /**
   * What is being watched. `absence` means that the file does not exist and no watcher runs, so `hasAppeared`
   * has to check whether the file has been created.
   */
  #watched: 'directory' | 'file' | 'absence' = 'directory';
  #otherChanges = 0;
  /**
   * The file's inode, size and change time when a change was last reported. Closing a watcher drops its
   * undelivered events. So after each switch of watchers, this stamp is compared with the file's current one
   * to find missed changes.
   */
  #stamp: string;
  #settling: unknown;
  #widening: unknown;

  constructor(options: KeysWatchOptions) {
    this.#options = options;
    this.#stamp = look(options.path).stamp;
    this.#watchDirectory();
  }

  /** Whether the file has been created while no watcher was running. If so, the caller must read the file. */
  hasAppeared(): boolean {
    if (this.#watched !== 'absence') return false;
    const { kind, stamp } = look(this.#options.path);
    if (kind === 'absence') return false;
    this.#stamp = stamp;
    this.#watchDirectory();
    return true;
  }

  close(): void {
    this.#options.timers.clearTimeout(this.#settling);
    this.#unwatch();
  }

  #watchDirectory(): void {
    const { path, failed } = this.#options;
    const fileName = basename(path);
    this.#unwatch();
    try {
      this.#watcher = watch(dirname(path), { persistent: false }, (_event, name) => {
        if (name === null || name === fileName) this.#settle();
        else this.#noteOtherChange();
      }).on('error', failed);
    } catch (error) {
      failed(error);
    }
    if (look(path).stamp !== this.#stamp) this.#settle();
  }

  #noteOtherChange(): void {
    this.#otherChanges = (this.#otherChanges + 1) % otherChangesMax;
    if (this.#otherChanges !== 0) return;
    const { path, timers } = this.#options;
    const { kind } = look(path);
    if (kind === 'other') return;
    this.#unwatch();
    this.#watched = kind;
    this.#widening = timers.setTimeout(() => this.#watchDirectory(), narrowedMs);
    if (kind === 'file') this.#watchFile();
    if (look(path).stamp !== this.#stamp) this.#watchDirectory();
  }

  /**
   * Watches only the file. After any event or error the directory is watched again, because the file may have
   * been replaced.
   */
  #watchFile(): void {
    const widen = () => {
      this.#watchDirectory();
      this.#settle();
    };
    try {
      this.#watcher = watch(this.#options.path, { persistent: false }, widen).on('error', widen);
    } catch {
      // The file is gone or unreadable, so watch the directory again. Any error is reported when the file is
      // next read.
      this.#watchDirectory();
    }
  }

  #unwatch(): void {
    this.#options.timers.clearTimeout(this.#widening);
    this.#watcher?.close();
    this.#watcher = null;
    this.#watched = 'directory';
  }

  #settle(): void {
    const { path, timers, settleMs, changed } = this.#options;
    timers.clearTimeout(this.#settling);
    this.#settling = timers.setTimeout(() => {
      this.#stamp = look(path).stamp;
      changed();
    }, settleMs);
  }
}

/**
 * Finds out what is at `path`, and returns a stamp that changes whenever the file does. The kind `other` is
 * anything but a regular file, such as a symbolic link. Its changes can be noticed only by watching the
 * directory.
 */
function look(path: string): { readonly kind: 'file' | 'absence' | 'other'; readonly stamp: string } {
  try {
    const found = lstatSync(path, { throwIfNoEntry: false });
    if (found === undefined) return { kind: 'absence', stamp: '' };
    return { kind: found.isFile() ? 'file' : 'other', stamp: `${found.ino} ${found.size} ${found.ctimeMs}` };
  } catch (error) {
    return { kind: 'other', stamp: String(error) };
  }
}
