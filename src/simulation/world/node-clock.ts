/**
 * The clock of a simulated node: virtual timers, a wall clock that may be wrong, and busy times. While the
 * node is busy, for example with a slow disk, its timers and incoming lines wait.
 */
import type { Clock } from '../../node/ports/index.ts';
import type { Due } from './due-heap.ts';
import type { VirtualTime } from './virtual-time.ts';

/** The correct wall-clock time at which every simulated world begins. */
export const worldBeganAt = Date.UTC(2026, 4, 7, 12, 0, 0);

export class NodeClock implements Clock {
  /** How far the wall clock is ahead of the right time. */
  skewMs = 0;
  readonly #time: VirtualTime;
  readonly #node: number;
  #busyUntil = 0;
  #pending = 0;
  #isStopped = false;

  constructor(time: VirtualTime, node: number) {
    this.#time = time;
    this.#node = node;
  }

  /** Timers that are set. */
  get pending(): number {
    return this.#pending;
  }

  now(): number {
    return worldBeganAt + this.skewMs + this.#time.now;
  }

  monotonicMs(): number {
    return this.#time.now;
  }

  setTimeout(callback: (...args: unknown[]) => void, delayMs: number): unknown {
    if (this.#isStopped) return null;
    this.#pending += 1;
    return this.#time.schedule(delayMs, this.#node, () => {
      this.#pending -= 1;
      this.whenFree(callback);
    });
  }

  clearTimeout(handle: unknown): void {
    const due = handle as Due | null | undefined;
    if (due === null || due === undefined || due.run === null) return;
    this.#pending -= 1;
    this.#time.cancel(due);
  }

  /**
   * Runs an action on this node after a delay. The action cannot be cancelled and is no timer of the node.
   */
  later(delayMs: number, action: () => void): void {
    this.#time.schedule(delayMs, this.#node, () => this.whenFree(action));
  }

  /** Makes the node busy for this long: timers and arriving lines wait. */
  occupy(durationMs: number): void {
    this.#busyUntil = Math.max(this.#busyUntil, this.#time.now) + durationMs;
  }

  /** The node is gone: no callback of a timer runs any more. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Runs the action now, or when the node stops being busy. A stopped node never runs it. */
  whenFree(action: () => void): void {
    if (this.#isStopped) return;
    if (this.#busyUntil <= this.#time.now) action();
    else this.#time.scheduleAt(this.#busyUntil, this.#node, () => this.whenFree(action));
  }
}
