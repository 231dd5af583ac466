/** A data directory that is copied: to move its node, or back over a later state. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ctl } from '../cli/ctl.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import {
  codesOf,
  expectToFollow,
  groveOf,
  type OperatedNode,
  operatedNode,
  payloadOf,
  restarted,
} from './secret-nodes.ts';

const patiently = { timeout: 30_000 };

/** Stops the node and copies its directory. The function puts that copy in its place. */
async function copied({ close, dataDir }: OperatedNode): Promise<() => void> {
  const copy = join(temporaryDirectory(), 'copy');
  await close();
  cpSync(dataDir, copy, { recursive: true });
  return () => {
    rmSync(dataDir, { recursive: true });
    cpSync(copy, dataDir, { recursive: true });
  };
}

// g[verify leader.copied]
it.each([
  ['moved', true],
  ['outdated', false],
])('the keys and tokens of a %s leader work: %s', async (_how, isMove) => {
  const [first, site] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  const env = { HOME: temporaryDirectory(), XDG_STATE_HOME: temporaryDirectory() };
  const [key = ''] = /[0-9a-f]{64}/.exec((await ctl(['fingerprint', '--own'], { env })).stdout) ?? [];
  await first.run('keys', 'authorise', key, 'ben', '--role', 'publish');
  const { token } = await first.json('token', 'create', '--uses', '2');
  await expectToFollow(first, site);
  const copyBack = await copied(first);
  if (!isMove) {
    const original = await restarted(first);
    await original.run('set', 'door', 'shut');
    await expectToFollow(original, site);
    await original.close();
  }
  await site.close();
  copyBack();

  const office = await restarted(await restarted(first));
  const remote = ['--host', office.listening[0] ?? '', '--fingerprint', office.fingerprint];
  const set = async (name = 'door', ...options: string[]) =>
    (await ctl([...remote, 'set', name, 'open', ...options], { env })).exitCode === 0;
  const enrol = async () => (await (await operatedNode()).attempt('join', token)).exitCode === 0;
  // These changes wait until the leader has heard its member.
  const guessed = isMove ? [] : ['--expect-seq', String(payloadOf(office).seq + 1)];
  const early = Promise.all([set(), set('gate', ...guessed), enrol()]);
  await expect
    .poll(() => office.system.supervisor.system.get('publisher').getSnapshot().context.queue, patiently)
    .toHaveLength(3);
  await restarted(site);
  expect([...(await early), await set(), await enrol()]).toEqual(Array(5).fill(isMove));
  await office.run('keys', 'confirm');
  expect(await set()).toBe(true);
});

async function siteWithApp() {
  const [office, site] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  const directory = temporaryDirectory();
  const [file, target, runs] = ['shop.json', 'menu', 'runs'].map((name) => join(directory, name)) as [
    string,
    string,
    string,
  ];
  const definition = {
    app: 'shop',
    params: [{ name: 'menu', kind: 'text' }],
    follow: { menu: 'menu' },
    render: [{ target, template: '{{menu}}' }],
    on_change: { command: ['/bin/sh', '-c', `cat ${target} >> ${runs}`] },
  };
  writeFileSync(file, JSON.stringify(definition));
  await office.run('set', 'menu', '1', '--kind', 'text');
  await expectToFollow(office, site);
  await site.run('apps', 'apply', file);
  await office.run('rollout', '--wait');
  return { office, site, ran: () => readFileSync(runs, 'utf8') };
}

// g[verify restore.copied]
it('a member that was copied back never runs its older values', async () => {
  const { office, site, ran } = await siteWithApp();
  const copyBack = await copied(site);
  const original = await restarted(site);
  await office.run('set', 'menu', '2');
  await expect.poll(ran, patiently).toBe('12');
  await Promise.all([original.close(), office.close()]);
  copyBack();
  const copy = await restarted(site);
  await expect.poll(() => codesOf(copy), patiently).toContain('app-awaits-peer');
  const leader = await restarted(office);
  await expectToFollow(leader, copy);
  await leader.run('set', 'menu', '3');
  await expect.poll(ran, patiently).toMatch(/^12+3$/);
  expect(codesOf(copy)).not.toContain('app-awaits-peer');
});

it('a member that has moved runs nothing again, and has no problem without a peer', async () => {
  const { office, site, ran } = await siteWithApp();
  await office.close();
  (await copied(site))();
  const moved = await restarted(site);
  expect(codesOf(moved)).not.toContain('app-awaits-peer');
  await (await restarted(office)).run('set', 'menu', '2');
  await expect.poll(ran, patiently).toBe('12');
});
