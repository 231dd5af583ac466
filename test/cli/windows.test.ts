/**
 * What the leader's commands say about maintenance windows. The members are real nodes, on a Thursday at
 * noon.
 */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { appDefinitionSchema } from '../../src/deploy/apps/index.ts';
import { progressOfVersion } from '../../src/deploy/operate/fleet/version-progress.ts';
import type { TestNode } from '../actors/test-grove.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { ctl } from './ctl.ts';

let node: OperatorNode;
let annex: TestNode;
let westport: TestNode;

const settle = () => node.grove.advance(20_000);

async function run(words: string) {
  const ended = await ctl(['--data-dir', node.directory, ...words.split(' ')], { onStderr: settle });
  settle();
  return { ...ended, said: ended.stdout + ended.stderr };
}

async function follow(
  member: TestNode,
  app: string,
  param: string,
  more: object = { window: 'quiet-hours' },
) {
  const definition = appDefinitionSchema.parse({
    app,
    params: [{ name: 'value' }],
    follow: { value: param },
    on_change: [app],
    ...more,
  });
  expect(await member.askApp(app, { what: 'apply', definition })).toMatchObject({ ok: true });
  settle();
}

beforeEach(async () => {
  node = await startNode();
  await run('grove init --label head-office');
  annex = await node.addMember('annex');
  westport = await node.addMember('westport');
  for (const words of ['release 1', 'motto 1', 'quiet-hours 19:00-06:00', 'quiet-hours always --on westport'])
    await run(`set ${words}`);
  for (const member of [annex, westport]) await follow(member, 'shop', 'release');
});
afterEach(() => node.stop());

const waits = {
  exitCode: 6,
  stderr: expect.stringContaining('windows: annex until Thu 2026-05-07 19:00 +00:00'),
};

it('a wait ends with 6 and the time when only members with a closed window are left', async () => {
  for (let index = 0; index < 30; index += 1) await follow(annex, `app-${index}`, 'release');
  expect(await run('set release 2 --wait')).toMatchObject(waits);
  expect(await run('set release 2 --wait')).toMatchObject(waits);
  expect(JSON.parse((await run('--json rollout --wait')).stderr).error).toMatchObject({
    code: 'awaits_window',
    details: { windows: [{ label: 'annex', opens_at: '2026-05-07T19:00:00+00:00' }] },
  });
  expect((await run('status')).stdout).toContain('2 of 3 members are up to date. 1 waits for its window.');
  expect((await run('apps fleet shop')).stdout).toMatch(/annex: .*opens Thu 2026-05-07 19:00/);
  expect(await run('set quiet-hours always --wait')).toMatchObject({
    exitCode: 0,
    said: expect.not.stringContaining('warning'),
  });
});

it('only the apps of the awaited change decide between 0, 4 and 6', async () => {
  await follow(annex, 'banner', 'motto', {});
  await run('set release 2');
  expect((await run('set motto 2 --wait')).exitCode).toBe(0);
  annex.hooks.manner = () => ({ exitCode: 1 });
  await run('set motto 3');
  expect((await run('rollout --timeout 0')).exitCode).toBe(4);
  expect(await run('set release 3 --wait')).toMatchObject(waits);
  westport.hooks.manner = () => ({ exitCode: 1 });
  await run('set release 4');
  expect((await run('set release 4 --timeout 0')).exitCode).toBe(4);
});

// g[verify window.trial]
it('a trial prefers the member whose window is open now, and its wait for the other ends with 6', async () => {
  const chosen = async (release: number) => {
    await run(`set release ${release} --try-on 1`);
    const { stdout } = await run('trial');
    await run('trial abort');
    return /release on (\w+)/.exec(stdout)?.[1];
  };
  expect(await chosen(2)).toBe('westport');
  expect(await run('set release 3 --try-on 2 --wait')).toMatchObject(waits);
  await run('trial abort');
  annex.clock.wallOffsetMs += 8 * 3_600_000;
  node.grove.advance(90_000);
  expect(await chosen(4)).toBe('annex');
});

// g[verify window.never-waits]
it('a restart runs at once without the waiting value, and a retry hurries only the member that it names', async () => {
  await run('set release 2');
  expect((await run('restart shop --on annex --wait')).exitCode).toBe(0);
  expect(await run('retry shop --wait')).toMatchObject(waits);
  expect(annex.hooks.runs.map(({ environment }) => environment.PARAM_VALUE)).toEqual(['1', '1']);
  expect(await run('retry shop --on annex --wait')).toMatchObject({
    exitCode: 0,
    said: expect.stringContaining('asked to try again: annex'),
  });
  expect(annex.hooks.runs.at(-1)?.environment.PARAM_VALUE).toBe('2');
});

it('a waiting value does not hide an undone change from restart and retry', async () => {
  await follow(annex, 'till', 'motto', {
    window: 'quiet-hours',
    confirm: { command: ['health'], for: '0s' },
  });
  annex.hooks.manner = ({ environment }) => ({ exitCode: Number(environment.PARAM_VALUE === 'bad') });
  for (const words of ['set motto bad', 'retry till --on annex', 'set motto 2']) await run(words);
  expect(await run('restart till --on annex --wait')).toMatchObject({
    exitCode: 4,
    said: expect.stringContaining('Not restarted'),
  });
  expect((await run('retry')).said).toContain('asked to try again: annex');
});

// g[verify report.advice] g[verify window.reported]
it('the leader says that the cure of an unhealthy app waits, and only the advice to hurry runs it', async () => {
  await follow(annex, 'till', 'motto', {
    window: 'quiet-hours',
    confirm: { command: ['health'], for: '0s', every: '1s' },
  });
  annex.hooks.manner = ({ command, environment }) => ({
    exitCode: Number(command[0] === 'health' && environment.PARAM_VALUE === '1'),
  });
  settle();
  expect((await run('apps fleet till')).said).not.toContain('retry');
  await run('set motto 2');
  for (const words of ['set motto 2 --timeout 0', 'rollout', 'apps fleet till'])
    expect((await run(words)).said).toMatch(
      /unhealthy.*restart till --on annex.*hurry the change that waits.*retry till --on annex` \(this skips its window/s,
    );
  await run('restart till --on annex');
  expect(annex.hooks.runs.at(-1)?.environment.PARAM_VALUE).toBe('1');
  expect((await run('retry shop')).said).not.toContain('skips');
  expect((await run('retry till --on annex')).said).toContain('skips the window of till on annex');
  node.grove.advance(120_000);
  expect((await run('rollout --timeout 0')).exitCode).toBe(0);
});

// g[verify report.takes]
it('a member leaves the probation out of its time while a step before it keeps failing', async () => {
  const takes = async () => JSON.parse((await run('--json members annex')).stdout).takes_seconds;
  annex.hooks.manner = () => ({ exitCode: 22 });
  await follow(annex, 'till', 'motto', {
    prepare: { command: ['download'], timeout_ms: 5_000 },
    confirm: { command: ['health'], within: '1h' },
  });
  expect(await takes()).toBeLessThan(60);
  annex.hooks.manner = () => ({ exitCode: 0 });
  node.grove.advance(120_000);
  expect(await takes()).toBeGreaterThanOrEqual(3_600);
});

// g[verify report.likely-cause]
it.for(['before', 'after'])(
  'a new member that lacks its own value does not blame a renewal %s its invite',
  async (when) => {
    const site = node.grove.node(9);
    await follow(site, 'web', 'cert', { params: [{ name: 'value', required: true }] });
    await run('group add sites annex westport');
    if (when === 'before') await run('set cert renewed --on sites');
    else await run('set cert shared');
    await node.own.change({ kind: 'invite', member: { fp: site.fingerprint, label: 'new-site' } });
    if (when === 'after') expect((await run('unset cert')).exitCode).toBe(0);
    await site.join(node.own);
    settle();
    const { said } = await run('rollout');
    expect(said).toContain('set cert VALUE --on new-site');
    expect(said).not.toMatch(/likely cause|undo/);
  },
);

it('a terminal does not call the wait for a window an error', async () => {
  await run('set release 2');
  const ended = await ctl(['--data-dir', node.directory, 'rollout', '--wait'], { terminal: true });
  expect(ended).toMatchObject({ exitCode: 6, stderr: expect.not.stringContaining('error') });
});

it('undo names the members that ran the change and will wait, and how to hurry them', async () => {
  await run('set release 2');
  const { seq } = node.own;
  await run('set quiet-hours Sun --on westport');
  const { said } = await run(`undo ${seq}`);
  expect(said).toContain('westport will wait for a window that opens Sun 2026-05-10 00:00');
  expect(said).not.toContain('annex');
  expect(said).toContain('`seedling-ctl retry shop --on westport`');
  const [, hurry = ''] = /To hurry a member, run `seedling-ctl (.*?) MEMBER`/.exec(said) ?? [];
  await run(`${hurry} westport`);
  expect(westport.hooks.runs.map(({ environment }) => environment.PARAM_VALUE)).toEqual(['1', '2', '1']);
});

it('status names stored hours with two meanings, until they are set again', async () => {
  await run('set motto 19:00-06:00,Sat-Sun');
  await run('set quiet-hours 19:00-06:00,Sat-Sun --on annex --accept unclear-hours');
  expect((await run('status')).said).toMatch(/quiet-hours on annex is "19:00-06:00,Sat-Sun".*two meanings/);
  await run('unset quiet-hours --on annex');
  expect((await run('status')).said).not.toContain('two meanings');
});

it('the leader names a window that cannot be read, before and after the publish', async () => {
  expect((await run('set quiet-hours nights --dry-run --accept unclear-hours')).stderr).toContain(
    'shop on annex: its window quiet-hours cannot be read',
  );
  await run('unset quiet-hours');
  expect((await run('status')).stdout).toContain(
    'annex: shop takes no change without its window quiet-hours (it has no value)',
  );
});

it('changed hours that are unclear meet a guard with the cause, and unchanged ones do not', async () => {
  for (const [hours, cause] of [
    ['9-5 --on annex', 'quiet-hours of annex cannot be read (a time may be am or pm)'],
    ['Sun,Middle/Earth', 'its time zone is unknown'],
    ['22:00-05:00,Mon-Fri', 'has two meanings'],
  ] as const)
    expect(await run(`set quiet-hours ${hours}`)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining(cause),
    });
  for (const words of [
    'quiet-hours 9-5 --accept unclear-hours',
    'quiet-hours 9-5',
    'motto 9-5',
    'quiet-hours never',
  ])
    expect((await run(`set ${words}`)).exitCode, words).toBe(0);
});

it('set says how it read the hours', async () => {
  const { stdout } = await ctl(['--data-dir', node.directory, 'set', 'quiet-hours', '9pm-5am UTC']);
  expect(stdout).toContain('read as a window: daily from 21:00 to 05:00 the next day, in UTC');
});

it('the leader warns of a secret that two apps of a member take at different hours', async () => {
  const params = [{ name: 'value', secret: true }];
  for (const member of [annex, westport]) {
    await follow(member, 'database', 'login', { params, window: 'quiet-hours' });
    await follow(member, 'client', 'login', { params });
  }
  expect((await run('set login A-long-password-1 --kind password --for-all')).stderr).toContain(
    'client on annex: it shares the secret login with database, which waits for the window quiet-hours',
  );
  expect((await run('set release 2')).stderr).not.toContain('shares');
});

it('restart says that a site is off', async () => {
  await annex.stop();
  settle();
  expect((await run('restart shop --on annex')).said).toContain('annex is off');
  expect((await run('restart shop --on westport')).said).not.toContain('is off');
});

// g[verify restart.watched]
it('the wait of a restart ends with the verdict of its probation, also for an app that was unhealthy', async () => {
  await follow(annex, 'till', 'motto', {
    confirm: { command: ['health'], for: '3s', within: '8s', every: '1h' },
  });
  for (const [check, end] of [
    [1, 'rolled-back'],
    [0, 'confirmed'],
  ] as const) {
    annex.hooks.manner = ({ environment }) =>
      environment.OPERATION === 'confirm' ? { exitCode: check } : { ms: 3_000 };
    const { seq } = JSON.parse(
      (await ctl(['--data-dir', node.directory, ...'restart till --on annex --json'.split(' ')])).stdout,
    );
    const states = new Set<string | false>();
    for (let seconds = 0; seconds < 20; seconds += 1) {
      const progress = await progressOfVersion(node.served, seq);
      states.add(progress?.ok === true && progress.value.state);
      node.grove.advance(1_000);
    }
    expect([...states]).toEqual(['waiting', end]);
  }
});
