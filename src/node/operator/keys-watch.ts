/**
 * Notices changes of the keys file. Usually the directory is watched, because editors replace files by
 * renaming. But each write of the database in that directory then wakes the node, so after many writes only
 * the file is watched for a while.
 */
import { type FSWatcher, lstatSync, watch } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { Timers } from './timers.ts';

/** After this many changes of other files the directory is no longer watched. */
export const otherChangesMax = 64;
/** The directory is watched again after this time. */
export const narrowedMs = 60_000;

export interface KeysWatchOptions {
  readonly path: string;
  readonly timers: Timers;
  /** Time without writes before `changed` is called. */
  readonly settleMs: number;
  readonly changed: () => void;
  readonly failed: (error: unknown) => void;
}

// i[impl keys.file]
export class KeysWatch {
  readonly #options: KeysWatchOptions;
  #watcher: FSWatcher | null = null;
  /**
   * What is being watched. With `absence` the file does not exist and nothing is watched, so `hasAppeared`
   * has to look for it.
   */
  #watched: 'directory' | 'file' | 'absence' = 'directory';
  #otherChanges = 0;
  /**
   * The file's inode, size and change time when a change was last reported. Closing a watcher drops its
   * undelivered events, so this is compared after each switch of watchers to find changes that were missed.
   */
  #stamp: string;
  #settling: unknown;
  #widening: unknown;

  constructor(options: KeysWatchOptions) {
    this.#options = options;
    this.#stamp = look(options.path).stamp;
    this.#watchDirectory();
  }

  /** Whether the file was created while no watcher could notice it. The caller then reads the file. */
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
 * Finds out what is at `path`, with a stamp that changes whenever the file does. The kind `other`, such as a
 * symbolic link, means that only watching the directory shows changes.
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
