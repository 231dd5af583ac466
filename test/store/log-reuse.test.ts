/** The write-ahead log of a leader that publishes again and again. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { openStore } from '../../src/store/index.ts';
import { event, payloadCommit, text } from './payload-fixture.ts';
import { temporaryDirectory } from './temporary-directory.ts';

// g[verify store.log-reused]
it('the log of a leader stops growing, and every version stays', () => {
  const { path: directory } = temporaryDirectory();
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
