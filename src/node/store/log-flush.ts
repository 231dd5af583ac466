/**
 * Flushes SQLite's write-ahead log some time after unflushed commits. Such a commit survives a killed process
 * at once, and a power failure after the flush: SQLite recovers the database from the log, and flushes the
 * log before it copies pages.
 */
import { closeSync, fdatasync, openSync } from 'node:fs';
import type { Clock } from '../ports/clock.ts';
import { isError } from '../protocol/index.ts';
import { flushDelayMs } from './limits.ts';

/** Flushes what was written to a file before the call, and tells once. */
export type FlushFile = (descriptor: number, done: (error: Error | null) => void) => void;

export interface LogFlushOptions {
  readonly databasePath: string;
  readonly clock: Pick<Clock, 'setTimeout' | 'clearTimeout'>;
  /** Called with the error of a failed flush. */
  readonly failed: (error: Error) => void;
  /** Default: by the system, on another thread. */
  readonly flushFile?: FlushFile | undefined;
}

export class LogFlush {
  readonly #options: LogFlushOptions;
  readonly #path: string;
  /** SQLite keeps one log file as long as a connection is open, and takes no locks on it. */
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
  /** A flush failed. The system may have dropped pages of the log that it will not report again. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** The whole log was written to the database file and flushed. */
  repaired(): void {
    this.#hasFailed = false;
  }

  // g[impl store.flush-later]
  /** Something was committed and not flushed. */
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
      // The disk is slow: what was committed meanwhile has the next turn.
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

  /** A flush of the log failed, here or in a checkpoint. */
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
