/** Members' own values in a trial: which members try the values, and which values skip the trial. */
import { beforeEach, describe, expect, it } from 'vitest';
import { paramOf } from '../../apps/actors/app-fixture.ts';
import {
  apply,
  bakeMs,
  canaries,
  confirm,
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
  shop,
  status,
  two,
} from './trial-grove.ts';

beforeEach(formGrove);

const sites = ['node-2', 'node-3', 'node-4'];
const town = (on: string) => ({ name: 'town', value: `town of ${on}`, on });
const menu = (name = 'menu') =>
  shop({ name, params: [paramOf('release'), paramOf('town')], follow: { release: 'release', town: 'town' } });
const noting = (text: RegExp) => ({
  value: { notes: expect.arrayContaining([expect.stringMatching(text)]) },
});

// g[verify trial.choice] g[verify trial.own-value]
describe('the own values of one param', () => {
  beforeEach(async () => {
    await apply({ set: [{ name: 'town', value: 'none' }] });
    await install(menu());
  });

  it('add no member to the trial of a release, and reach the others with the promotion', async () => {
    const answer = await apply({ set: [release('1.6'), ...sites.map(town)], ...job });
    expect(answer).toMatchObject(noting(/^2 members outside the trial/));
    expect(answer).not.toMatchObject(noting(/more than/));
    expect(await canaries()).toEqual(['node-2']);
    grove.advance(bakeMs + 20_000);
    expect([one, two, other].map((node) => ranWith(node, 'PARAM_TOWN').at(-1))).toEqual(
      sites.map((on) => town(on).value),
    );
  });

  it.each([
    [1, [release('1.6'), town('node-4')], ['node-4']],
    [2, sites.map(town), ['node-2', 'node-3']],
  ])('are tried within the number %i', async (try_on, set, expected) => {
    await apply({ set, ...job, try_on });
    expect(await canaries()).toEqual(expected);
  });

  it('are tried on one member for each app, and a note explains the choice', async () => {
    await install(menu('till'), [two]);
    await install(menu('sign'), [other]);
    expect(await apply({ set: sites.map(town), ...job })).toMatchObject(
      noting(/2 members, more than the 1 .*node-3 for its own town, node-4 for its own town/),
    );
  });

  it('are tried on the member whose value has failed before', async () => {
    const bad = release('fails confirm', 'node-4');
    await apply({ set: [bad], ...job });
    grove.advance(bakeMs);
    expect((await status()).state).toBe('aborted');
    await apply({ set: [bad, release('1.6', 'node-2')], ...job });
    expect(await canaries()).toEqual(['node-4']);
  });
});

// g[verify trial.first-values]
describe('the first own values of a member', () => {
  const bad = release('fails confirm');
  const triedNames = async () => (await status()).changes.flatMap((one) => ('name' in one ? [one.name] : []));

  beforeEach(async () => {
    await apply({ set: [town('node-2')] });
    await install(
      {
        ...menu(),
        confirm: { ...confirm, every_ms: 60_000 },
        params: [paramOf('release'), { ...paramOf('town'), required: true }],
      },
      [one, other],
    );
  });

  it('skip the trial if their apps have never run, and outlast its abort', async () => {
    const request = { set: [bad, town('node-4'), { name: 'unfollowed', value: 'x', on: 'node-4' }], ...job };
    const { seq } = leader;
    expect(await apply({ ...request, dry_run: true })).toMatchObject(
      noting(/would skip the trial: town on node-4\./),
    );
    expect(await apply(request)).toMatchObject({ value: { first_values_seq: seq + 1, trial: seq + 2 } });
    expect(await triedNames()).toEqual(['release', 'unfollowed']);
    grove.advance(bakeMs);
    expect((await status()).state).toBe('aborted');
    expect([ranWith(other), other.param('town')]).toEqual([['1.5'], 'town of node-4']);
  });

  it('are published while the rest of the file waits for another trial, also as a secret', async () => {
    const params = [{ ...paramOf('pin'), kind: 'password' as const, secret: true, required: true }];
    await install(shop({ params, follow: { pin: 'pin' } }), [two]);
    await apply({ set: [release('1.6')], ...job });
    const set = [
      { name: 'pin', value: 'of node-3', secret: true, on: 'node-3' },
      { ...town('node-2'), value: 'moved' },
    ];
    expect(await apply({ set, ...job })).toMatchObject({
      reason: { code: 'operation_in_progress', message: expect.stringContaining('pin on node-3') },
    });
    grove.advance(10_000);
    expect([ranWith(two, 'PARAM_PIN'), one.param('town')]).toEqual([['of node-3'], 'town of node-2']);
  });

  it('meet the guards, and nothing is published then', async () => {
    await apply({ set: [bad], ...job });
    grove.advance(bakeMs);
    await leader.change({ kind: 'invite', member: { fp: 'ab'.repeat(32), label: 'new' } });
    const { seq } = leader;
    expect(await apply({ set: [town('new'), { ...bad, on: 'new' }], ...job })).toMatchObject(
      needsForce('failed in trial'),
    );
    expect(leader.seq).toBe(seq);
  });
});
