/**
 * This is the only file in `actors/` that sets the clock's timers. A timer never runs an actor's code
 * directly, but sends the actor an event. `inbox.ts` explains why.
 */
import type { AnyActorRef, EventObject } from 'xstate';
import { sendFrom } from '../machines/index.ts';
import type { Clock } from '../src/node/ports/index.ts';

/** A reusable timer, created by `Inbox.timer`. */
export class Timer {
  readonly #clock: Clock;
  readonly #send: (handle: () => void) => void;
  /** The timers that are currently running. All timers of one inbox share this `Set`. */
  readonly #armed: Set<Timer>;
  #timeout: unknown = null;

  constructor(clock: Clock, send: (handle: () => void) => void, armed: Set<Timer>) {
    this.#clock = clock;
    this.#send = send;
    this.#armed = armed;
  }

  get isSet(): boolean {
    return this.#armed.has(this);
  }

  /**
   * Sets the timer, and cancels any earlier time-out. `handle` runs in the actor's step for the timer's
   * event.
   */
  set(delayMs: number, handle: () => void): void {
    this.clear();
    this.#armed.add(this);
    this.#timeout = this.#clock.setTimeout(() => {
      this.#armed.delete(this);
      this.#send(handle);
    }, delayMs);
  }

  clear(): void {
    if (this.#armed.delete(this)) this.#clock.clearTimeout(this.#timeout);
  }
}

/** Makes an actor send an event to itself after a delay. Returns a function that cancels the event. */
export function raiseLater(clock: Clock, self: AnyActorRef, event: EventObject, delayMs: number): () => void {
  const timeout = clock.setTimeout(() => sendFrom(self, self, event), delayMs);
  return () => clock.clearTimeout(timeout);
}

/**
 * Lets the event loop run once. Use it to split up long work on an operator's request, before the request is
 * sent to an actor.
 */
export function nextTurn(clock: Clock): Promise<void> {
  return delay(clock, 0);
}

/** Resolves after the delay. Use it only outside the actors, where no inbox is available. */
export function delay(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => clock.setTimeout(() => resolve(), delayMs));
}

/** Rethrows an embedding program's error as an uncaught exception, outside any actor. */
export function throwUncaught(clock: Clock, error: unknown): void {
  clock.setTimeout(() => {
    throw error;
  }, 0);
}
