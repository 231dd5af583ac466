/** `diagnose` of a node and of a group, and the secrets that an app has given up or not taken yet. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { rolloutOf } from '../../src/deploy/operate/fleet/rollout.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import { soon } from './healing/site.ts';
import {
  expectToFollow,
  groveOf,
  type OperatedNode,
  operatedNode,
  payloadOf,
  restarted,
} from './secret-nodes.ts';

async function install(node: OperatedNode, definition: object): Promise<void> {
  const path = join(temporaryDirectory(), 'app.json');
  writeFileSync(path, JSON.stringify(definition));
  await node.run('apps', 'apply', path);
}

// g[verify diagnose.hidden]
it('hides the secrets of a removed app and one that waits for its window, but none that no app follows', async () => {
  const [leader, first] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  const secretOf = (name: string) => `k8Zq-Vw3x-${name}`;
  const set = (param: string, name: string, ...more: string[]) =>
    leader.run('set', param, secretOf(name), '--kind', 'password', ...more);
  const following = (app: string) => ({
    app,
    params: [{ name: 'key', secret: true }],
    follow: { key: `${app}-key` },
    on_change: ['true'],
  });
  await set('other-key', 'unfollowed');
  await set('till-key', 'earlier');
  await set('shop-key', 'running');
  await leader.run('set', 'hours', 'always', '--wait');
  await install(first, {
    app: 'log',
    diagnose: ['echo', ...['earlier', 'last', 'awaited', 'unfollowed'].map(secretOf)],
  });
  await install(first, following('till'));
  await install(first, { ...following('shop'), window: 'hours' });
  await set('till-key', 'last', '--wait');
  await first.run('apps', 'remove', 'till');
  await set('till-key', 'later');
  const site = await restarted(first);
  await expectToFollow(leader, site);
  const hour = String((new Date().getHours() + 12) % 24).padStart(2, '0');
  await leader.run('set', 'hours', `${hour}:00-${hour}:59`, '--wait');
  await set('shop-key', 'awaited');
  await soon(() => expect(payloadOf(site).seq).toBe(payloadOf(leader).seq));
  expect(await leader.run('diagnose', 'log', '--on', 'site')).toBe(
    `[secret] [secret] [secret] ${secretOf('unfollowed')}\n`,
  );
});

// g[verify diagnose.node]
it('a node describes itself six times a minute, without secrets and without the text of a refused file', async () => {
  const appsDir = temporaryDirectory();
  writeFileSync(join(appsDir, 'till.yaml'), 'app: till\nrest: takahe\n');
  const node = await operatedNode({ appsDir });
  await node.run('init', '--label', 'office');
  await install(node, { app: 'shop', params: [{ name: 'key', secret: true }], on_change: ['/k8Zq-Vw3x'] });
  await node.attempt('apps', 'param', 'set', 'shop', 'key', 'k8Zq-Vw3x');
  await soon(() => expect(JSON.stringify(node.control.status().problems)).toMatch(/takahe.*app-failing/));
  const text = await node.run('diagnose', '--on', 'office');
  expect(text).toMatch(
    /system: .*release: +Grove \d.*processor: .*uptime: .*local time: +\d{4}-.*free disk: +\d+ MiB.*free memory: \d+ MiB/s,
  );
  expect(text).toMatch(/problems:.*definition-refused.*\[secret\].*last warnings:.*till\.yaml/s);
  expect(text).not.toMatch(/takahe|k8Zq/);
  for (let count = 1; count < 6; count += 1) await node.run('diagnose', '--on', 'office');
  expect((await node.attempt('diagnose', '--on', 'office')).stderr).toContain('6 times a minute');
  expect(await node.run('audit')).toContain('diagnose the node on office');
});

it('each member of a group is asked, and one that is off fails the command after the others have answered', async () => {
  const [leader, nelson, picton] = (await groveOf('nelson', 'picton')) as [
    OperatedNode,
    OperatedNode,
    OperatedNode,
  ];
  await leader.run('group', 'add', 'south', 'nelson', 'picton', '--wait');
  await install(picton, { app: 'shop', diagnose: ['echo', 'open'] });
  expect(await leader.run('diagnose', 'shop', '--on', 'south')).toMatch(
    /^== nelson ==\nnelson has no app shop.*\n== picton ==\nopen\n$/,
  );
  expect((await leader.attempt('diagnose', 'shpo', '--on', 'south')).stderr).toContain(
    'no member with the app',
  );
  expect((await picton.attempt('diagnose', '--on', 'south')).stderr).toContain('run this on office');
  await nelson.close();
  await soon(() => expect(rolloutOf(leader.served).members.map(({ state }) => state)).toContain('off'));
  const { exitCode, stdout } = await leader.attempt('--json', 'diagnose', '--on', 'south');
  expect([exitCode, JSON.parse(stdout).members]).toMatchObject([
    1,
    [
      { label: 'nelson', error: { details: { cause: 'off' } } },
      { label: 'picton', output: expect.stringContaining('free disk') },
    ],
  ]);
});
