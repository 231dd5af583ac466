/**
 * A time-out that counts only the time in which the page ran. A page that stood still, on a sleeping laptop or in a busy browser,
 * could not have read an answer meanwhile. A hidden tab waits longer too, because browsers slow its timers.
 */

/** A pause of the page costs one step, however long it was. */
const stepMs = 250;

/** Runs `work` with a signal that aborts once the page has waited for `waitMs`. */
export async function withPatience<Result>(
  waitMs: number,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const controller = new AbortController();
  let leftMs = waitMs;
  const timer = setInterval(() => {
    leftMs -= stepMs;
    if (leftMs <= 0) controller.abort();
  }, stepMs);
  try {
    return await work(controller.signal);
  } finally {
    clearInterval(timer);
  }
}
