/**
 * The back-off after failed dials, and the time between two rounds of dialling. Both have jitter, so that
 * nodes do not dial at the same moments.
 */
import { backOffMs } from '../back-off.ts';
import { type Drawn, jitter, nextFloat, type RandomState } from '../crypto/random.ts';

export interface DialTimings {
  /** Mean time between two rounds. */
  readonly roundMs: number;
  /** The longest back-off after the first failure. */
  readonly restBaseMs: number;
  /** The longest back-off after any number of failures. */
  readonly restMaxMs: number;
}

/** Share of a round's length by which it may be shorter or longer. */
const roundJitter = 0.2;

// g[impl dial.back-off]
/**
 * Draws the back-off after `failures` failed dials in a row (1 or more). Its upper limit doubles with each
 * failure, up to `restMaxMs`, and the result lies between half of that limit and all of it.
 */
export function restDelay(failures: number, timings: DialTimings, random: RandomState): Drawn<number> {
  const longest = backOffMs(timings.restBaseMs, Math.max(failures, 1) - 1, timings.restMaxMs);
  const [share, next] = nextFloat(random);
  return [Math.round(longest * (0.5 + share / 2)), next];
}

// g[impl dial.round]
/** Draws the time until the next round of dialling: the mean time, with a random jitter of up to a fifth. */
export function roundDelay(timings: DialTimings, random: RandomState): Drawn<number> {
  return jitter(timings.roundMs, roundJitter, random);
}
