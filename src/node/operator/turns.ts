/** Cuts long work into pieces, so that links and timers get their turn in between. */
import { setImmediate, setTimeout } from 'node:timers/promises';
import type { Clock } from '../ports/index.ts';

/** How long one piece of work may take. Reading one payload of full size takes about as long. */
const turnMsMax = 8;

export interface Turns {
  isOver(): boolean;
  /** Lets the event loop run, and begins the next turn. */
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

/** Lets the event loop run once, whatever the node's clock does. */
export function passTurn(): Promise<void> {
  return setImmediate();
}

/**
 * Waits with the machine's real timers, for something that happens outside the node. With `ref: false`, the
 * process may end meanwhile.
 */
export function passTime(delayMs: number, { ref = true } = {}): Promise<void> {
  return setTimeout(delayMs, undefined, { ref });
}
