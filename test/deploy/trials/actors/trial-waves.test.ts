/** The bake time of a trial, and its waves. */
import { beforeEach, describe, expect, it } from 'vitest';
import { createPureSigner } from '../../../support/pure-signer.ts';
import { paramOf } from '../../apps/actors/app-fixture.ts';
import {
  actor,
  apply,
  bakeMs,
  byValue,
  canaries,
  formGrove,
  grove,
  install,
  job,
  leader,
  needsForce,
  one,
  other,
  ranWith,
  release,
  reported,
  settings,
  shop,
  startAgain,
  status,
  tryRelease,
  two,
} from './trial-grove.ts';

beforeEach(formGrove);

// g[verify trial.bake]
describe('the bake time', () => {
  beforeEach(() => install());

  function failOneCheck(): void {
    two.hooks.manner = () => {
      byValue(two.hooks);
      return { exitCode: 1 };
    };
  }

  it('begins again at a failed check and at a restart, and the third fails the trial', async () => {
    await tryRelease('1.6');
    grove.advance(bakeMs - 10_000);
    failOneCheck();
    grove.advance(bakeMs - 10_000);
    await one.crash();
    startAgain(one);
    grove.advance(bakeMs - 10_000);
    expect(await status()).toMatchObject({
      state: 'baking',
      setbacks: ['a health check failed on node-3', 'node-2 restarted'],
    });
    failOneCheck();
    grove.advance(5_000);
    expect(await status()).toMatchObject({ state: 'aborted', verdict: 'failed' });
  });

  // g[verify trial.restart]
  it('begins again after a restart of the leader, which counts each earlier setback once', async () => {
    await tryRelease('1.6');
    for (let round = 0; round < 2; round += 1) {
      grove.advance(bakeMs - 10_000);
      failOneCheck();
      grove.advance(3_000);
      await leader.crash();
      startAgain(leader);
    }
    grove.advance(bakeMs - 5_000);
    expect(await status()).toMatchObject({ state: 'baking', setbacks: { length: 2 } });
    expect(await settings().resumeTrial({}, actor)).toMatchObject({ value: { changes: [] } });
    grove.advance(30_000);
    expect([reported(), other.param('release')]).toEqual([['passed', 'promoted'], '1.6']);
    expect(await settings().resumeTrial({}, actor)).toMatchObject({ ok: true });
  });

  it('never begins for a member that keeps restarting before it confirms, which fails the trial', async () => {
    await install(shop({ name: 'till', rest_ms: 10 * bakeMs }), [one]);
    await tryRelease('1.6');
    grove.advance(10_000);
    for (let restarts = 0; restarts < 4; restarts += 1) {
      expect((await status()).state).toBe('confirming');
      await one.crash();
      startAgain(one);
      grove.advance(10_000);
    }
    expect(await status()).toMatchObject({
      state: 'aborted',
      reason: expect.stringContaining('node-2 restarted'),
    });
  });

  // g[verify trial.methods]
  it('gives a pass that lasts while the members do, and without a pass a promotion needs force', async () => {
    await tryRelease('1.6', false);
    grove.advance(bakeMs + 10_000);
    expect((await status()).state).toBe('passed');
    await two.stop();
    grove.advance(5_000);
    expect(await settings().promoteTrial({}, actor)).toMatchObject(needsForce('waits for node-3'));
    expect(await settings().promoteTrial({ accept: ['not-passed'] }, actor)).toMatchObject({ ok: true });
  });
});

// g[verify trial.waves]
describe('a trial in waves', () => {
  beforeEach(async () => {
    await install(shop(), [leader, one, two, other]);
    await apply({ set: [release('1.6')], ...job, waves: [['node-4'], { percent: 50 }, { percent: 75 }] });
  });

  it('bakes each wave that adds a member, also after a restart of the leader', async () => {
    grove.advance(bakeMs + 10_000);
    expect(await canaries()).toEqual(['node-2', 'node-4']);
    await leader.crash();
    startAgain(leader);
    grove.advance(bakeMs + 20_000);
    expect((await status()).waves).toEqual([
      { name: 'first members', state: 'done', members_count: 1 },
      { name: 'node-4', state: 'done', members_count: 2 },
      { name: '75%', state: 'current', members_count: 3 },
    ]);
    grove.advance(bakeMs);
    expect(leader.param('release')).toBe('1.6');
  });

  it('loses no planned wave when two operators widen it at once', async () => {
    await Promise.all([settings().widenTrial({}, actor), settings().widenTrial({}, actor)]);
    const names = (await status()).waves?.map(({ name }) => name) ?? [];
    expect(names).toEqual([...new Set(names)]);
  });

  it('is widened by hand, and aborted for all when the new wave fails', async () => {
    other.hooks.manner = ({ environment }) => ({ exitCode: Number(environment.PARAM_RELEASE === '1.6') });
    expect(await settings().widenTrial({}, actor)).toMatchObject({
      value: { changes: [{ change: 'trial-widened' }] },
    });
    grove.advance(20_000);
    expect([reported(), one.param('release'), ranWith(two)]).toEqual([
      ['started', 'widened', 'aborted'],
      '1.5',
      ['1.5'],
    ]);
  });

  it('is not promoted by another leader, which does not know the waves', async () => {
    await leader.change({ kind: 'recovery-key', key: createPureSigner('a4'.repeat(32)).publicKey });
    await leader.change({ kind: 'hand-over', fp: two.fingerprint });
    grove.advance(35_000);
    await settings(two).resumeTrial({}, actor);
    grove.advance(bakeMs + 10_000);
    expect(await status(two)).toMatchObject({ state: 'passed' });
  });
});

it('a tried secret reaches the members of a later wave', async () => {
  const key = (value: string) => ({ name: 'key', value, secret: true });
  await apply({ set: [key('the earlier one')] });
  await install(shop({ params: [paramOf('key', { secret: true })], follow: { key: 'key' } }));
  await apply({ set: [key('the tried one')], ...job, waves: [1] });
  grove.advance(2 * bakeMs + 20_000);
  expect(reported()).toEqual(['started', 'widened', 'passed', 'promoted']);
});
