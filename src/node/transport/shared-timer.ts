/**
 * A single timer that many callbacks share. This is cheaper than a timer for each, because most callbacks are
 * withdrawn before it fires.
 */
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

  /**
   * Calls `callback` once, when the shared timer fires. That is sooner than the full delay if the timer is
   * already running. The callback must not throw.
   */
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
