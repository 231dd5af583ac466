/** The exponential back-off that all retries use. */

/**
 * Caps the exponent of the back-off. 30 doublings exceed every maximum delay in use, and still give an exact
 * number.
 */
const doublingsMax = 30;

/** Doubles `firstMs` the given number of times, up to `largestMs`. */
export function backOffMs(firstMs: number, doublings: number, largestMs: number): number {
  return Math.min(largestMs, firstMs * 2 ** Math.min(doublings, doublingsMax));
}
