/** What a trial does for the programs that follow a param with `node.watch`. */
import { beforeEach, describe, expect, it } from 'vitest';
import { knownReports } from '../../../../src/node/operator/grove-view.ts';
import type { TestNode } from '../../../actors/test-grove.ts';
import {
  actor,
  apply,
  bakeMs,
  canaries,
  formGrove,
  grove,
  install,
  job,
  leader,
  needsForce,
  one,
  optionsOf,
  other,
  partsOf,
  release,
  replaceNode,
  reported,
  seen,
  settings,
  shop,
  startAgain,
  status,
  two,
} from './trial-grove.ts';

beforeEach(formGrove);

const flag = (value: string, on?: string) => ({ ...release(value, on), name: 'flag' });
const manyNames = Array.from({ length: 2_000 }, (_, index) => `name-${index}`);
const noted = (text: string) => ({
  ok: true,
  value: { notes: expect.arrayContaining([expect.stringContaining(text)]) },
});
const flags = () => [one, two, other].map((node) => node.param('flag'));

/** Returns the function that ends the watchers. */
function watch(nodes: readonly TestNode[], names = ['flag']): () => void {
  const ends = nodes.map(({ system }) => system.noteWatched(names));
  grove.advance(10_000);
  return () => {
    for (const end of ends) end();
    grove.advance(10_000);
  };
}

// g[verify trial.watchers]
describe('a change that only watchers follow', () => {
  it('is tried on one of them for the whole bake time, and not on the leader', async () => {
    watch([leader, two, other]);
    expect(await apply({ set: [flag('on')], ...job })).toMatchObject(noted('proves only that it arrives'));
    grove.advance(bakeMs - 5_000);
    expect(flags()).toEqual([null, 'on', null]);
    expect(await seen(two)).toMatchObject({ state: 'confirmed' });
    grove.advance(20_000);
    expect(flags()).toEqual(['on', 'on', 'on']);
  });

  it('is tried on the leader if only the leader watches', async () => {
    watch([leader]);
    await apply({ set: [flag('on')], ...job });
    expect(await canaries()).toEqual(['node-1']);
  });

  it('is tried for each group, and a secret only on its readers', async () => {
    watch([one, two, other], ['flag', 'password']);
    const groups = [
      { name: 'north', members: ['node-2', 'node-3'] },
      { name: 'south', members: ['node-4'] },
    ];
    await apply({ groups });
    await apply({ set: [flag('a', 'north'), flag('b', 'south')], ...job });
    expect(await canaries()).toEqual(['node-2', 'node-4']);
    grove.advance(2 * bakeMs);
    const password = { name: 'password', value: 'x', secret: true, for: ['node-3'] };
    expect(await settings().set({ ...password, ...job }, actor)).toMatchObject({ ok: true });
    expect(await canaries()).toEqual(['node-3']);
  });

  it('bakes on, no longer and no shorter, when the watcher ends and another begins', async () => {
    const end = watch([one]);
    await apply({ set: [flag('on')], ...job });
    end();
    watch([other]);
    grove.advance(bakeMs - 25_000);
    expect(await status()).toMatchObject({ state: 'baking' });
    grove.advance(15_000);
    expect(reported()).not.toContain('paused');
    expect(await status()).toMatchObject({ state: 'promoted' });
  });

  it.each([
    ['with its watcher', false],
    ['after its watcher', true],
  ])('bakes on when the node stops %s', async (_when, endsFirst) => {
    const end = watch([one]);
    await apply({ set: [flag('on')], ...job });
    grove.advance(5_000);
    if (endsFirst) end();
    await one.stop();
    grove.advance(bakeMs - 25_000);
    expect(await status()).toMatchObject({ state: 'baking' });
    grove.advance(40_000);
    expect(await status()).toMatchObject({ state: 'promoted' });
  });

  it('passes over a watcher that has ended, and prefers a listed name to a list that is too long', async () => {
    watch([one])();
    watch([two], manyNames);
    watch([other]);
    await apply({ set: [flag('on')], ...job });
    expect(await canaries()).toEqual(['node-4']);
    grove.advance(2 * bakeMs);
    await apply({ set: [{ name: 'name-1999', value: 'on' }], ...job });
    expect(await canaries()).toEqual(['node-3']);
  });

  it('is neither refused nor left out when no member of the trial watches', async () => {
    watch([other]);
    const named = await apply({ set: [flag('a')], ...job, try_on: ['node-2'] });
    expect(named).toMatchObject(noted('none is in the trial'));
  });

  // g[verify trial.unwatched]
  it.each([[1], [['node-4']]])(
    'meets a guard if none of them runs, and is promoted once that is accepted, on %j',
    async (try_on) => {
      watch([other]);
      await other.stop();
      grove.advance(5_000);
      const request = { set: [flag('b')], ...job, try_on };
      expect(await apply(request)).toMatchObject({
        reason: { details: { guards: [{ code: 'unwatched' }] } },
      });
      expect(await apply({ ...request, accept: ['unwatched'] })).not.toHaveProperty('value.left_out');
      grove.advance(15_000);
      expect(await status()).toMatchObject({ state: 'promoted' });
    },
  );

  // g[verify trial.unwatched]
  it("meets no guard for a site's own value while another site tries that param", async () => {
    watch([one, other]);
    await other.stop();
    grove.advance(5_000);
    expect(await apply({ set: [flag('a', 'node-2'), flag('b', 'node-4')], ...job })).toMatchObject({
      ok: true,
    });
  });

  it('goes in waves, none of which waits for a watcher that is off', async () => {
    watch([one, two, other]);
    await other.stop();
    grove.advance(5_000);
    await apply({ set: [flag('on')], ...job, waves: [{ percent: 100 }, ['node-4']] });
    expect(await canaries()).toEqual(['node-2']);
    grove.advance(bakeMs + 15_000);
    expect(await canaries()).toEqual(['node-2', 'node-3']);
    grove.advance(bakeMs + 15_000);
    expect(await status()).toMatchObject({ state: 'promoted' });
  });

  it('is refused beside a running trial', async () => {
    watch([one, two], ['flag', 'motd']);
    await apply({ set: [flag('on')], ...job });
    for (const try_on of [1, ['node-2']])
      expect(await settings().set({ name: 'motd', value: 'hi', ...job, try_on }, actor)).toMatchObject({
        reason: { code: 'operation_in_progress' },
      });
  });

  it('does not pass when its watcher vanishes without a goodbye', async () => {
    watch([one, two]);
    await apply({ set: [flag('on')], ...job });
    grove.advance(5_000);
    await one.crash();
    grove.advance(16 * 60_000);
    expect(await status()).toMatchObject({ state: 'paused', members: [{ state: 'silent' }] });
    expect(two.param('flag')).toBeNull();
  });
});

/** Starts the node's next process, whose program watches these names. It watches nothing without `names`. */
async function restart(node: TestNode, after: 'crash' | 'close', names?: string[]): Promise<void> {
  await node.stop();
  const next = grove.node(node.number, {
    ...optionsOf(node.number),
    wrapStore: (store) => ({ ...store, wasInterrupted: after === 'crash' }),
  });
  replaceNode(node, next);
  if (names !== undefined) next.system.noteWatched(names);
  grove.advance(5_000);
}

// g[verify trial.watchers]
describe('a watcher that restarts in its trial', () => {
  const tryFlag = async (more = {}) => {
    await apply({ set: [flag('on')], ...job, ...more });
    grove.advance(2_000);
  };
  const setbacks = async () => (await status()).setbacks ?? [];

  it.each([
    ['watches at once', ['flag']],
    ['crashes as soon as it watches', undefined],
  ])('aborts it at the third crash, and the value is remembered, if it %s', async (_how, names) => {
    watch([one, two]);
    await tryFlag();
    for (const count of [1, 2]) {
      await restart(one, 'crash', names);
      expect(await setbacks()).toHaveLength(count);
    }
    await restart(one, 'crash', names);
    expect(await status()).toMatchObject({
      state: 'aborted',
      reason: expect.stringContaining('node-2 restarted after a crash'),
    });
    expect(flags()).toEqual([null, null, null]);
    expect(await apply({ set: [flag('on')] })).toMatchObject(needsForce('after a crash'));
  });

  it('causes no setback by an orderly restart, or by a crash before the trial', async () => {
    await restart(one, 'crash', ['flag']);
    await tryFlag();
    for (let count = 0; count < 3; count += 1) await restart(one, 'close', ['flag']);
    expect(await setbacks()).toEqual([]);
    await one.stop();
    grove.advance(bakeMs + 15_000);
    expect(await status()).toMatchObject({ state: 'promoted' });
  });

  it('causes no setback if it watches only other names', async () => {
    watch([one], ['motd']);
    await tryFlag({ try_on: ['node-2'] });
    await restart(one, 'crash', ['motd']);
    expect(await setbacks()).toEqual([]);
  });

  it.each(['crash', 'close'] as const)(
    'pauses it by staying away after a reported crash, if its last restart followed a %s',
    async (last) => {
      watch([one]);
      await tryFlag();
      await restart(one, 'crash', ['flag']);
      await restart(one, last, ['flag']);
      await one.stop();
      grove.advance(16 * 60_000);
      expect(await status()).toMatchObject({ state: 'paused', members: [{ state: 'silent' }] });
    },
  );

  it('counts each crash once, also across a restart of the leader, and also beside an app', async () => {
    await install(shop(), [one]);
    watch([one], ['release']);
    await apply({ set: [release('1.6')], ...job });
    grove.advance(10_000);
    await restart(one, 'crash', ['release']);
    expect(await setbacks()).toHaveLength(1);
    await leader.stop();
    startAgain(leader);
    grove.advance(30_000);
    expect(await setbacks()).toHaveLength(1);
  });

  it('aborts it also when the watcher is the leader', async () => {
    watch([leader]);
    await tryFlag();
    for (let count = 0; count < 3; count += 1) await restart(leader, 'crash', ['flag']);
    expect(await status()).toMatchObject({ state: 'aborted' });
  });
});

// g[verify trial.watchers]
describe('a change that apps and watchers follow', () => {
  beforeEach(async () => {
    await install(shop(), [other]);
    watch([one, two], ['release']);
  });

  it('is tried in the app first, and on watchers up to the wanted number', async () => {
    expect(await apply({ set: [release('1.6')], ...job })).toMatchObject(noted('none is in the trial'));
    expect(await canaries()).toEqual(['node-4']);
    await apply({ set: [release('1.7')], ...job, try_on: 2 });
    expect(await canaries()).toEqual(['node-2', 'node-4']);
  });

  it('still needs the evidence of the app', async () => {
    expect(await settings().set({ ...release('1.6'), ...job, try_on: ['node-2'] }, actor)).toMatchObject({
      reason: { details: { untested: ['release'] } },
    });
  });
});

// g[verify trial.watched-names]
it('sends few reports for a program that begins and ends watchers in a loop', () => {
  grove.advance(bakeMs);
  const counts = new Set<number | undefined>();
  for (let round = 0; round < 100; round += 1) {
    const end = one.system.noteWatched(['flag']);
    for (const act of [end, () => {}]) {
      grove.advance(4_000);
      counts.add(knownReports(partsOf(leader)).known.get(one.fingerprint)?.report.count);
      act();
    }
  }
  expect(counts.size).toBe(13);
});
