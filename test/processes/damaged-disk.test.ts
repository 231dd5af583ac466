/** Running nodes whose database was damaged while they were off. */

import { join } from 'node:path';
import SqliteDatabase from 'better-sqlite3';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { isLongRun } from '../long-run.ts';
import { createPlace, type Place } from './support.ts';

describe('a leader whose disk damaged the newest payload', () => {
  let place: Place;
  beforeEach(() => {
    place = createPlace();
  });
  afterEach(() => place.clear());

  // g[verify leader.lost-payload]
  it('says so, refuses a change, and goes on above the lost number when it is forced', async () => {
    const first = await place.start('a');
    await first.ask('grove', 'init', '--label', 'a');
    await first.ask('grove', 'param', 'set', 'door', 'open');
    await first.stop();
    damageNewest(place.directory('a'));

    const a = await place.start('a');
    const problem = {
      code: 'store-repaired',
      message: expect.stringContaining('until a member sends version 2'),
    };
    expect(await a.ask('grove', 'status')).toMatchObject({
      problems: expect.arrayContaining([expect.objectContaining(problem)]),
    });
    const watch = await a.follow('');
    const event = await watch.event(({ type }) => type === 'grove.store-repaired', 'the repair');
    expect(event).toMatchObject({ seq: 1, lost_seq: 2 });
    expect(a.log()).toContainEqual(expect.objectContaining({ level: 40, code: 'store-repaired' }));

    const refused = await a.ctl('grove', 'param', 'set', 'window', 'shut');
    expect([refused.exitCode, refused.stderr]).toEqual([1, expect.stringContaining('lost version 2')]);
    expect(
      await a.ask('grove', 'param', 'set', 'window', 'shut', '--accept=holding,lost-version'),
    ).toMatchObject({
      seq: 3,
    });
    await a.stop();
  });

  // g[verify store.repair]
  it('takes the payload from a member before it publishes', async () => {
    const first = await place.start('a');
    const b = await place.start('b');
    await first.ask('grove', 'init', '--label', 'a');
    const { invite } = (await first.ask('grove', 'invite', b.fingerprint, 'b')) as { invite: string };
    await b.ask('grove', 'join', invite);
    const watch = await b.follow('');
    await first.ask('grove', 'param', 'set', 'door', 'open');
    await watch.event(({ type, seq }) => type === 'grove.payload-applied' && seq === 3, 'version 3');
    await first.stop();
    damageNewest(place.directory('a'));

    const a = await place.start('a', { listen: first.listening });
    expect(await a.ask('grove', 'param', 'set', 'window', 'shut')).toMatchObject({ seq: 4 });
    await watch.event(({ type, seq }) => type === 'grove.payload-applied' && seq === 4, 'version 4');
    expect(await b.ask('grove', 'params')).toMatchObject([
      { name: 'door', value: 'open' },
      { name: 'window', value: 'shut' },
    ]);
  });
});

if (isLongRun)
  describe('a leader whose disk damaged an earlier version', () => {
    const place = createPlace();
    afterEach(() => place.clear());

    // In a short run, `store/repair-grove.test.ts` shows this.
    it('says that only the history lacks it, and publishes', async () => {
      const first = await place.start('a');
      await first.ask('grove', 'init', '--label', 'a');
      await first.ask('grove', 'param', 'set', 'door', 'open');
      await first.ask('grove', 'param', 'set', 'door', 'shut');
      await first.stop();
      const database = new SqliteDatabase(join(place.directory('a'), 'grove.db'));
      database.exec(`UPDATE grove_versions SET payload = ${damaged('payload')}`);
      database.close();

      const a = await place.start('a');
      const { problems } = (await a.ask('grove', 'status')) as {
        problems: { code: string; message: string }[];
      };
      expect(problems.filter(({ code }) => code !== 'loopback-only')).toEqual([
        expect.objectContaining({
          code: 'damaged-rows',
          message: expect.stringMatching(/^1 earlier version is damaged/),
        }),
      ]);
      expect(await a.ask('grove', 'param', 'set', 'window', 'shut')).toMatchObject({ seq: 4 });
    });
  });

/** Changes one letter in both copies of the newest payload. */
function damageNewest(directory: string): void {
  const database = new SqliteDatabase(join(directory, 'grove.db'));
  database.exec(`UPDATE grove_membership SET current_payload = ${damaged('current_payload')};
    UPDATE grove_versions SET payload = ${damaged('payload')}`);
  database.close();
}

const damaged = (column: string) => `CAST(replace(CAST(${column} AS TEXT), '"open"', '"oqen"') AS BLOB)`;
