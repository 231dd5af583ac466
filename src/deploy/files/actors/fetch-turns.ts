/** All fetches of a node share one line, so they share one window, and take turns with their requests. */

import type { Clock } from '../../../node/ports/index.ts';
import { FetchWindow, RateCap } from '../rules/file-pace.ts';

/** Bounds the requests for tiny files, which hardly fill the window. */
const outstandingRequestsMax = 128;

/** Wakes a fetch whose turn may have come. */
type Waiter = () => void;

export class FetchTurns {
  /** The hashes of the objects that are being received. A version and its trial often share most blocks. */
  readonly claimed = new Set<string>();
  readonly #window = new FetchWindow();
  readonly #cap: RateCap;
  readonly #clock: Clock;
  /** The waiting fetches, in the order in which they are served. */
  readonly #waiters = new Set<Waiter>();
  #outstandingBytes = 0;
  #outstandingRequests = 0;

  constructor(clock: Clock, bytesPerSecond: number | undefined) {
    this.#clock = clock;
    this.#cap = new RateCap(bytesPerSecond);
  }

  /**
   * Grants a request for up to `wantedBytes`. With 0 bytes the fetch keeps its place, and asks again when it
   * is woken or after `waitMs`.
   */
  take(waiter: Waiter, wantedBytes: number): { readonly bytes: number; readonly waitMs: number } {
    const nowMs = this.#clock.monotonicMs();
    const [first] = this.#waiters.add(waiter);
    if (first !== waiter || this.#outstandingRequests >= outstandingRequestsMax)
      return { bytes: 0, waitMs: 0 };
    const waitMs = this.#cap.waitMs(nowMs);
    const bytes =
      waitMs > 0 ? 0 : Math.min(wantedBytes, this.#window.sliceBytes(this.#outstandingBytes, nowMs));
    if (bytes === 0) return { bytes, waitMs };
    this.#outstandingBytes += bytes;
    this.#outstandingRequests += 1;
    this.#cap.spend(bytes, nowMs);
    this.leave(waiter);
    return { bytes, waitMs };
  }

  received(bytes: number, askedBytes: number, roundTripMs: number): void {
    this.#cap.refund(askedBytes - bytes);
    this.#window.received(bytes, { nowMs: this.#clock.monotonicMs(), roundTripMs });
  }

  /** A request of this waiter was answered or cancelled. */
  release(waiter: Waiter, bytes: number): void {
    this.#outstandingBytes -= bytes;
    this.#outstandingRequests -= 1;
    const [first] = this.#waiters;
    if (first !== waiter) first?.();
  }

  leave(waiter: Waiter): void {
    if (!this.#waiters.delete(waiter)) return;
    const [first] = this.#waiters;
    first?.();
  }
}
