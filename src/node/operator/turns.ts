/**
 * Splits long work into time slices, called turns. Between two turns the event loop runs, so that links and
 * timers are not held up.
 */
import { setImmediate, setTimeout } from 'node:timers/promises';
import type { Clock } from '../ports/index.ts';

/** How long one time slice may take. Reading one payload of the maximum size takes about as long. */
const turnMsMax = 8;

export interface Turns {
  isOver(): boolean;
  /** Yields to the event loop, and then begins the next time slice. */
  pause(): Promise<void>;
}

export function turnsOn(clock: Clock): Turns {
  let beganMs = clock.monotonicMs();
  return {
    isOver: () => clock.monotonicMs() - beganMs >= turnMsMax,
    pause: async () => {
      await new Promise<void>((resolve) => clock.setTimeout(() => resolve(), 0));
      beganMs = clock.monotonicMs();
    },
  };
}

/**
 * Yields to the event loop once. It does not use the node's clock, so it also works when that clock is
 * simulated.
 */
export function passTurn(): Promise<void> {
  return setImmediate();
}

/**
 * Waits with a real timer instead of the node's clock. Use it to wait for something that happens outside the
 * node. With `ref: false`, the wait does not keep the process alive.
 */
export function passTime(delayMs: number, { ref = true } = {}): Promise<void> {
  return setTimeout(delayMs, undefined, { ref });
}
