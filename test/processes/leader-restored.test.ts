/** A leader whose data directory is restored from a backup never publishes an old number again. */

import { cpSync, rmSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { OperatorClient } from '../../src/node/operator/index.ts';
import { longRun } from '../long-run.ts';
import { createPlace, type Daemon, type Place } from './support.ts';

describe('a leader restored from an old backup', () => {
  let place: Place;
  /** A member that is off, and holds number 5. */
  let b: Daemon;
  beforeAll(async () => {
    place = createPlace();
    b = await growPastBackup();
  });
  beforeEach(() => cpSync(place.directory('backup'), place.directory('a'), { recursive: true }));
  afterEach(() => rmSync(place.directory('a'), { recursive: true }));
  afterAll(() => place.clear());

  // g[verify leader.hold]
  // In a short run, `actors/recovery.test.ts` shows this.
  longRun.it('publishes without reports of members when it is forced', async () => {
    const a = await place.start('a');
    expect(await a.ask('grove', 'param', 'set', 'greeting', 'forced', '--accept=holding')).toMatchObject({
      seq: 3,
    });
    expect(await codes((await a.follow()).client)).not.toContain('holding');
    await a.stop();
  });

  // g[verify leader.recovery] g[verify leader.hold]
  it('says that it holds back, and takes what a member holds before it publishes what was asked for meanwhile', async () => {
    const a = await place.start('a');
    const { problems } = (await a.ask('grove', 'status')) as {
      problems: { code: string; message: string }[];
    };
    expect(problems).toContainEqual(
      expect.objectContaining({ code: 'holding', message: expect.stringContaining('--accept holding') }),
    );
    const { client } = await a.follow();
    const set = client.request('/grove/params/set', {
      name: 'greeting',
      kind: 'text',
      value: 'after the restore',
    });
    // Answered after the change was taken, which waits.
    expect(await codes(client)).toContain('holding');
    const back = await place.start('b', { listen: b.listening });
    const changed = {
      change: 'param-set',
      name: 'greeting',
      kind: 'text',
      old_value: 'third',
      new_value: 'after the restore',
    };
    expect(await set).toEqual({ ok: true, value: { seq: 6, changes: [changed] } });
    expect(await codes(client)).not.toContain('holding');

    const watch = await back.follow('');
    await watch.event(({ type, seq }) => type === 'grove.payload-applied' && seq === 6, 'number 6');
    const trouble = ['grove.fork-detected', 'grove.payload-rejected'];
    expect(watch.events.filter(({ type }) => trouble.includes(type))).toEqual([]);
    const own = await a.follow('');
    const recovered = await own.event(({ type }) => type === 'grove.leader-state-recovered', 'the recovery');
    expect(recovered.seq).toBe(5);
    for (const daemon of [a, back]) {
      expect(await daemon.ask('grove', 'history', '--limit', '2')).toMatchObject([
        { seq: 6, changes: [{ change: 'param-set', new_value: 'after the restore' }] },
        { seq: 5, changes: [{ change: 'param-set', new_value: 'third' }] },
      ]);
    }
    await a.stop();
  });

  /**
   * Grows a grove of two to number 5, keeps a copy of the leader's directory at 2, and stops both. Returns
   * the member.
   */
  async function growPastBackup(): Promise<Daemon> {
    const first = await place.start('a');
    const member = await place.start('b');
    await first.ask('grove', 'init', '--label', 'a');
    const { invite } = (await first.ask('grove', 'invite', member.fingerprint, 'b')) as { invite: string };
    await member.ask('grove', 'join', invite);
    await first.stop();
    cpSync(place.directory('a'), place.directory('backup'), { recursive: true });

    const watch = await member.follow();
    const second = await place.start('a');
    for (const value of ['first', 'second', 'third']) {
      await second.ask('grove', 'param', 'set', 'greeting', value);
    }
    await watch.event(({ type, seq }) => type === 'grove.payload-applied' && seq === 5, 'number 5');
    await second.stop();
    await member.stop();
    rmSync(place.directory('a'), { recursive: true });
    return member;
  }
});

async function codes(client: OperatorClient): Promise<readonly string[]> {
  const answer = await client.request('/grove/status');
  if (!answer.ok) throw new Error(answer.reason.message);
  return (answer.value as unknown as { problems: { code: string }[] }).problems.map(({ code }) => code);
}
