/**
 * A leader that is killed for good: a standby goes on with one command, and the old leader follows when it
 * comes back.
 */

import { cpSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { longRun } from '../long-run.ts';
import { allLinked } from './publishing.ts';
import { createPlace, type Daemon, type Place, type Watch } from './support.ts';

interface Status {
  readonly leader_fp: string;
  readonly current_seq: number;
  readonly role: string;
  readonly advice: readonly { readonly code: string; readonly message: string }[];
}

describe('a grove whose leader is lost', () => {
  let place: Place;
  beforeEach(() => {
    place = createPlace();
  });
  afterEach(() => place.clear());

  /** A leader and its members, in the order of their names. */
  async function grove(...names: readonly string[]): Promise<Daemon[]> {
    const daemons = await Promise.all(names.map((name) => place.start(name)));
    const [leader, ...members] = daemons;
    if (leader === undefined) throw new Error('a grove has a leader');
    await leader.ask('grove', 'init', '--label', names[0] ?? '');
    for (const [index, member] of members.entries()) {
      const label = names[index + 1] ?? '';
      const { invite } = (await leader.ask('grove', 'invite', member.fingerprint, label)) as {
        invite: string;
      };
      await member.ask('grove', 'join', invite);
    }
    await allLinked(...daemons);
    return daemons;
  }

  const statusOf = async (daemon: Daemon) => (await daemon.ask('grove', 'status')) as unknown as Status;
  const reaches = (watch: Watch, number: number) =>
    watch.event(
      ({ type, seq }) => type === 'grove.payload-applied' && Number(seq) >= number,
      `number ${number}`,
    );

  // g[verify terms.take-over] g[verify terms.replaced] g[verify terms.set-aside]
  it('continues with one command on a standby, and the old leader follows and reports its discarded versions', async () => {
    const [a, b, c] = await grove('a', 'b', 'c');
    if (a === undefined || b === undefined || c === undefined) throw new Error('three nodes');
    expect((await statusOf(a)).advice).toMatchObject([{ code: 'no-recovery-key' }]);
    await a.ask('grove', 'standby', 'add', 'b');
    expect((await statusOf(a)).advice).toEqual([]);
    await a.ask('grove', 'param', 'set', 'greeting', 'kia ora', '--wait', '--all');
    await c.ask('apps', 'create', 'web', '--param', 'greeting');
    await c.ask('grove', 'map', 'web', 'greeting', 'greeting');
    const { current_seq } = await statusOf(a);
    await Promise.all([b, c].map(async (daemon) => reaches(await daemon.follow(''), current_seq)));

    await a.stop('SIGKILL');
    const watch = await c.follow();
    const taken = (await b.ask('grove', 'take-over')) as { seq: number };
    const replaced = await watch.event(({ type }) => type === 'grove.leader-replaced', 'the new leader');
    expect(replaced).toMatchObject({
      leader_fp: b.fingerprint,
      old_leader_fp: a.fingerprint,
      seq: taken.seq,
    });
    await b.ask('grove', 'param', 'set', 'greeting', 'haere mai');
    await watch.event(
      ({ type, seq }) => type === 'grove.param-applied' && seq === taken.seq + 1,
      'the next value',
    );
    expect(await c.ask('apps', 'show', 'web')).toMatchObject({
      params: [{ name: 'greeting', value: 'haere mai' }],
    });
    const versions = (await c.ask('grove', 'history')) as unknown as {
      readonly seq: number;
      readonly leader?: { readonly label: string };
    }[];
    expect(versions.find(({ seq }) => seq === taken.seq)?.leader).toMatchObject({ label: 'b' });
    expect((await c.ctl('grove', 'history')).stdout).toContain('may take over: b\n');

    // Without other members, the old leader publishes once more before it learns of its successor.
    await Promise.all([b.stop(), c.stop()]);
    const old = await place.start('a', { listen: a.listening });
    await old.ask('grove', 'param', 'set', 'motd', 'mine', '--accept=holding');
    const own = await old.follow();
    await place.start('b', { listen: b.listening });
    const follows = await own.event(({ type }) => type === 'grove.leader-replaced', 'the new leader');
    expect(follows).toMatchObject({ leader_fp: b.fingerprint, set_aside: 1 });
    const status = await statusOf(old);
    expect(status).toMatchObject({ role: 'follower', leader_fp: b.fingerprint });
    expect(status.advice).toMatchObject([{ code: 'set-aside' }]);
    expect(await old.ask('grove', 'history')).toContainEqual(
      expect.objectContaining({
        set_aside_by: expect.any(Number),
        changes: [expect.objectContaining({ new_value: 'mine' })],
      }),
    );
    const refused = await old.ctl(
      'grove',
      'param',
      'set',
      'motd',
      'mine again',
      '--accept=holding,told-removed',
    );
    expect(refused.stderr).toContain('not the leader');
  });

  // g[verify terms.hand-over] g[verify terms.who-may-sign]
  // In a short run, the scenario `away-for-three-terms` shows this.
  longRun.it('is followed by a member that was off for three changes of leaders', async () => {
    const [a, b, c, d] = await grove('a', 'b', 'c', 'd');
    if (a === undefined || b === undefined || c === undefined || d === undefined)
      throw new Error('four nodes');
    await d.stop();
    for (const [from, to, name] of [
      [a, b, 'b'],
      [b, c, 'c'],
      [c, a, 'a'],
    ] as const) {
      const watch = await to.follow();
      await from.ask('grove', 'hand-over', name);
      await watch.event(
        ({ type, leader_fp }) => type === 'grove.leader-replaced' && leader_fp === to.fingerprint,
        name,
      );
    }
    await a.ask('grove', 'param', 'set', 'greeting', 'still here');
    const { current_seq } = await statusOf(a);
    const back = await place.start('d', { listen: d.listening });
    await reaches(await back.follow(''), current_seq);
    expect(await statusOf(back)).toMatchObject({ leader_fp: a.fingerprint, current_seq });
  });

  // g[verify terms.recovery]
  // In a short run, `leader-procedures.test.ts` shows this.
  longRun.it('has a new leader by the recovery key, on a member that is no standby', async () => {
    const [a, b, c] = await grove('a', 'b', 'c');
    if (a === undefined || b === undefined || c === undefined) throw new Error('three nodes');
    const file = `${place.path}/grove.key`;
    const { seq } = (await a.ask('grove', 'recovery-key', 'create', file)) as { seq: number };
    await Promise.all([b, c].map(async (daemon) => reaches(await daemon.follow(''), seq)));
    await a.stop('SIGKILL');
    expect((await c.ctl('grove', 'take-over')).stderr).toContain('no standby');
    const watch = await b.follow();
    await c.ask('grove', 'take-over', '--recovery-key', file);
    expect(await watch.event(({ type }) => type === 'grove.leader-replaced', 'c')).toMatchObject({
      leader_fp: c.fingerprint,
    });
    const old = await place.start('a', { listen: a.listening });
    await (await old.follow('')).event(({ type }) => type === 'grove.leader-replaced', 'c');
    expect((await old.ctl('grove', 'take-over')).stderr).toContain('no standby');
  });

  // g[verify membership.found-again] g[verify membership.instead]
  // `leader-procedures.test.ts` founds a grove again by the manual.
  longRun.it(
    'any member can found the grove again, and the others join the new one in one step and keep their apps',
    async () => {
      const [a, b, c] = await grove('a', 'b', 'c');
      if (a === undefined || b === undefined || c === undefined) throw new Error('three nodes');
      await a.ask('grove', 'param', 'set', 'greeting', 'kia ora');
      const { current_seq } = await statusOf(a);
      await Promise.all([b, c].map(async (daemon) => reaches(await daemon.follow(''), current_seq)));
      await c.ask('apps', 'create', 'web', '--param', 'greeting');
      await c.ask('grove', 'map', 'web', 'greeting', 'greeting');
      await a.stop('SIGKILL');
      const { invite } = (await b.ask('grove', 'found-again')) as { invite: string };
      expect(await b.ask('grove', 'params')).toMatchObject([{ name: 'greeting', value: 'kia ora' }]);
      const watch = await c.follow();
      await c.ask('grove', 'join', '--instead', invite);
      expect(await statusOf(c)).toMatchObject({ leader_fp: b.fingerprint, current_seq: 1 });
      await b.ask('grove', 'param', 'set', 'greeting', 'haere mai');
      await watch.event(({ type, seq }) => type === 'grove.param-applied' && seq === 2, 'the next value');
    },
  );

  // g[verify membership.instead]
  it('takes back a member that knows another recovery key, when that member joins it anew', async () => {
    const [a, b] = await grove('a', 'b');
    if (a === undefined || b === undefined) throw new Error('two nodes');
    await a.stop();
    cpSync(place.directory('a'), place.directory('backup'), { recursive: true });
    const first = await place.start('a', { listen: a.listening });
    const { seq } = (await first.ask('grove', 'recovery-key', 'create', `${place.path}/one`)) as {
      seq: number;
    };
    await reaches(await b.follow(''), seq);
    await Promise.all([first.stop(), b.stop()]);

    const restored = await place.start('backup', { listen: a.listening });
    await restored.ask('grove', 'recovery-key', 'create', `${place.path}/two`, '--accept=holding');
    const { invite } = (await restored.ask('grove', 'invite', 'b')) as { invite: string };
    const again = await place.start('b', { listen: b.listening });
    const watch = await again.follow('');
    await watch.event(({ reason }) => reason === 'recovery_key_differs', 'the refusal');
    await again.ask('grove', 'join', '--instead', invite);
    const changed = (await restored.ask('grove', 'param', 'set', 'greeting', 'kia ora')) as { seq: number };
    await reaches(watch, changed.seq);
    // A second time is no mistake.
    expect(await again.ask('grove', 'join', '--instead', invite)).toMatchObject({ already_member: true });
  });

  // g[verify membership.instead]
  // In a short run, `actors/change-groves.test.ts` shows this.
  longRun.it('is not lost to a node whose join of another grove fails', async () => {
    const [a, b] = await grove('a', 'b');
    const other = await place.start('other');
    if (a === undefined || b === undefined) throw new Error('two nodes');
    await other.ask('grove', 'init', '--label', 'other');
    const { invite } = (await other.ask('grove', 'invite', a.fingerprint, 'a')) as { invite: string };
    const { exitCode, stderr } = await b.ctl('grove', 'join', '--instead', invite);
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining('back in its grove')]);
    expect(await statusOf(b)).toMatchObject({ leader_fp: a.fingerprint });
  });
});
