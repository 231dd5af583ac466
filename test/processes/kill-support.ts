/** Shared helpers of the tests that kill nodes at random moments. */
import { nextBelow, seedRandom } from '../../src/node/protocol/index.ts';
import type { Daemon, Watch } from './support.ts';

/** A node that is replaced by its next life. */
export interface Killable {
  daemon: Daemon;
  watch: Watch;
}

/** Random whole numbers below a bound. A seed always gives the same numbers. */
export function chance(seed: string): (bound: number) => number {
  let state = seedRandom(seed);
  return (bound) => {
    const [value, next] = nextBelow(bound, state);
    state = next;
    return value;
  };
}
