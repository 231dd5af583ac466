/** A good change is promoted, and a bad one is aborted: what the apps of whole nodes run meanwhile. */
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { servedNodeOf } from '../../../../src/daemon/control/node-control.ts';
import { readTrial } from '../../../../src/deploy/operate/changes/trial-steps.ts';
import { trialStatusOf } from '../../../../src/deploy/operate/fleet/trial-view.ts';
import { StoreError } from '../../../../src/node/store/index.ts';
import { rollout, type TestNode, until } from '../../../actors/test-grove.ts';
import { create, paramOf } from '../../apps/actors/app-fixture.ts';
import {
  actor,
  bakeMs,
  canaries,
  formGrove,
  grove,
  install,
  leader,
  one,
  optionsOf,
  other,
  partsOf,
  ranWith,
  replaceNode,
  reported,
  seen,
  setLeaderDiskFull,
  settings,
  shop,
  startAgain,
  started,
  status,
  step,
  tryEdit,
  tryRelease,
  two,
} from './trial-grove.ts';

beforeEach(formGrove);

describe('a change that is good', () => {
  // g[verify trial.passed] g[verify trial.shown] g[verify trial.words]
  it('is promoted after its bake time, and reaches no other member before', async () => {
    await install();
    const id = await tryRelease('1.6');
    grove.advance(1_500);
    expect(await seen(one)).toMatchObject({
      state: 'waiting',
      text: expect.stringContaining('on probation'),
    });
    expect(rollout(leader).members.filter(({ is_on_probation }) => is_on_probation)).toHaveLength(2);
    grove.advance(bakeMs - 2_000);
    expect(await status()).toMatchObject({
      ...{ id, state: 'baking', verdict: null },
      changes: [{ name: 'release', old_value: '1.5', new_value: '1.6', tried: true }],
      members: [{ state: 'confirmed' }, { state: 'confirmed' }],
    });
    expect(rollout(leader).sentences.map(({ text }) => text)).toEqual([
      'All 4 members are up to date.',
      expect.stringMatching(
        /^The trial of release on node-2 and node-3 bakes for another \d s; no other member has the change/,
      ),
    ]);
    expect(rollout(one).sentences[1]?.text).toBe(
      'This node tries a change of release, which is not promoted yet.',
    );
    expect(await trialStatusOf(partsOf(one))).toMatchObject({
      reason: { details: { leader_fp: leader.fingerprint } },
    });
    expect(ranWith(other)).toEqual(['1.5']);

    grove.advance(20_000);
    expect(await status()).toMatchObject({ state: 'promoted', verdict: 'passed', ended_seq: id + 2 });
    expect(reported()).toEqual(['started', 'passed', 'promoted']);
    expect(ranWith(other)).toEqual(['1.5', '1.6']);
    expect(one.eventsOfType('OperationStarted')).toHaveLength(2);
  });

  it('is promoted in a grove of 2,000 members, of which those outside the trial never answer', async () => {
    await install();
    const newcomers = Array.from({ length: 1_996 }, (_, index) => ({
      fp: index.toString(16).padStart(64, '0'),
      wanted: `site-${index}`,
      isNumbered: false,
    }));
    expect(await leader.change({ kind: 'enrol', newcomers })).toMatchObject({ ok: true });
    await tryRelease('1.6');
    grove.advance(bakeMs);
    expect([rollout(leader).members.length, ranWith(other)]).toEqual([2_000, ['1.5']]);
    grove.advance(20_000);
    expect([reported(), ranWith(other)]).toEqual([
      ['started', 'passed', 'promoted'],
      ['1.5', '1.6'],
    ]);
  });

  it('waits for an operator when it is not to be promoted, and other changes go on meanwhile', async () => {
    await install();
    const id = await tryRelease('1.6', false);
    for (let round = 0; round < 20; round += 1) {
      await leader.set('motto', `${round}`);
      grove.advance(5_000);
    }
    expect(await status()).toMatchObject({ state: 'passed', next: expect.stringContaining('trial promote') });
    expect(other.param('release')).toBe('1.5');
    await step('promote', id);
    grove.advance(1_000);
    expect(other.param('release')).toBe('1.6');
  });

  // g[verify trial.report]
  it('fixes an app that failed before, and is not aborted by another app that fails', async () => {
    await leader.set('release', 'breaks on_change');
    const { confirm: _confirm, ...unguarded } = shop();
    await install(unguarded, [one]);
    await install({ ...unguarded, rest_ms: 20_000 }, [two]);
    await leader.set('motto', 'breaks on_change');
    await install({ ...unguarded, name: 'till', follow: { release: 'motto' } }, [one]);
    const before = one.hooks.manner;
    one.hooks.manner = (run) => ({ ...before(run), ms: 8_000 });
    await tryRelease('1.6');
    grove.advance(4 * bakeMs);
    expect(reported()).toEqual(['started', 'passed', 'promoted']);
  });

  // g[verify trial.verdict]
  it('passes on the word of one member when the other has no such app, and pauses when none has', async () => {
    await install(shop(), [other]);
    const id = await tryRelease('1.6');
    grove.advance(5_000);
    expect(await status()).toMatchObject({ state: 'paused', reason: expect.stringContaining('no evidence') });
    await install(shop(), [one]);
    await step('resume', id);
    grove.advance(bakeMs + 10_000);
    expect(await status()).toMatchObject({ state: 'promoted' });
    expect(await seen(two)).toMatchObject({ state: 'no-evidence' });
  });

  it('is not paused for an app that its member has yet to report', async () => {
    await install(shop(), [other]);
    await create(one, shop());
    await tryRelease('1.6');
    grove.advance(2 * bakeMs);
    expect(reported()).toEqual(['started', 'passed', 'promoted']);
  });

  // g[verify report.apps]
  it('leaves no member applying that is slow to note the promotion of a secret', async () => {
    const secrets = [{ name: 'key', kind: 'password' as const }];
    await leader.change({ kind: 'settings', secrets }, { secretValues: ['the key from before'] });
    await install(shop({ params: [paramOf('key', { secret: true })], follow: { key: 'key' } }));
    const id = await tryEdit({ secrets }, false, ['the key that is tried']);
    grove.advance(bakeMs + 20_000);
    vi.spyOn(one.store.apps, 'changeSafety').mockImplementationOnce(() => {
      throw new StoreError('disk_full', 'the disk is full');
    });
    await step('promote', id);
    const state = () => rollout(leader).members.find(({ label }) => label === 'node-2')?.state;
    grove.advance(5_000);
    expect(state()).toBe('applying');
    grove.advance(10_000);
    expect(state()).toBe('up-to-date');
  });

  it('gives a secret to the members of the trial alone, until it is promoted', async () => {
    const secrets = [{ name: 'key', kind: 'password' as const }];
    await leader.change({ kind: 'settings', secrets }, { secretValues: ['the key from before'] });
    await install(shop({ params: [paramOf('key', { secret: true })], follow: { key: 'key' } }));
    await tryEdit({ secrets }, true, ['the key that is tried']);
    const keysOf = ({ hooks }: TestNode) => [
      ...new Set(hooks.runs.map(({ input }) => (input.params as { key: string }).key)),
    ];
    grove.advance(bakeMs);
    expect([keysOf(one), keysOf(other)]).toEqual([
      ['the key from before', 'the key that is tried'],
      ['the key from before'],
    ]);
    expect(JSON.stringify(await status())).not.toContain('the key');
    grove.advance(20_000);
    expect(keysOf(other)).toContain('the key that is tried');
    expect(one.eventsOfType('OperationStarted')).toHaveLength(2);
  });
});

describe('a change that is bad', () => {
  // g[verify trial.failed]
  it('is undone and aborted, and no other member runs it, also not one that comes back in the middle', async () => {
    await install();
    await other.stop();
    await tryRelease('breaks confirm');
    grove.advance(1_000);
    startAgain(other);
    grove.advance(8_000);
    expect(other.seq).toBe(leader.seq);
    grove.advance(4_000);
    const reason = expect.stringMatching(/^node-\d undid release: the health check failed/);
    expect(await status()).toMatchObject({ state: 'aborted', verdict: 'failed', reason });
    expect(leader.eventsOfType('grove.trial-aborted')).toMatchObject([{ reason }]);
    expect([one, two].map((node) => node.eventsOfType('AppRolledBack').length)).toEqual([1, 1]);
    expect(ranWith(other)).toEqual([]);

    grove.advance(20_000);
    // The first value, the tried one and the undo: the abort runs nothing.
    expect([one, two].map((node) => node.eventsOfType('OperationStarted').length)).toEqual([3, 3]);
    expect(rollout(leader)).toMatchObject({
      up_to_date: 4,
      sentences: [{ mood: 'good' }, { mood: 'bad', text: expect.stringContaining('aborted the trial') }],
    });
    await leader.stop();
    expect(await status(started(leader))).toMatchObject({ state: 'aborted', verdict: 'failed', reason });
  });

  // g[verify trial.shown]
  it('is not said to run on a member after the abort', async () => {
    await install();
    const id = await tryRelease('1.6');
    grove.advance(1_500);
    await step('abort', id);
    grove.advance(20_000);
    expect(await seen(one)).toMatchObject({
      text: expect.stringMatching(/^when the trial ended: .*probation/),
    });
  });

  it('is aborted when an app without a health check fails with it, or cannot take it', async () => {
    const { confirm: _confirm, ...unguarded } = shop({ params: [paramOf('release', { pattern: '[^!]*' })] });
    await install(unguarded);
    for (const [value, reason] of [
      ['breaks on_change', /shop failed .*on_change exited with 1/],
      ['1.6!', /shop cannot take the value of release/],
    ] as const) {
      await tryRelease(value);
      grove.advance(20_000);
      expect(await status()).toMatchObject({ state: 'aborted', reason: expect.stringMatching(reason) });
      expect(rollout(leader).up_to_date).toBe(4);
    }
  });

  // g[verify trial.health]
  it.each([
    ['in the middle of the bake time', bakeMs / 2],
    ['just before the question', bakeMs + 2_200],
  ])('is aborted when its health check begins to fail %s', async (_when, afterMs) => {
    await install();
    await tryRelease('1.6');
    grove.advance(afterMs);
    expect(await status()).toMatchObject({ state: 'baking' });
    // The check fails slowly, so the member answers the question before it knows.
    two.hooks.manner = ({ environment }) =>
      environment.PARAM_RELEASE === '1.6' ? { ms: 4_000, exitCode: 7 } : {};
    grove.advance(40_000);
    expect(await status()).toMatchObject({
      state: 'aborted',
      reason: expect.stringMatching(/^node-3 undid release: the health check failed.*exited with 7$/),
    });
    const runs = two.hooks.runs.length;
    grove.advance(bakeMs);
    expect(two.hooks.runs).toHaveLength(runs);
  });

  // g[verify trial.steps]
  it('is aborted as soon as the disk of the leader takes the abort', async () => {
    await install();
    await tryRelease('breaks confirm');
    setLeaderDiskFull(true);
    grove.advance(bakeMs);
    expect(await status()).toMatchObject({
      state: 'paused',
      verdict: 'failed',
      reason: expect.stringContaining('refused'),
    });
    setLeaderDiskFull(false);
    grove.advance(bakeMs);
    expect(await status()).toMatchObject({
      state: 'aborted',
      reason: expect.stringContaining('undid release'),
    });
  });
});

// g[verify trial.other-failures]
describe('after a promotion', () => {
  const { confirm: _confirm, ...unguarded } = shop();

  beforeEach(async () => {
    await leader.set('motto', 'breaks on_change');
    await install(unguarded);
    await install({ ...unguarded, name: 'till', follow: { release: 'motto' } }, [one, other]);
  });

  it('a member fails otherwise once the apps with the promoted value have run well', async () => {
    const id = await tryRelease('1.6', false);
    grove.advance(10_000);
    const before = other.hooks.manner;
    other.hooks.manner = (run) => ({
      ...before(run),
      ms: run.environment.PARAM_RELEASE === '1.6' ? 8_000 : 0,
    });
    await step('promote', id);
    grove.advance(5_000);
    expect((await status()).failing_otherwise).toEqual(['node-2']);
    grove.advance(20_000);
    expect((await status()).failing_otherwise?.toSorted()).toEqual(['node-2', 'node-4']);
  });

  it('a member does not, if the promoted value breaks one app while another is fixed', async () => {
    const id = await tryRelease('1.6', false);
    grove.advance(10_000);
    other.hooks.manner = ({ environment }) => ({ exitCode: environment.PARAM_RELEASE === '1.6' ? 1 : 0 });
    await step('promote', id);
    grove.advance(5 * bakeMs);
    expect(rollout(leader).members.find(({ label }) => label === 'node-4')?.apps?.failing).toBe(1);
    expect((await status()).failing_otherwise).toEqual(['node-2']);
  });
});

describe('a secret for some readers', () => {
  const keyFor = (...readers: TestNode[]) => ({
    secrets: [{ name: 'key', kind: 'password' as const, for: readers.map(({ fingerprint }) => fingerprint) }],
  });

  beforeEach(async () => {
    await leader.change({ kind: 'settings', ...keyFor(one) }, { secretValues: ['the key from before'] });
    await install(shop({ params: [paramOf('key', { secret: true })], follow: { key: 'key' } }));
  });

  // g[verify levels.unread-secret]
  it('takes no evidence from members that read neither its old nor its new value', async () => {
    await tryEdit(keyFor(one), true, ['the key that is tried']);
    grove.advance(bakeMs + 20_000);
    expect(await status()).toMatchObject({ state: 'promoted', verdict: 'passed' });
    expect((await status()).failing_otherwise?.toSorted()).toEqual(['node-3', 'node-4']);
  });

  // g[verify levels.unread-secret]
  it('gets trial members only from the readers of its old or new value', async () => {
    const secret = { name: 'key', kind: 'password' as const, value: 'the key that is tried' };
    expect(await settings().set({ ...secret, try_on: 3 }, actor)).toMatchObject({ ok: true });
    expect(await canaries()).toEqual(['node-2']);
  });

  it('fails its trial on a member that it takes the secret from', async () => {
    await tryEdit(keyFor(two), true, ['the key that is tried']);
    grove.advance(20_000);
    expect(await status()).toMatchObject({ state: 'aborted', reason: expect.stringMatching(/^node-2/) });
  });

  // g[verify trial.kept-values]
  it('is said to stay with a new reader after the abort, until that member has another value', async () => {
    const id = await tryEdit(keyFor(one, two), true, ['the key that is tried']);
    grove.advance(10_000);
    await step('abort', id);
    grove.advance(10_000);
    const said = expect.stringContaining(
      'no earlier value of key for node-3: apps that took the tried value keep it',
    );
    expect(await status()).toMatchObject({ note: said, text: said });
    await leader.change(
      { kind: 'settings', ...keyFor(one, two) },
      { secretValues: ['a third key for both'] },
    );
    expect((await status()).note).toBeUndefined();
  });
});

// g[verify report.levels] g[verify trial.report]
it('a member whose key is on its way is not up to date, and its app waits without failing the trial', async () => {
  replaceNode(two, grove.node(5, optionsOf(5)));
  await leader.change({ kind: 'invite', member: two.member, groups: ['north'] });
  await tryEdit({ secrets: [{ name: 'key', kind: 'password', on: 'north' }] }, true, [
    'the key of the north',
  ]);
  await two.join(leader);
  await install(shop({ params: [paramOf('key', { secret: true })], follow: { key: 'key' } }), [two]);
  expect(await seen(two)).toMatchObject({ state: 'waiting', text: 'shop waits for the key of key' });
  const status = () => rollout(leader).members.find(({ label }) => label === 'node-5');
  expect(status()).toMatchObject({
    state: 'applying',
    text: 'waits for the key of the secrets, since 12:00',
    groups: ['north'],
  });
  await leader.change({ kind: 'share-keys' });
  grove.advance(bakeMs + 20_000);
  expect([status()?.state, reported()]).toEqual(['up-to-date', ['started', 'passed', 'promoted']]);
});

it('an aborted trial keeps the output that made it fail, for every role but read', async () => {
  const before = one.hooks.manner;
  one.hooks.manner = (run) => ({ ...before(run), output: 'no such release' });
  await install(shop({ tell_leader: true }), [one]);
  await tryRelease('confirm');
  grove.advance(2 * bakeMs);
  const node = servedNodeOf({ ...partsOf(leader), startedMs: 0, loopbackOnly: true });
  const asked = (role: 'read' | 'publish') => until(grove, readTrial({ node, role }));
  const outputs = [{ app: 'shop', fingerprint: one.fingerprint, output: 'no such release' }];
  expect(await asked('publish')).toMatchObject({ value: { trial: { state: 'aborted', outputs } } });
  expect(JSON.stringify(await asked('read'))).not.toContain('no such release');
});
