/** The window of a fetch, on a modelled line with an unlimited queue. */
import { expect, it } from 'vitest';
import { FetchWindow } from '../../../src/deploy/rules.ts';

// g[verify transfer.paced]
it.each([12.5, 125, 1_250])(
  'keeps a line of %d kB/s busy, and its queue within five round trips',
  (bytesPerMs) => {
    const [window, roundTripMs, endMs] = [new FetchWindow(), 300, 60_000];
    const answers: { readonly atMs: number; readonly bytes: number }[] = [];
    let [nowMs, freeMs, outstanding, received, longestMs] = [0, 0, 0, 0, 0];
    while (nowMs < endMs) {
      for (
        let bytes = window.sliceBytes(outstanding, nowMs);
        bytes > 0;
        bytes = window.sliceBytes(outstanding, nowMs)
      ) {
        freeMs = Math.max(freeMs, nowMs) + bytes / bytesPerMs;
        longestMs = Math.max(longestMs, freeMs - nowMs);
        answers.push({ atMs: freeMs + roundTripMs, bytes });
        outstanding += bytes;
      }
      const { atMs, bytes } = answers.shift() ?? expect.unreachable();
      [nowMs, outstanding, received] = [atMs, outstanding - bytes, received + bytes];
      window.received(bytes, { nowMs, roundTripMs });
    }
    expect(received / nowMs).toBeGreaterThan(0.9 * bytesPerMs);
    expect(longestMs).toBeLessThan(5 * roundTripMs);
  },
);
