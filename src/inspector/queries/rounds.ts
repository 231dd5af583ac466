/**
 * Reads the queries of all open pages in rounds, each query once however many pages show it. A verdict on a
 * member changes with time and with reports that cause no event, so rounds go on while nothing happens. The
 * pause between them grows with their cost.
 */
import type { Clock } from '../../node/ports/index.ts';
import { beatMs, routineEventTypes } from '../contract.ts';
import {
  busyMs,
  busyPauseFactor,
  busyRoundMsMin,
  closedLinkPauseFactor,
  idlePauseFactor,
  idleRoundMsMin,
  roundMsMax,
} from '../limits.ts';
import { createReader, type QueriedNode, type ReadQuery } from './read-query.ts';

/** A page with at least one query. */
export interface RoundTaker {
  /** Reads the page's queries and sends what changed. `elapsedMs`: the time since the round began. */
  take(read: ReadQuery, elapsedMs: () => number): Promise<void>;
  /** Tells the page that the node is there, between two rounds. */
  beat(): void;
  fail(): void;
}

export interface RoundsOptions {
  readonly node: QueriedNode;
  readonly clock: Clock;
  /**
   * Processor time of the whole process so far. Unlike the clock, it leaves out the time that other programs
   * take.
   */
  readonly processorMs: () => number;
  readonly failed: (error: unknown) => void;
}

/** A page asks for several things when a view opens: they are read in one round. */
const gatherMs = 10;

export class Rounds {
  readonly #options: RoundsOptions;
  readonly #beginRound: () => ReadQuery;
  readonly #takers = new Set<RoundTaker>();
  #events: { close(): void } | null = null;
  #timer: unknown = null;
  /** Times by the monotonic clock. */
  #dueMs = Number.POSITIVE_INFINITY;
  #endedMs = 0;
  #busyUntilMs = 0;
  #closedLinkUntilMs = 0;
  #costMs = 0;
  #isRunning = false;

  constructor(options: RoundsOptions) {
    this.#options = options;
    this.#beginRound = createReader(options.node);
  }

  /** The page is served in a round that begins at once, and in all later ones. */
  serve(taker: RoundTaker): void {
    this.#takers.add(taker);
    this.#events ??= this.#options.node.served.system.events.subscribe(null, (delivery) => {
      if (delivery.kind === 'event') this.#happened(delivery.event.type);
      return true;
    });
    this.#plan(this.#options.clock.monotonicMs() + gatherMs);
  }

  /** Without a page there is no timer and no subscription. */
  leave(taker: RoundTaker): void {
    this.#takers.delete(taker);
    if (this.#takers.size > 0) return;
    this.#events?.close();
    this.#events = null;
    this.#options.clock.clearTimeout(this.#timer);
    this.#dueMs = Number.POSITIVE_INFINITY;
  }

  #happened(eventType: string): void {
    const untilMs = this.#options.clock.monotonicMs() + busyMs;
    if (eventType === 'grove.peer-disconnected') this.#closedLinkUntilMs = untilMs;
    else if (routineEventTypes.has(eventType)) return;
    else this.#busyUntilMs = untilMs;
    const atMs = this.#endedMs + this.#pauseMs();
    // Planning anew for every event would put off the beat.
    if (!this.#isRunning && atMs < this.#dueMs) this.#plan(atMs);
  }

  #pauseMs(): number {
    const nowMs = this.#options.clock.monotonicMs();
    const isBusy = nowMs < this.#busyUntilMs;
    const factor = nowMs < this.#closedLinkUntilMs ? closedLinkPauseFactor : idlePauseFactor;
    const pauseMs = isBusy
      ? Math.max(busyRoundMsMin, this.#costMs * busyPauseFactor)
      : Math.max(idleRoundMsMin, this.#costMs * factor);
    return Math.round(Math.min(pauseMs, roundMsMax));
  }

  /** Keeps an earlier plan. A round that runs starts the timer when it ends. */
  #plan(atMs: number): void {
    const { clock } = this.#options;
    this.#dueMs = Math.min(this.#dueMs, atMs);
    if (this.#isRunning) return;
    clock.clearTimeout(this.#timer);
    const waitMs = Math.max(0, this.#dueMs - clock.monotonicMs());
    this.#timer = clock.setTimeout(
      () => (waitMs > beatMs ? this.#beat() : void this.#run()),
      Math.min(waitMs, beatMs),
    );
  }

  #beat(): void {
    this.#plan(this.#dueMs);
    for (const taker of [...this.#takers]) taker.beat();
  }

  async #run(): Promise<void> {
    const { clock, failed, processorMs } = this.#options;
    this.#isRunning = true;
    this.#dueMs = Number.POSITIVE_INFINITY;
    const usedMs = processorMs();
    const beganMs = clock.monotonicMs();
    const read = this.#beginRound();
    for (const taker of [...this.#takers]) {
      try {
        await taker.take(read, () => Math.round(clock.monotonicMs() - beganMs));
      } catch (error) {
        failed(error);
        taker.fail();
      }
    }
    this.#endedMs = clock.monotonicMs();
    this.#costMs = processorMs() - usedMs;
    this.#isRunning = false;
    if (this.#takers.size > 0) this.#plan(this.#endedMs + this.#pauseMs());
  }
}
