/** The exponential back-off that all retries use. */

/**
 * Caps the exponent of the back-off. After 30 doublings, every delay in use has reached its maximum, and the
 * number is still small enough to be exact.
 */
const doublingsMax = 30;

/** Doubles `firstMs` the given number of times, up to `largestMs`. */
export function backOffMs(firstMs: number, doublings: number, largestMs: number): number {
  return Math.min(largestMs, firstMs * 2 ** Math.min(doublings, doublingsMax));
}
