/** Cuts long work into pieces, so that links and timers get their turn in between. */
import type { Clock } from '../ports/index.ts';

/** Reading one payload of full size takes about as long. */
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
