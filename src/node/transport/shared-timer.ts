/** One timer for many waiting callbacks, most of which are withdrawn before it fires. */
import type { TransportTimers } from './timers.ts';

export class SharedTimer {
  readonly #timers: TransportTimers;
  readonly #delayMs: number;
  readonly #waiting = new Set<() => void>();
  #timer: unknown = null;

  constructor(timers: TransportTimers, delayMs: number) {
    this.#timers = timers;
    this.#delayMs = delayMs;
  }

  /** Calls `callback` once, after the delay or earlier. The callback must not throw. */
  add(callback: () => void): void {
    if (this.#waiting.size === 0) this.#timer = this.#timers.setTimeout(() => this.#fire(), this.#delayMs);
    this.#waiting.add(callback);
  }

  withdraw(callback: () => void): void {
    if (this.#waiting.delete(callback) && this.#waiting.size === 0) this.#timers.clearTimeout(this.#timer);
  }

  #fire(): void {
    const callbacks = [...this.#waiting];
    this.#waiting.clear();
    for (const callback of callbacks) callback();
  }
}
