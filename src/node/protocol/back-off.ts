/** The exponential back-off that all retries use. */

/** This many doublings exceed any longest delay, and are too few for a number to lose precision. */
const doublingsMax = 30;

/** Doubles `firstMs` the given number of times, up to `largestMs`. */
export function backOffMs(firstMs: number, doublings: number, largestMs: number): number {
  return Math.min(largestMs, firstMs * 2 ** Math.min(doublings, doublingsMax));
}
