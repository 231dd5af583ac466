/** The write-ahead log of a leader that publishes again and again. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { SqlConnection } from '../../../src/node/store/database.ts';
import { openStore, StoreError } from '../../../src/node/store/index.ts';
import { event, payloadCommit, text } from './payload-fixture.ts';
import { temporaryDirectory } from './temporary-directory.ts';

// g[verify store.log-reused]
it('the log of a leader stops growing, and every version stays', ({ onTestFinished }) => {
  const { path: directory, remove } = temporaryDirectory();
  onTestFinished(remove);
  const store = openStore({ directory });
  const logBytes = Array.from({ length: 150 }, (_, index) => {
    store.commitPayload(
      payloadCommit(index + 1, { params: [text('greeting', `${index}`)] }, { role: 'leader' }),
    );
    store.appendEvents([event(index + 1)]);
    return statSync(join(directory, 'grove.db-wal')).size;
  });
  store.close();
  expect(logBytes.at(-1)).toBeLessThan(1.3 * (logBytes[39] ?? 0));
  const again = openStore({ directory });
  expect([again.membership()?.current.seq, again.history({ limit: 200 }).length]).toEqual([150, 150]);
  again.close();
});

it('events are written, with a warning, when the disk has no room for the checkpoint', ({
  onTestFinished,
}) => {
  const { path: directory, remove } = temporaryDirectory();
  const warnings: string[] = [];
  const store = openStore({ directory, warn: (message) => void warnings.push(message) });
  for (let seq = 1; seq <= 20; seq += 1) store.commitPayload(payloadCommit(seq, {}, { role: 'leader' }));
  const checkpoint = vi.spyOn(SqlConnection.prototype, 'pragma').mockImplementation(() => {
    throw new StoreError('disk_full', 'the disk is full');
  });
  onTestFinished(() => {
    checkpoint.mockRestore();
    store.close();
    remove();
  });
  store.appendEvents([event(1)]);
  expect(store.eventsSince(null, 10)).toEqual([event(1)]);
  expect(warnings).toEqual(['the log could not be copied into the database file']);
});
