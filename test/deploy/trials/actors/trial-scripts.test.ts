/** What a trial does for a value that no app or program follows, and that a script may read with `get`. */
import { beforeEach, describe, expect, it } from 'vitest';
import { signerOf } from '../../../actors/test-grove.ts';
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
  release,
  settings,
  shop,
  status,
  two,
} from './trial-grove.ts';

beforeEach(async () => {
  await formGrove();
  await apply({
    groups: [
      { name: 'south', members: ['node-4'] },
      { name: 'empty', members: [] },
    ],
  });
  grove.advance(20_000);
});

const flag = (on?: string) => ({ ...release('on', on), name: 'flag' });
const flags = () => [leader, one, two, other].map((node) => node.param('flag'));
const noted = (text: string) => ({
  ok: true,
  value: { notes: expect.arrayContaining([expect.stringContaining(text)]) },
});

async function switchOffSouth(): Promise<void> {
  await other.stop();
  grove.advance(5_000);
}

// g[verify trial.scripts]
describe('a value that only scripts read', () => {
  it('is tried on one member for the whole bake time, and then on each wave', async () => {
    expect(await settings().set({ ...flag(), ...job, waves: [1] }, actor)).toMatchObject(
      noted('No app follows the change of flag, so the trial sees only whether its members stay healthy'),
    );
    grove.advance(bakeMs - 5_000);
    expect(flags()).toEqual([null, 'on', null, null]);
    grove.advance(bakeMs);
    expect(flags()).toEqual([null, 'on', 'on', null]);
    grove.advance(30_000);
    expect(flags()).toEqual(['on', 'on', 'on', 'on']);
  });

  it('is tried on a member of each level, and shares the members that apps need', async () => {
    await install(shop(), [two]);
    await apply({ set: [release('1.6'), flag(), flag('south')], ...job });
    expect(await canaries()).toEqual(['node-3', 'node-4']);
  });

  it('is tried on one member if several get a value of their own', async () => {
    await apply({ set: [flag('node-3'), flag('node-4')], ...job });
    expect(await canaries()).toEqual(['node-3']);
  });

  it('is not tried on a member where the rest of the change would wait for a window', async () => {
    await leader.set('hours', '19:00-06:00');
    await install(shop(), [one]);
    await install(shop({ window: 'hours' }), [other]);
    expect(await apply({ set: [release('1.6'), flag('south')], ...job })).toMatchObject(
      noted('is not tried'),
    );
    expect(await canaries()).toEqual(['node-2']);
  });

  it('waits for a running trial', async () => {
    await install();
    await apply({ set: [release('1.6')], ...job });
    expect(await apply({ set: [flag()], ...job })).toMatchObject({
      reason: { code: 'operation_in_progress' },
    });
  });

  it.each([[1], [['south']]])('meets the guard if its members are off, with try_on %j', async (try_on) => {
    await switchOffSouth();
    expect(await settings().set({ ...flag('south'), ...job, try_on }, actor)).toMatchObject(
      needsForce('gets the change of flag on south'),
    );
  });

  it('is not promoted by itself past that guard', async () => {
    await switchOffSouth();
    await settings().set({ ...flag('south'), ...job, accept: ['untried'] }, actor);
    grove.advance(2 * bakeMs);
    expect(await status()).toMatchObject({ state: 'passed', promotes: false });
  });

  it('gets only a note in a file, if its members are off', async () => {
    await switchOffSouth();
    expect(await apply({ set: [flag('south')], ...job })).toMatchObject(
      noted('No reachable member of the trial gets the change of flag on south'),
    );
    grove.advance(10_000);
    expect((await status()).state).toBe('promoted');
  });

  it('cannot be tried on an empty group, by a command or by a file', async () => {
    const onNobody = { ...job, try_on: ['empty'] };
    const refused = needsForce('gets the change of flag');
    expect(await settings().set({ ...flag(), ...onNobody }, actor)).toMatchObject(refused);
    expect(await apply({ set: [flag()], ...onNobody })).toMatchObject(refused);
  });

  it.each([
    ['an empty group', flag('empty')],
    ['an invited member', flag('soon')],
    ['one member alone', flag('node-3')],
  ])('needs no member and no bake time on %s', async (_level, value) => {
    await leader.change({ kind: 'invite', member: { fp: signerOf(9).fingerprint, label: 'soon' } });
    expect(await settings().set({ ...value, ...job }, actor)).toMatchObject(noted('needs no member'));
    grove.advance(10_000);
    expect(await status()).toMatchObject({ state: 'promoted', members: [] });
  });
});
