/**
 * When the node sent a frame, by this page's clock.
 *
 * On a congested line, frames still arrive every few seconds, but each is long out of date. A frame carries
 * the node's time, and the two clocks may differ by any amount. A request and its answer bound that
 * difference: the node answered after the page had asked. So a frame's age is never underestimated. After a
 * slow answer, or a step of a clock, frames seem older until the page measures again.
 */
export class FrameTimes {
  /** The node's clock is at most so far ahead of the page's. */
  #aheadMs = Number.NEGATIVE_INFINITY;

  /** The page asked at `askedAt` by its own clock, and the node answered at `nodeTime` by the node's. */
  measured({ askedAt, nodeTime }: { readonly askedAt: number; readonly nodeTime: number }): void {
    this.#aheadMs = nodeTime - askedAt;
  }

  /** For a frame that arrives now. */
  sentAt(nodeTime: number): number {
    this.#aheadMs = Math.max(this.#aheadMs, nodeTime - Date.now());
    return nodeTime - this.#aheadMs;
  }
}
