/** The end of a token across a restart of the leader, with a clock that is wrong afterwards. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { TokenEnds } from '../../../src/node/operator/enrolment/token-ends.ts';
import { formatTimestamp } from '../../../src/node/protocol/index.ts';
import { type NodeStore, openStore } from '../../../src/node/store/index.ts';
import { emptyDatabase } from '../../../src/simulation/world/genesis.ts';
import { ManualClock } from '../../machines/manual-clock.ts';

const hourMs = 3_600_000;
const madeMs = Date.UTC(2026, 4, 7, 12);
let store: NodeStore;
beforeEach(() => {
  store = openStore({ directory: ':memory:', image: emptyDatabase() });
});
afterEach(() => store.close());

/** One run of the leader, which is never closed: it ends as after a power cut. */
function start(dateMs: number) {
  const timers = new ManualClock();
  const startedMs = timers.now();
  const elapsedMs = () => timers.now() - startedMs;
  const failed = (error: unknown) => expect.unreachable(String(error));
  const ends = new TokenEnds({
    store: store.enrolments,
    timers,
    elapsedMs,
    now: () => dateMs + elapsedMs(),
    failed,
  });
  return { ends, timers };
}

function runWithToken(forMs: number): void {
  const { ends, timers } = start(madeMs);
  const dates = { createdAt: formatTimestamp(madeMs), expiresAt: formatTimestamp(madeMs + 2 * hourMs) };
  ends.add({ hash: 'ab'.repeat(32), groveId: 'grove', labelPrefix: null, usesMax: 1, ...dates });
  timers.advance(forMs);
}

// g[verify enrolment.clock]
it.each([
  ['stays expired, although nobody looked at it', 2 * hourMs, -21 * 24 * hourMs, 0],
  ['keeps only the time that it had left', hourMs, -21 * 24 * hourMs, hourMs],
  ['loses the time for which the leader was off', hourMs, 1.5 * hourMs, hourMs / 2],
])('after a restart a token %s', (_what, ranMs, dateMs, leftMs) => {
  runWithToken(ranMs);
  expect(start(madeMs + dateMs).ends.tokens()).toMatchObject([{ leftMs }]);
});
