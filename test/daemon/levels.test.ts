/** Groups and own values on whole nodes, with real QUIC and SQLite, operated through the command line. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { rolloutOf } from '../../src/deploy/operate/fleet/rollout.ts';
import { listApps, listMappings, showApp } from '../../src/deploy/operate/local/app-views.ts';
import { wantedVersion } from '../../src/node/operator/grove-view.ts';
import { ctl, temporaryDirectory } from '../cli/ctl.ts';
import { isLongRun } from '../long-run.ts';
import { groveOf, type OperatedNode, operatedNode } from './secret-nodes.ts';

/** Six nodes give each of the three groups two members. */
const nodesCount = isLongRun ? 12 : 6;

type Three = [OperatedNode, OperatedNode, OperatedNode];

/** Writes two followed params into a file. */
async function installApp(node: OperatedNode): Promise<void> {
  const definition = join(node.dataDir, 'site.json');
  const app = {
    app: 'site',
    params: [{ name: 'ntp' }, { name: 'key', kind: 'password' }],
    follow: { ntp: 'ntp-server', key: 'site-key' },
    render: [{ target: fileOf(node), template: '{{ntp}} {{key}}', mode: '0600' }],
    on_change: ['true'],
  };
  writeFileSync(definition, JSON.stringify(app));
  await node.run('apps', 'apply', definition);
}

const fileOf = ({ dataDir }: OperatedNode) => join(dataDir, 'site.conf');
const textOf = (node: OperatedNode) => (existsSync(fileOf(node)) ? readFileSync(fileOf(node), 'utf8') : null);

function runsOf({ served }: OperatedNode): number {
  const app = showApp(served, 'site');
  return app.ok ? app.value.operations.length : 0;
}

function seqOf({ served }: OperatedNode): number {
  const current = wantedVersion(served);
  return current.ok ? current.value.seq : 0;
}

function isSettled(node: OperatedNode, leader: OperatedNode): boolean {
  const mappings = listMappings(node.served);
  return (
    seqOf(node) === seqOf(leader) && mappings.ok && mappings.value.every(({ state }) => state === 'in-sync')
  );
}

async function admit(
  leader: OperatedNode,
  label: string,
  ...options: readonly string[]
): Promise<OperatedNode> {
  const node = await operatedNode();
  const { invite } = await leader.json('grove', 'invite', node.fingerprint, label, ...options);
  await node.run('grove', 'join', invite);
  return node;
}

function setKey(leader: OperatedNode, value: string, ...options: readonly string[]) {
  return leader.run('grove', 'param', 'set', 'site-key', value, '--kind', 'password', ...options);
}

/** The leader knows the key of a member from its first report on. */
async function allReported({ served }: OperatedNode): Promise<void> {
  await expect.poll(() => rolloutOf(served).members.every(({ heard_at }) => heard_at !== null)).toBe(true);
}

async function exposed(node: OperatedNode): Promise<readonly string[]> {
  const advice: { code: string; message: string }[] = (await node.json('grove', 'status')).advice;
  return advice
    .filter(({ code }) => code === 'secrets-exposed')
    .map(({ message }) => message.split(':')[0] ?? '');
}

// g[verify secret.shared-later]
it('each node has its own values after a rename, a replacement, a change of groups and a takeover', async () => {
  let [leader] = (await groveOf()) as [OperatedNode];
  await leader.run('grove', 'group', 'add', 'north', 'office');
  const nodes = new Map([['office', leader]]);
  const wanted = new Map([['office', 'north north-key']]);
  for (let number = 1; number < nodesCount; number += 1) {
    const group = ['north', 'south', 'east'][number % 3] ?? '';
    nodes.set(`clinic-${number}`, await admit(leader, `clinic-${number}`, '--group', group));
    wanted.set(`clinic-${number}`, group === 'east' ? 'grove east-key' : `${group} ${group}-key`);
  }
  await allReported(leader);
  await leader.run('grove', 'param', 'set', 'ntp-server', 'grove');
  for (const group of ['north', 'south'])
    await leader.run('grove', 'param', 'set', 'ntp-server', group, '--on', group);
  for (const group of ['north', 'south', 'east']) await setKey(leader, `${group}-key`, '--on', group);
  await leader.run('grove', 'param', 'set', 'ntp-server', 'own', '--on', 'clinic-3');
  await setKey(leader, 'own-key', '--on', 'clinic-3');
  await leader.run('grove', 'standby', 'add', 'clinic-1');
  wanted.set('clinic-3', 'own own-key');
  await Promise.all([...nodes.values()].map(installApp));

  /** Makes a change, waits until every file is as wanted, and expects that only the apps of `changed` ran. */
  async function step(
    change: () => Promise<unknown>,
    changed: { readonly [label: string]: string } | null,
  ): Promise<void> {
    const runs = new Map([...nodes.values()].map((node) => [node, runsOf(node)]));
    await change();
    for (const [label, text] of Object.entries(changed ?? {})) wanted.set(label, text);
    await expect
      .poll(
        () =>
          new Map(
            [...nodes].map(([label, node]) => [label, isSettled(node, leader) ? textOf(node) : 'on its way']),
          ),
      )
      .toEqual(wanted);
    const ran = [...nodes].filter(([, node]) => runsOf(node) !== runs.get(node)).map(([label]) => label);
    if (changed !== null) expect(ran.sort()).toEqual(Object.keys(changed).sort());
  }
  await step(async () => {}, null);

  await step(() => leader.run('grove', 'rename', 'clinic-3', 'harbour'), {});
  await step(
    async () => {
      const replacement = await admit(leader, 'harbour', '--replace');
      await nodes.get('clinic-3')?.close();
      nodes.set('clinic-3', replacement);
      await installApp(replacement);
    },
    { 'clinic-3': 'own own-key' },
  );
  await step(
    async () => {
      await leader.run('grove', 'group', 'remove', 'south', 'clinic-4');
      await leader.run('grove', 'group', 'add', 'north', 'clinic-4');
    },
    { 'clinic-4': 'north north-key' },
  );
  await step(async () => {
    await leader.close();
    nodes.delete('office');
    wanted.delete('office');
    leader = nodes.get('clinic-1') ?? leader;
    await leader.run('grove', 'take-over', '--accept=leader-heard');
  }, {});
  await step(
    () => leader.run('grove', 'param', 'set', 'ntp-server', 'later'),
    Object.fromEntries(
      [2, 5, 8, 11]
        .filter((number) => number < nodesCount)
        .map((number) => [`clinic-${number}`, 'later east-key']),
    ),
  );
  // The new leader passes on a secret of a group that it is not in, and knows who could read which.
  await step(
    async () => {
      await leader.run('grove', 'group', 'remove', 'east', 'clinic-2');
      await leader.run('grove', 'group', 'add', 'north', 'clinic-2');
    },
    { 'clinic-2': 'north north-key' },
  );
  expect(await exposed(leader)).toEqual([
    expect.stringMatching(/^harbour was revoked and could read (site-key on (north|harbour)(, )?){2}$/),
    'clinic-2 left a group and could read site-key on east',
    'clinic-4 left a group and could read site-key on south',
  ]);
});

/**
 * A leader and two members of the group north, which has a value and a secret; clinic-2 also has its own
 * value and secret.
 */
async function groveWithLevels(): Promise<Three> {
  const nodes = (await groveOf('clinic-1', 'clinic-2')) as Three;
  const [leader] = nodes;
  await allReported(leader);
  await leader.run('grove', 'group', 'add', 'north', 'clinic-1', 'clinic-2');
  for (const on of ['north', 'clinic-2']) {
    await leader.run('grove', 'param', 'set', 'ntp-server', on, '--on', on);
    await setKey(leader, `${on}-key`, '--on', on);
  }
  return nodes;
}

// g[verify secret.left-group] g[verify secret.exposed]
it('the advice about a member that left a group lasts until the secret has another value, or the member is back', async () => {
  const [leader] = await groveWithLevels();
  const leave = () => leader.run('grove', 'group', 'remove', 'north', 'clinic-1');
  const advice = ['clinic-1 left a group and could read site-key on north'];
  const before = String(seqOf(leader));
  expect(await leave()).toContain('clinic-1 could read site-key on north: set new values');
  expect(await exposed(leader)).toEqual(advice);
  await leader.run('grove', 'group', 'add', 'north', 'clinic-1');
  expect(await exposed(leader)).toEqual([]);
  await leave();
  await setKey(leader, 'another', '--on', 'north');
  expect(await exposed(leader)).toEqual([]);
  await leader.run('grove', 'revert', before, 'site-key');
  expect(await exposed(leader)).toEqual(advice);
  const revoked = await leader.run('grove', 'revoke', 'clinic-2');
  expect(revoked).toContain('clinic-2 was revoked and could read site-key on north');
  expect(revoked).toContain('clinic-2 was revoked and may still have its own secrets: revoke site-key');
});

it('the founder of a grove has its apps follow the version that it goes on from', async () => {
  const [leader, next] = (await groveOf('clinic-1')) as Three;
  await installApp(next);
  await next.run('grove', 'unmap', 'site', 'key');
  await next.run('apps', 'param', 'set', 'site', 'key', 'own');
  const { seq } = await leader.json('grove', 'param', 'set', 'ntp-server', 'trusted');
  await leader.run('grove', 'param', 'set', 'ntp-server', 'of-a-thief');
  await expect.poll(() => textOf(next)).toBe('of-a-thief own');
  await expect.poll(() => isSettled(next, leader) && listApps(next.served)[0]?.state).toBe('idle');
  await next.run('grove', 'found-again', '--accept=leader-heard', '--from', String(seq));
  await expect.poll(() => textOf(next)).toBe('trusted own');
});

it('a restore, a hand-over and a grove that is founded again keep groups, own values and their secrets', async () => {
  const [lost, first, second] = await groveWithLevels();
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  const [backup, dataDir] = [join(path, 'backup'), join(path, 'restored')];
  await lost.run('backup', backup);
  await lost.close();
  expect(await ctl(['--data-dir', dataDir, 'restore', backup])).toMatchObject({ exitCode: 0 });
  const restored = await operatedNode({ dataDir, listen: lost.listening });
  await restored.run('grove', 'hand-over', 'clinic-1');
  await expect.poll(() => first.control.status()).toMatchObject({ role: 'leader' });
  await first.run('grove', 'standby', 'add', 'clinic-2');
  await expect.poll(() => seqOf(second)).toBe(seqOf(first));
  await first.close();
  const { invite } = await second.json('grove', 'found-again', '--accept=leader-heard');
  await restored.run('grove', 'join', invite, '--instead');
  await second.run('grove', 'group', 'add', 'north', 'office');
  await Promise.all([restored, second].map(installApp));
  await expect
    .poll(() => [restored, second].map(textOf))
    .toEqual(['north north-key', 'clinic-2 clinic-2-key']);
});
