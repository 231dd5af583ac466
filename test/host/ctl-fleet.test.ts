/** `apps fleet` and `members NAME`. The members are real nodes, whose time passes when a test says so. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { appDefinitionSchema } from '../../src/deploy/apps/index.ts';
import { listedAppsMax } from '../../src/node/protocol/index.ts';
import { createEphemeralIdentity } from '../../src/node/transport/index.ts';
import type { TestNode } from '../actors/test-grove.ts';
import { ctl } from '../cli/ctl.ts';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';

let node: OperatorNode;
let nelson: TestNode;
let westport: TestNode;

const run = (words: string) => ctl(['--data-dir', node.directory, ...words.split(' ')]);
const json = async (words: string) => JSON.parse((await run(`--json ${words}`)).stdout);
const settle = () => node.grove.advance(120_000);

async function install(member: TestNode, app: string, param: string, more: object = {}): Promise<void> {
  const follows = { params: [{ name: 'value', secret: param === 'password' }], follow: { value: param } };
  const definition = appDefinitionSchema.parse({ app, ...follows, on_change: ['/bin/changed'], ...more });
  expect(await member.askApp(app, { what: 'apply', definition })).toMatchObject({ ok: true });
}

/** Nelson runs release 2 of web and an app with a secret. Westport has undone release 2. */
beforeEach(async () => {
  node = await startNode();
  await run('init --label office');
  await node.own.set('release', '1');
  nelson = await node.addMember('nelson');
  westport = await node.addMember('westport');
  await run('set password hunter2-hunter2 --kind password');
  westport.hooks.manner = ({ environment }) =>
    environment.PARAM_VALUE === '2' ? { exitCode: 3, output: 'no route to the \u001b[2Jbackend' } : {};
  const watched = { tell_leader: true, confirm: { command: ['/bin/healthy'], for: '1s', every: '1m' } };
  for (const member of [nelson, westport]) await install(member, 'web', 'release', watched);
  await install(nelson, 'backup', 'password');
  settle();
  await node.own.set('release', '2');
  settle();
});
afterEach(() => node.stop());

it('apps fleet counts by state and running value, worst first, and a member that is off is not healthy', async () => {
  expect(await json('apps fleet')).toMatchObject({
    apps: [
      {
        app: 'web',
        states: { undone: 1, healthy: 1 },
        members: [
          { label: 'westport', runs: 'release=1', reason: 'undid release: on_change exited with 3' },
          { label: 'nelson', runs: 'release=2', reason: null },
        ],
      },
      { app: 'backup', states: { unwatched: 1 }, members: [{ values: [{ name: 'password', value: null }] }] },
    ],
    gaps: [{ cause: 'without', members: [{ label: 'office' }] }],
  });
  expect((await run('apps fleet backup')).stdout).toContain('office, westport: does not have backup');
  const page = await (await node.connect()).request('/grove/apps', { limit: 1, members_offset: 1 });
  expect(page).toMatchObject({ value: { apps_count: 2, apps: [{ members: [{ label: 'nelson' }] }] } });
  for (const words of ['apps fleet backpu', 'retry backpu'])
    expect(await run(words)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('backup?') });
  await nelson.stop();
  settle();
  expect((await run('apps fleet')).stdout).toContain('1 undone, 1 not heard');
});

it('the output of a failed command is shown as harmless text, and never to a key that only reads', async () => {
  expect(await json('members westport')).toMatchObject({
    actions: [{ command: 'undo' }, { command: 'retry' }, { command: 'apps fleet' }],
    addresses: [expect.any(String)],
    apps: [{ app: 'web', state: 'undone' }],
  });
  for (const words of ['members westport', 'apps fleet']) {
    const { stdout } = await run(words);
    expect(stdout).toContain('no route to the');
    expect(stdout).not.toContain('\u001b');
  }
  const key = createEphemeralIdentity();
  await run(`keys authorise ${key.fingerprint} viewer --role read`);
  const reader = await node.connect(key);
  for (const answer of [
    await reader.request('/grove/apps', {}),
    await reader.request('/grove/members/show', { member: 'westport' }),
  ]) {
    expect(JSON.stringify(answer)).toContain('undid release');
    expect(JSON.stringify(answer)).not.toContain('no route');
  }
  node.own.hooks.manner = () => ({ exitCode: 3, output: 'no route' });
  await install(node.own, 'own', 'release', { tell_leader: true, check: ['/bin/check'] });
  node.grove.advance(1_000);
  expect(JSON.stringify(await json('apps show own'))).toContain('no route');
  const own = await reader.request('/apps/show', { app: 'own' });
  expect([own.ok, JSON.stringify(own).includes('no route')]).toEqual([true, false]);
  expect(await reader.request('/grove/retry', {})).toMatchObject({ reason: { code: 'unauthorized' } });
});

it('a cut list is named, and keeps the app that is in trouble', async () => {
  for (let count = 0; count < listedAppsMax; count += 1)
    await install(westport, `${'a'.repeat(59)}-${count}`, 'password');
  settle();
  const { apps, apps_gap } = await json('members westport');
  expect([apps[0].app, apps_gap.cause]).toEqual(['web', 'cut']);
  expect((await run('apps fleet')).stdout).toContain('westport: the list of its apps is cut');
  expect((await run('apps fleet zebra')).stdout).toContain('it is unknown whether a member has zebra');
});

it('a signed app is listed with its digest and signer, also on a member that cannot run it', async () => {
  const value = makeSigningKey(node.directory, 'signer').sign('app: shop\nuser: root\n');
  const set = [{ name: 'app-shop', kind: 'app', value, on: nelson.fingerprint }] as const;
  expect(await node.own.change({ kind: 'settings', set })).toMatchObject({ ok: true });
  settle();
  const { stdout } = await run('apps fleet');
  expect(stdout).toMatch(/^shop +1 +1 refused/m);
  expect(stdout).toMatch(/1 member: release \d+, signed by SHA256:/);
});

async function installShop(
  members: readonly TestNode[],
  values: { readonly [name: string]: string },
): Promise<void> {
  const set = Object.entries(values).map(([name, value]) => ({ name, kind: 'multiline' as const, value }));
  expect(await node.own.change({ kind: 'settings', set })).toMatchObject({ ok: true });
  const names = Object.keys(values);
  const all = {
    params: names.map((name) => ({ name, kind: 'multiline' })),
    follow: Object.fromEntries(names.map((name) => [name, name])),
  };
  for (const member of members) await install(member, 'shop', '', all);
}

it('the values that differ between sites come first, and a long value is shown by its size', async () => {
  await installShop([nelson, westport], {
    banner: 'two\nlines',
    cert: 'A'.repeat(900),
    dns: 'a',
    ntp: 'b',
    tag: '1.5.0',
  });
  await run(`set cert ${'B'.repeat(900)} --on nelson`);
  await run(`set cert ${'C'.repeat(900)} --on westport`);
  await run('set tag 1.6.0 --on westport');
  settle();
  const runs = (tag: string) => new RegExp(`tag=${tag}, cert=\\(900 bytes, #\\w{6}\\), banner=\\(9 bytes\\)`);
  for (const tag of ['1.5.0', '1.6.0']) expect((await run('apps fleet')).stdout).toMatch(runs(tag));
  expect((await run('members westport')).stdout).toMatch(runs('1.6.0'));
});

it('a value that each site has for itself does not hide how many run each release', async () => {
  const sites = [nelson, westport, await node.addMember('picton'), await node.addMember('reefton')];
  await installShop(sites, { address: 'none', tag: '1.5.0' });
  for (const { number, fingerprint } of sites) await run(`set address 10.0.0.${number} --on ${fingerprint}`);
  await run('set tag 1.6.0 --on westport');
  settle();
  const { stdout } = await run('apps fleet shop');
  expect(stdout).toContain('3 × tag=1.5.0; 1 × tag=1.6.0');
  expect(stdout).toContain(`tag=1.6.0, address=10.0.0.${westport.number}`);
});

it('long values that all sites share hide no release, and stay in the JSON', async () => {
  await installShop([nelson, westport], { api: 'a'.repeat(55), cdn: 'c'.repeat(55), dns: 'd', tag: '1.5.0' });
  await run('set tag 1.6.0 --on westport');
  settle();
  expect((await run('apps fleet')).stdout).toMatch(/1 × tag=1.5.0.*; 1 × tag=1.6.0/);
  const { apps } = await json('apps fleet shop');
  expect(apps[0].members[0].values).toMatchObject(['tag', 'api', 'cdn', 'dns'].map((name) => ({ name })));
});
