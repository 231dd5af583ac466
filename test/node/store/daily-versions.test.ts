/** What history keeps beyond its newest 200 versions. */
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { formatTimestamp, payloadBytesMax } from '../../../src/node/protocol/index.ts';
import { plainCells } from '../../../src/node/store/encoding.ts';
import { type NodeStore, openStore } from '../../../src/node/store/index.ts';
import { emptyDatabase } from '../../../src/simulation/world/genesis.ts';
import { fingerprint, payloadCommit, text } from './payload-fixture.ts';

let store: NodeStore;
let seq: number;
beforeEach(() => {
  store = openStore({ directory: ':memory:', image: emptyDatabase() });
  seq = 0;
});
afterEach(() => store.close());

function receive(day: number, count: number): void {
  const receivedAt = formatTimestamp(Date.UTC(2026, 0, day, 12));
  for (let index = 0; index < count; index += 1)
    store.commitPayload(payloadCommit(++seq, {}, { receivedAt }));
}

const older = () => store.history({ limit: 200, beforeSeq: seq - 199 }).map(({ version }) => version.seq);

// g[verify recovery.daily-versions]
it('keeps the first version of each of the last 30 days, and one from before them', () => {
  for (let day = 1; day <= 40; day += 1) receive(day, 3);
  receive(40, 300);
  const firstOfDays = Array.from({ length: 30 }, (_, back) => 3 * (39 - back) + 1);
  expect(older()).toEqual([...firstOfDays, 30]);
});

it('keeps the last version of a grove that was quiet for months', () => {
  receive(1, 5);
  receive(100, 300);
  expect(older()).toEqual([6, 5]);
});

it('keeps the first of each day when the whole history is set aside', () => {
  receive(1, 5);
  receive(2, 300);
  const next = payloadCommit(seq + 1, {}, { sharedUpTo: 0 });
  store.commitPayload({ ...next, version: { ...next.version, termChain: `/1.1.${fingerprint(2)}/1` } });
  expect([1, 2, 6, 7].map((kept) => store.setAsideAt(kept)?.version.seq)).toEqual([
    1,
    undefined,
    6,
    undefined,
  ]);
});

// g[verify store.history-bound]
it('keeps the daily versions when large ones pass the bytes of the history', () => {
  for (let day = 1; day <= 3; day += 1) receive(day, 2);
  const params = [text('bulk', 'x'.repeat(4 * 1_048_576))];
  const receivedAt = formatTimestamp(Date.UTC(2026, 0, 3, 13));
  while (seq < 26) store.commitPayload(payloadCommit(++seq, { params }, { receivedAt }));
  expect(store.historyHeads({ limit: 200, beforeSeq: 14 }).map((head) => head.seq)).toEqual([
    13, 12, 5, 3, 1,
  ]);
});

// g[verify store.compressed]
it.each([
  ['plain', ''],
  ['compressed', 'x'.repeat(payloadBytesMax)],
])(
  'tells which %s versions may have a trial, whatever their values say, and reads no other',
  (_form, value) => {
    const params = [text('note', `"trial":${value}`)];
    store.commitPayload(payloadCommit(1, { params }));
    store.commitPayload(payloadCommit(2, { params, extra: { trial: {} } }));
    const read = vi.spyOn(plainCells, 'get');
    onTestFinished(() => read.mockRestore());
    expect([store.mayHaveTrial(1), store.mayHaveTrial(2)]).toEqual([false, true]);
    expect(read).toHaveBeenCalledTimes(1);
  },
);
