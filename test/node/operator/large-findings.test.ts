/** The leader's check of a params file with a value for each of very many sites. */
import { expect, it, onTestFinished } from 'vitest';
import { checkApps, findingOf } from '../../../src/deploy/apps/index.ts';
import { runChecks } from '../../../src/deploy/operate/review/checks.ts';
import { reviewOf } from '../../../src/deploy/operate/review/review.ts';
import { operator, TestGrove } from '../../actors/test-grove.ts';
import { example } from '../protocol/fixtures.ts';
import { timedNodeOf } from './fixture.ts';

const definition = 'app: tunnel\nparams: [{name: address, pattern: "[0-9.]+"}]\nfollow: {address: address}\n';
const members = Array.from({ length: 1_100 }, (_, site) => ({
  fp: `${site}`.padStart(64, '0'),
  label: `site-${site}`,
}));
const params = [{ name: 'app-tunnel', kind: 'app' as const, value: definition }];

function withWrongAddresses(...sites: readonly number[]) {
  const values = members.map(({ fp: on }, site) => ({
    name: 'address',
    kind: 'text' as const,
    on,
    value: sites.includes(site) ? '10,1' : '10.1',
  }));
  return { ...example({ members, params }), values };
}

it('a change is checked on the sites that it changes, and an unchanged file on all', async () => {
  const after = withWrongAddresses(7, 1_099);
  const grove = new TestGrove();
  onTestFinished(() => grove.close());
  const call = { node: timedNodeOf(grove.node(1)), actor: operator };
  const namedSince = async (before: typeof after) => {
    const wanted = { kind: 'settings', set: after.values } as const;
    const request = { call, way: 'file' as const, wanted, secretValues: [], options: {} };
    const { findings } = await runChecks(reviewOf(request, before, after));
    return findings.map(({ members }) => members);
  };
  expect(await namedSince(withWrongAddresses(1_099))).toEqual([['site-7']]);
  expect(await namedSince(after)).toEqual([['site-7', 'site-1099']]);
});

it('a check that runs out of time for another reason blames no pattern', () => {
  const secrets = [{ name: 'address', kind: 'password' as const, seq: 1, value: '' }];
  let isFirst = true;
  const openSecret = () => {
    const isStuck = isFirst;
    isFirst = false;
    // Only the time-out of the check ends this wait.
    if (isStuck) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    return '10.1';
  };
  const { unchecked } = checkApps(example({ params, secrets }), { openSecret, withinMs: 2_000 });
  expect(unchecked?.message).toBe('the apps were not checked on all members, because that took too long');
});

it("a trial replaces or removes a site's own value only for that site", () => {
  const payload = withWrongAddresses(1, 2, 3, 4);
  const [, mended, emptied, outside, , broken] = payload.values;
  if (!mended || !emptied || !outside || !broken) throw new Error('too few sites');
  const trial = {
    id: 1,
    since: 1,
    bake_secs: 0,
    promotes: false,
    members: [mended.on, emptied.on, broken.on],
    set: [mended, outside].map((one) => ({ ...one, value: '10.1' })).concat({ ...broken, value: '10,1' }),
    unset: [{ name: 'address', on: emptied.on }],
  };
  const { problems } = checkApps({ ...payload, trial }, { openSecret: () => null, withinMs: 20_000 });
  expect(problems.map(findingOf).map(({ code, members }) => [code, members])).toEqual([
    ['no-value', ['site-2']],
    ['refused-value', ['site-3', 'site-4', 'site-5']],
  ]);
});

it.each([
  ['a port', '8080', 'confirm: {http: "http://127.0.0.1:{{id}}/"}'],
  ['base64', 'QUJD', 'render: [{target: /etc/id, template: "{{id | from-base64}}"}]'],
])('a label that is %s does not stand for one that is not', (_, label, use) => {
  const value = `app: tunnel\nparams: [{name: id}]\nfollow: {id: member.label}\n${use}\n`;
  const payload = example({
    members: members.slice(0, 2).with(0, { fp: '0'.repeat(64), label }),
    params: [{ name: 'app-tunnel', kind: 'app', value }],
  });
  const { problems } = checkApps(payload, { openSecret: () => null, withinMs: 20_000 });
  expect(problems.map(findingOf)).toMatchObject([{ code: 'template', members: ['site-1'] }]);
});
