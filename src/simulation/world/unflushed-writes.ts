/**
 * Simulates what a power cut takes from a disk: every write since the last flush. It copies the database
 * before the first unflushed write, so only nodes that lose power in the plan use it.
 */
import type { Timers } from '../../node/operator/timers.ts';
import { flushDelayMs } from '../../node/store/index.ts';

/** A system writes by itself what nobody flushed, after this time. */
export const writeBackMs = 30_000;

export class UnflushedWrites {
  readonly #timers: Timers;
  /** The database as of the last flush; null when no write came after it. */
  #image: Uint8Array | null = null;
  /** The process flushes, or the system writes back. */
  #flush: unknown = null;
  #writeBack: unknown = null;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Called before an unflushed write. After a payload the process flushes soon. */
  writing(image: () => Uint8Array, isPayload: boolean): void {
    this.#image ??= image();
    this.#writeBack ??= this.#timers.setTimeout(() => this.flushed(), writeBackMs);
    if (isPayload) this.#flushSoon();
  }

  /** A new process flushes what a killed one left. */
  processStarted(): void {
    if (this.#image !== null) this.#flushSoon();
  }

  /** A flush: every write is on the disk now. */
  flushed(): void {
    this.#image = null;
    this.processDied();
    if (this.#writeBack !== null) this.#timers.clearTimeout(this.#writeBack);
    this.#writeBack = null;
  }

  /** Nobody is there to flush. */
  processDied(): void {
    if (this.#flush !== null) this.#timers.clearTimeout(this.#flush);
    this.#flush = null;
  }

  /** The database as the disk has it after a power cut; null when nothing is lost. */
  takeLoss(): Uint8Array | null {
    const image = this.#image;
    this.flushed();
    return image;
  }

  #flushSoon(): void {
    this.#flush ??= this.#timers.setTimeout(() => this.flushed(), flushDelayMs);
  }
}
