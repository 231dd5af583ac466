/**
 * Computes two delays: the back-off after failed dials, and the time between two rounds of dialling. In each
 * round, a node checks whether it should open or close links. Both delays have jitter, so that nodes do not
 * all dial at the same moment.
 */
import { backOffMs } from '../back-off.ts';
import { type Drawn, jitter, nextFloat, type RandomState } from '../crypto/random.ts';

export interface DialTimings {
  /** The mean time between two rounds of dialling. */
  readonly roundMs: number;
  /** The longest back-off after the first failure. */
  readonly restBaseMs: number;
  /** The longest back-off after any number of failures. */
  readonly restMaxMs: number;
}

/** The time between two rounds of dialling varies at random by up to this fraction. */
const roundJitter = 0.2;

// g[impl dial.back-off]
/**
 * Returns a random back-off after `failures` failed dials in a row (1 or more). The upper limit doubles with
 * each failure, up to `restMaxMs`. The result is between 50% and 100% of that limit.
 */
export function restDelay(failures: number, timings: DialTimings, random: RandomState): Drawn<number> {
  const longest = backOffMs(timings.restBaseMs, Math.max(failures, 1) - 1, timings.restMaxMs);
  const [share, next] = nextFloat(random);
  return [Math.round(longest * (0.5 + share / 2)), next];
}

// g[impl dial.round]
/** Returns the time until the next round of dialling, which is `roundMs` with up to 20% of jitter. */
export function roundDelay(timings: DialTimings, random: RandomState): Drawn<number> {
  return jitter(timings.roundMs, roundJitter, random);
}
