/**
 * Flushes SQLite's write-ahead log some time after commits that did not wait for the disk. Such a commit
 * survives a killed process at once, but a power failure only after the flush. Flushing the log is enough,
 * because SQLite recovers the database from it, and itself flushes the log before it copies pages into the
 * database file.
 */
import { closeSync, fdatasync, openSync } from 'node:fs';
import type { Clock } from '../ports/clock.ts';
import { isError } from '../protocol/index.ts';
import { flushDelayMs } from './limits.ts';

/** Flushes everything that was written to a file before the call, and then calls `done` once. */
export type FlushFile = (descriptor: number, done: (error: Error | null) => void) => void;

export interface LogFlushOptions {
  readonly databasePath: string;
  readonly clock: Pick<Clock, 'setTimeout' | 'clearTimeout'>;
  /** Called with the error of a failed flush. */
  readonly failed: (error: Error) => void;
  /** Flushes the file. The default is the system's `fdatasync`, on another thread. */
  readonly flushFile?: FlushFile | undefined;
}

export class LogFlush {
  readonly #options: LogFlushOptions;
  readonly #path: string;
  /**
   * The open log file. It can stay open, because SQLite keeps the same file as long as a connection is open,
   * and takes no locks on it.
   */
  #descriptor: number | null = null;
  #timer: unknown = null;
  #isFlushing = false;
  #isClosed = false;
  #hasFailed = false;

  constructor(options: LogFlushOptions) {
    this.#options = options;
    this.#path = `${options.databasePath}-wal`;
  }

  // g[impl store.flush-failed]
  /**
   * Whether a flush has failed. The operating system may then have dropped unwritten pages of the log, and a
   * later flush will not report that error again.
   */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** Clears the failure, after the whole log was written to the database file and flushed. */
  repaired(): void {
    this.#hasFailed = false;
  }

  // g[impl store.flush-later]
  /** Schedules a flush, after a commit that did not wait for the disk. */
  soon(): void {
    this.#timer ??= this.#options.clock.setTimeout(() => this.#flush(), flushDelayMs);
  }

  close(): void {
    this.#isClosed = true;
    this.#options.clock.clearTimeout(this.#timer);
    this.#release();
  }

  #flush(): void {
    this.#timer = null;
    if (this.#isFlushing) {
      // The previous flush is still running on a slow disk, so schedule another flush for the newer commits.
      this.soon();
      return;
    }
    try {
      this.#descriptor ??= openSync(this.#path, 'r+');
    } catch (error) {
      this.fail(isError(error) ? error : new Error(String(error)));
      return;
    }
    this.#isFlushing = true;
    (this.#options.flushFile ?? fdatasync)(this.#descriptor, (error) => {
      this.#isFlushing = false;
      if (this.#isClosed) this.#release();
      else if (error !== null) this.fail(error);
    });
  }

  /** Records that a flush of the log has failed, here or in a checkpoint. */
  fail(error: Error): void {
    this.#hasFailed = true;
    this.#options.failed(error);
  }

  #release(): void {
    if (this.#isFlushing || this.#descriptor === null) return;
    closeSync(this.#descriptor);
    this.#descriptor = null;
  }
}
