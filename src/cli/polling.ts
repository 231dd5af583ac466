/**
 * How often a waiting command asks the node. Each answer lists every member, and a wait can last hours on a metered line.
 * So the pause grows with the time waited: a short wait ends promptly, and a long one ends at most an eighth later.
 */

export const pollPauseMsMin = 250;
const pollPauseMsMax = 5_000;

// i[impl ctl.wait-quiet]
/** `leftMs`: the time until the wait gives up, when it asks a last time. */
export function pollPauseMs(waitedMs: number, leftMs: number): number {
  return Math.max(pollPauseMsMin, Math.min(waitedMs / 8, pollPauseMsMax, Math.ceil(leftMs)));
}

/** Ends early when the signal is aborted. */
export function pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    signal?.addEventListener('abort', done);
  });
}
