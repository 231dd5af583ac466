/** Which members a trial chooses, and which of them it needs before a promotion. */
import { beforeEach, describe, expect, it } from 'vitest';
import { paramOf } from '../../apps/actors/app-fixture.ts';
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
  other,
  ranWith,
  release,
  settings,
  shop,
  startAgain,
  status,
  step,
  tryRelease,
  two,
} from './trial-grove.ts';

beforeEach(formGrove);

// g[verify trial.evidence] g[verify trial.choice]
describe('the evidence for a change', () => {
  const both = [release('1.6', 'north'), release('1.7', 'south')];

  beforeEach(async () => {
    const { confirm: _confirm, ...unguarded } = shop();
    await install(unguarded, [one]);
    await install(shop(), [two, other]);
    await apply({
      groups: [
        { name: 'north', members: ['node-2', 'node-3'] },
        { name: 'south', members: ['node-4'] },
      ],
    });
  });

  it('comes from members of each level, those with a health check first', async () => {
    await apply({ set: both, ...job });
    expect(await canaries()).toEqual(['node-3', 'node-4']);
  });

  it('is missing without a reachable member: the trial is refused, and when forced it is never promoted by itself', async () => {
    expect(await apply({ set: both, ...job, try_on: ['north'] })).toMatchObject(
      needsForce('release on south'),
    );
    await other.stop();
    grove.advance(5_000);
    const onBoth = { set: both, ...job, try_on: ['north', 'south'] };
    expect(await apply(onBoth)).toMatchObject(needsForce('release on south'));
    expect(await settings().set({ ...release('1.7', 'south'), ...job }, actor)).toMatchObject(
      needsForce('release on south'),
    );
    await apply({ ...onBoth, accept: ['untried'] });
    startAgain(other);
    grove.advance(2 * bakeMs);
    expect(await status()).toMatchObject({ state: 'passed', promotes: false });
  });

  // g[verify trial.left-out]
  it("is missing for a group that is off: a file's value for it is left out until a member is back, and the rest is promoted", async () => {
    await other.stop();
    grove.advance(5_000);
    const leftOut = (is_new: boolean) => ({
      value: { left_out: [{ name: 'release', group: 'south', is_new }] },
    });
    expect(await apply({ set: both, ...job, dry_run: true })).toMatchObject(leftOut(false));
    expect(await apply({ set: both, ...job })).toMatchObject(leftOut(true));
    grove.advance(bakeMs + 20_000);
    expect(ranWith(one)).toEqual(['1.5', '1.6']);
    expect(await apply({ set: both, ...job })).toMatchObject(leftOut(false));
    expect(await apply({ set: [release('1.8', 'south')], ...job })).toMatchObject(leftOut(true));
    startAgain(other);
    grove.advance(bakeMs);
    expect(ranWith(other)).not.toContain('1.7');
    expect(await apply({ set: both, ...job })).not.toHaveProperty('value.left_out');
    expect(await canaries()).toEqual(['node-4']);
  });

  // g[verify trial.left-out]
  describe('is missing for a group that is off, which keeps what it runs', () => {
    const leftOut = (is_new: boolean) => ({
      value: { left_out: [{ name: 'release', group: 'south', is_new }] },
    });
    const first = { set: [release('2.0'), release('1.7', 'south')], ...job };

    async function switchOff(): Promise<void> {
      grove.advance(20_000);
      await other.stop();
      grove.advance(5_000);
    }

    function releaseOnReturn() {
      startAgain(other);
      grove.advance(bakeMs);
      return other.param('release');
    }

    it("when a file changes the grove's value and gives the group its first", async () => {
      await switchOff();
      expect(await apply(first)).toMatchObject(leftOut(true));
      const { id } = await status();
      expect(await apply(first)).toMatchObject(leftOut(false));
      grove.advance(bakeMs + 20_000);
      expect(await status()).toMatchObject({ id, state: 'promoted' });
      expect(ranWith(one)).toEqual(['1.5', '2.0']);
      expect(await apply(first)).toMatchObject(leftOut(false));
      expect(releaseOnReturn()).toBe('1.5');
      await apply(first);
      grove.advance(bakeMs + 20_000);
      expect(other.param('release')).toBe('1.7');
    });

    it('and whose value is not blamed when the rest fails', async () => {
      await switchOff();
      await apply({ ...first, set: [release('fails confirm'), release('1.7', 'south')] });
      grove.advance(bakeMs);
      expect((await status()).state).toBe('aborted');
      expect(await apply({ set: [release('1.5', 'south')] })).toMatchObject({ ok: true });
    });

    it('when the grove has no value to hold it at', async () => {
      await apply({ unset: ['release'] });
      await switchOff();
      expect(await apply(first)).toMatchObject({
        value: { changes: [], left_out: [{}, { group: 'south' }] },
      });
    });

    it('when a file removes its value, while removing the group is refused as in any trial', async () => {
      await apply({ set: [release('1.7', 'south')] });
      await switchOff();
      const groups = [{ name: 'north', members: ['node-2', 'node-3'] }];
      expect(await apply({ set: [release('2.0')], groups, prune: true, ...job })).toMatchObject({
        reason: { message: expect.stringContaining('publish the change of groups first') },
      });
      const file = { set: [release('2.0')], unset: [{ name: 'release', on: 'south' }], ...job };
      expect(await apply(file)).toMatchObject(leftOut(true));
      grove.advance(bakeMs + 20_000);
      expect(ranWith(one)).toEqual(['1.5', '2.0']);
      expect(await apply(file)).toMatchObject(leftOut(false));
      expect(releaseOnReturn()).toBe('1.7');
    });

    it("when a file moves the group's value to the grove, and nobody can try that", async () => {
      await apply({ set: [release('1.6', 'north'), release('1.7', 'south')] });
      await settings().removeFromGroup({ group: 'north', members: ['node-2'] }, actor);
      await one.stop();
      await switchOff();
      await apply({ set: [release('1.7')], unset: [{ name: 'release', on: 'south' }], ...job });
      grove.advance(bakeMs + 20_000);
      expect(releaseOnReturn()).toBe('1.7');
    });
  });

  // g[verify trial.own-value]
  it.each([1, ['north']])(
    'is not needed for the own value of a member that is off, with --try-on %j',
    async (try_on) => {
      await other.stop();
      grove.advance(5_000);
      for (const set of [[release('own', 'node-4')], [release('own again', 'node-4'), release('1.6')]]) {
        expect(await apply({ set, ...job, try_on })).toMatchObject({ ok: true });
        grove.advance(bakeMs + 20_000);
        expect((await status()).state).toBe('promoted');
      }
      startAgain(other);
      grove.advance(bakeMs);
      expect(ranWith(other)).toContain('own again');
    },
  );

  it('can be added by a wave to a trial that was forced on members which get no change', async () => {
    await apply({ set: [release('1.7', 'south')], ...job, try_on: ['north'], accept: ['untried'] });
    grove.advance(5_000);
    expect((await status()).state).toBe('paused');
    await settings().widenTrial({ wave: ['south'] }, actor);
    grove.advance(bakeMs + 10_000);
    expect(await status()).toMatchObject({ state: 'passed', promotes: false });
  });

  it('is lost when its member leaves the group', async () => {
    await apply({ set: both, ...job });
    await settings().removeFromGroup({ group: 'north', members: ['node-3'] }, actor);
    grove.advance(5_000);
    expect(await status()).toMatchObject({
      state: 'paused',
      reason: expect.stringContaining('release on north'),
    });
  });
});

// g[verify trial.choice]
it('chooses reachable members whose apps follow a changed param, and the leader last', async () => {
  await install(shop(), [leader, one, two]);
  await install(shop({ follow: { release: 'motto' } }), [other]);
  const choose = async (try_on: number) => {
    expect(await apply({ set: [release(`1.6.${leader.seq}`)], ...job, try_on })).toMatchObject({ ok: true });
    const chosen = await canaries();
    await step('abort', (await status()).id);
    grove.advance(20_000);
    return chosen;
  };
  expect(await choose(2)).toEqual(['node-2', 'node-3']);
  expect(await choose(3)).toEqual(['node-1', 'node-2', 'node-3']);
  await one.stop();
  grove.advance(5_000);
  expect(await choose(1)).toEqual(['node-3']);
});

// g[verify trial.choice] g[verify trial.evidence]
describe('two apps that follow one param', () => {
  const tryOn = (try_on: number | string[]) =>
    settings().set({ name: 'release', value: '1.6', try_on, promote: true }, actor);

  beforeEach(async () => {
    for (const name of ['a', 'b', 'c']) await leader.set(name, 'x');
    const follow = { a: 'a', b: 'b', c: 'c', release: 'release' };
    await install(shop(), [one, two]);
    await install(shop({ name: 'till', params: Object.keys(follow).map((name) => paramOf(name)), follow }), [
      other,
    ]);
  });

  it.each([1, 2])('each have a member in a trial on %i', async (count) => {
    expect(await tryOn(count)).toMatchObject({ ok: true });
    expect((await status()).members.map(({ label }) => label).sort()).toEqual(['node-2', 'node-4']);
  });

  it('are not tried on named members that lack one of them', async () => {
    expect(await tryOn(['node-2'])).toMatchObject({
      reason: { message: expect.stringContaining('runs till, which follows release') },
    });
  });

  it('hold up no trial while the only member with one of them is off', async () => {
    await other.stop();
    grove.advance(5_000);
    expect(await apply({ set: [release('1.6')], ...job })).toMatchObject({ ok: true });
    grove.advance(bakeMs + 20_000);
    expect((await status()).state).toBe('promoted');
  });

  it('pause a trial that lacks one of them', async () => {
    await tryRelease('1.6');
    grove.advance(2 * bakeMs);
    expect(await status()).toMatchObject({ state: 'paused', reason: expect.stringContaining('till') });
  });
});
