/** Members' own values in a trial: who tries them, and which of them skip it. */
import { beforeEach, describe, expect, it } from 'vitest';
import { paramOf } from '../apps/app-fixture.ts';
import {
  apply,
  bakeMs,
  formGrove,
  grove,
  install,
  job,
  one,
  other,
  ranWith,
  release,
  shop,
  status,
  testers,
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
    expect(await testers()).toEqual(['node-2']);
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
    expect(await testers()).toEqual(expected);
  });

  it('get a member for each app, and the answer says why', async () => {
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
    expect(await testers()).toEqual(['node-4']);
  });
});
