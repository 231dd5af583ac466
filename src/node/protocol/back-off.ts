/** The delay of every retry that waits longer each time. */

/** Far beyond any largest delay, and far below where numbers lose precision. */
const doublingsMax = 30;

/** `firstMs`, doubled so many times, and at most `largestMs`. */
export function backOffMs(firstMs: number, doublings: number, largestMs: number): number {
  return Math.min(largestMs, firstMs * 2 ** Math.min(doublings, doublingsMax));
}
