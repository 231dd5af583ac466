/** What `restart`, `apps resume` and `diagnose` print and refuse. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { appDefinitionSchema } from '../../src/deploy/apps/index.ts';
import { createEphemeralIdentity } from '../../src/node/transport/index.ts';
import type { TestNode } from '../actors/test-grove.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { ctl } from './ctl.ts';

let node: OperatorNode;
let site: TestNode;

const run = (words: string) => ctl(['--data-dir', node.directory, ...words.split(' ')]);
const refusal = (words: string) => ({ exitCode: 1, stderr: expect.stringContaining(words) });

async function install(member: TestNode, app: string, more: object = { diagnose: ['look'] }): Promise<void> {
  await member.askApp(app, {
    what: 'apply',
    definition: appDefinitionSchema.parse({ app, on_change: ['go'], ...more }),
  });
  node.grove.advance(30_000);
}

beforeEach(async () => {
  node = await startNode();
  await run('init --label office');
  site = await node.addMember('nelson');
  await install(site, 'shop');
});
afterEach(() => node.stop());

it('diagnose prints harmless text, also of the leader, and fails only without an exit code', async () => {
  await install(node.own, 'shop');
  node.own.hooks.manner = () => ({ exitCode: 3, output: 'a\tb\n\u001b[2J\r\n' });
  expect(await run('diagnose shop --on office')).toEqual({
    exitCode: 0,
    stdout: 'a\tb\n\\u{1b}[2J\\u{d}\n',
    stderr: 'note: diagnose exited with 3\n',
  });
  site.hooks.manner = () => ({ cannotStart: 'no such program' });
  expect(await run('diagnose shop --on nelson')).toMatchObject(refusal('no such program'));
  await install(site, 'till', {});
  expect(await run('diagnose till --on nelson')).toMatchObject(refusal('add `diagnose` to its definition'));
  expect(await run('diagnose shop --on nelson extra')).toMatchObject({ exitCode: 2 });
});

it('a key that only reads can ask for neither, and the audit log has each diagnosis', async () => {
  const key = createEphemeralIdentity();
  await run(`keys authorise ${key.fingerprint} viewer --role read`);
  const reader = await node.connect(key);
  for (const method of ['/grove/diagnose', '/grove/restart'])
    expect(await reader.request(method, { app: 'shop', on: 'nelson' })).toMatchObject({
      reason: { code: 'unauthorized' },
    });
  await run('diagnose shop --on nelson');
  await site.stop();
  expect(await run('diagnose shop --on nelson')).toMatchObject(refusal('nelson is off'));
  expect((await run('audit')).stdout.match(/diagnose shop on nelson/g)).toHaveLength(2);
});

it('restart names whom it asks and whom it skips, and refuses an app that is not there', async () => {
  expect(await run('restart shpo --on nelson')).toMatchObject(refusal('shop?'));
  expect(await run('restart shop --on office')).toMatchObject(refusal('office reports no app shop'));
  expect(await run('restart shop')).toMatchObject({ exitCode: 2 });
  expect((await run('restart shop --on nelson')).stdout).toContain('asked to restart: nelson');
  expect((await run('history --limit 1')).stdout).toContain('restart of shop on nelson');
  expect((await run('audit')).stdout).toContain('restart shop on');
  node.grove.advance(30_000);
  await site.askApp('shop', { what: 'hold', forMs: null, lastGood: false });
  node.grove.advance(30_000);
  expect((await run('restart shop --on nelson')).stderr).toContain('or is held: nelson');
});

/** Restarts `shop`, calls `meanwhile` once the command waits, and then lets the grove run. */
async function restartAndWait(options: string, meanwhile: () => unknown = () => {}) {
  const { seq } = node.own;
  const ended = run(`restart shop --wait ${options}`);
  await expect.poll(() => node.own.seq).toBeGreaterThan(seq);
  await meanwhile();
  node.grove.advance(30_000);
  return ended;
}

const notRestarted = { exitCode: 4, stderr: expect.stringContaining('has not succeeded on nelson') };

// g[verify restart.wait]
it('the wait for a restart that fails ends at once, with the reason', async () => {
  site.hooks.manner = () => ({ exitCode: 7 });
  expect(await restartAndWait('--on nelson')).toMatchObject({
    ...notRestarted,
    stdout: expect.stringMatching(/shop failed on nelson\n.* 7/),
  });
});

it('the wait for the restart of an unhealthy app outlasts its rest', async () => {
  await install(site, 'shop', {
    rest: '10m',
    confirm: { command: ['health'], every: '10s', for: '1m', within: '2m' },
    on_change: ['start'],
  });
  node.grove.advance(60_000);
  const { manner: behaviour } = site.hooks;
  site.hooks.manner = ({ command }) => {
    if (command[0] === 'start') site.hooks.manner = behaviour;
    return { exitCode: Number(command[0] === 'health') };
  };
  node.grove.advance(60_000);
  const words = ['--data-dir', node.directory, 'restart', 'shop', '--on', 'nelson', '--wait'];
  const pauses = [30_000, 600_000];
  const ended = await ctl(words, { onStderr: () => node.grove.advance(pauses.shift() ?? 0) });
  expect([ended.exitCode, pauses, site.hooks.manner]).toEqual([0, [], behaviour]);
});

it('the wait for a restart passes the leader, and a member of the group without the app', async () => {
  await install(node.own, 'shop');
  await node.addMember('picton');
  expect(await run('group add north office nelson picton')).toMatchObject({ exitCode: 0 });
  expect(await restartAndWait('--on north')).toMatchObject({ exitCode: 0 });
});

// g[verify restart.wait]
it('the wait for a restart fails for a member that has skipped it and is well', async () => {
  expect(await restartAndWait('--on nelson')).toMatchObject({ exitCode: 0 });
  await site.askApp('shop', { what: 'hold', forMs: 10_000, lastGood: false });
  expect(await restartAndWait('--on nelson')).toMatchObject(notRestarted);
});

it('the wait for a restart fails for a member that is off, also if it leaves the group', async () => {
  await run('group add north office nelson');
  await site.stop();
  node.grove.advance(600_000);
  const leave = async () => expect(await run('group remove north nelson')).toMatchObject({ exitCode: 0 });
  expect(await restartAndWait('--on north --timeout 1', leave)).toMatchObject(notRestarted);
});

it('apps resume --on needs an admin, names whom it asks, and waits until the hold has ended', async () => {
  const key = createEphemeralIdentity();
  await run(`keys authorise ${key.fingerprint} job --role publish`);
  expect(
    await (await node.connect(key)).request('/grove/resume', { app: 'shop', on: 'nelson' }),
  ).toMatchObject({
    reason: { code: 'unauthorized' },
  });
  expect(await run('apps resume shpo --on nelson')).toMatchObject(refusal('shop?'));
  expect(await run('apps resume shop --wait')).toMatchObject({ exitCode: 2 });
  expect((await run('apps resume shop --on nelson')).stderr).toContain(
    'No hold of shop is reported by nelson',
  );
  node.grove.advance(30_000);
  await site.askApp('shop', { what: 'hold', forMs: null, lastGood: false });
  node.grove.advance(30_000);
  expect((await run('members nelson')).stdout).toContain('apps resume shop --on nelson');
  const { seq } = node.own;
  const ended = run('--json apps resume shop --on nelson --wait');
  await expect.poll(() => node.own.seq).toBeGreaterThan(seq);
  node.grove.advance(30_000);
  const { exitCode, stdout } = await ended;
  expect([exitCode, JSON.parse(stdout).resume]).toMatchObject([
    0,
    { text: 'shop on nelson', asked: [{ label: 'nelson' }], skipped: [] },
  ]);
  expect((await run('history --limit 1')).stdout).toContain('resume of shop on nelson');
});

it('an option that takes one value refuses a second, and quotes neither', async () => {
  for (const words of [
    'diagnose --on office --on=nelson',
    'restart shop --on nelson --timeout 1 --timeout 2',
  ])
    expect(await run(words)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringMatching(/--\w+ is given twice/),
    });
  const repeated = 'restart shop --on nelson --on nelson --accept unknown-app --accept not-joined';
  expect(await run(repeated)).toMatchObject({ exitCode: 0 });
});
