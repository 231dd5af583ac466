/**
 * The CI job of docs/operating/fleet.md through a month of commits, on real nodes. The job is red exactly
 * when a change was bad, and after each green run the grove equals the file. The tests are the days of one
 * grove, and run in their order.
 */
import { execFile } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { parse } from 'yaml';
import { type CtlRun, createPlace, ctlProgram, type Daemon, deadlineMs, type Place } from '../support.ts';

const page = readFileSync(new URL('../../../docs/operating/fleet.md', import.meta.url), 'utf8');
const blocks = [...page.matchAll(/^```\w+\n([\s\S]*?)^```$/gm)].map(([, block = '']) => block);
const blockWith = (text: string) =>
  blocks.find((block) => block.includes(text)) ?? expect.fail(`no block has ${text}`);
const patiently = { timeout: deadlineMs, interval: 500 };

type Level = { set?: { [name: string]: string } };

let place: Place;
let work: string;
let leader: Daemon;
let token: string;
/**
 * The clinics 1 and 2, which go by these numbers, are invited into the north. The others enrol into the
 * south.
 */
const clinics: Daemon[] = [];
/** The newest commit. */
let file: Required<Level> & { groups: { north: Level; south?: Level }; members?: { [label: string]: Level } };

function shell(script: string, cwd: string, variables: { readonly [name: string]: string }): Promise<CtlRun> {
  const env = {
    PATH: [work, dirname(process.execPath), process.env.PATH].join(':'),
    HOME: work,
    ...variables,
  };
  return new Promise((resolve) => {
    execFile('sh', ['-ec', script], { cwd, env }, (error, stdout, stderr) =>
      resolve({ exitCode: error === null ? 0 : Number(error.code), stdout, stderr }),
    );
  });
}

function checkOut(): string {
  const checkout = mkdtempSync(join(work, 'checkout-'));
  writeFileSync(join(checkout, 'settings.yaml'), JSON.stringify(file));
  return checkout;
}

/**
 * Runs the job on a checkout of its own, and expects this exit code. Only its bake time differs from the
 * manual's.
 */
async function job(exitCode: number, { step = 'publish', bake = '1s' } = {}): Promise<string> {
  const checkout = checkOut();
  copyFileSync(new URL('../../../docs/example-repository/ci.sh', import.meta.url), join(checkout, 'job.sh'));
  const git =
    'git init -q . && git -c user.name=Ana -c user.email=ana@example.org commit -q --allow-empty -m Change';
  const run = await shell(`${git} && sh job.sh ${step}`, checkout, {
    GROVE_KEY: readFileSync(join(work, 'grove-key.txt'), 'utf8'),
    BAKE: bake,
    SEEDLING_HOST: leader.listening[0],
    SEEDLING_FINGERPRINT: leader.fingerprint,
  });
  expect(run.exitCode, run.stdout + run.stderr).toBe(exitCode);
  return run.stdout + run.stderr;
}

const apply = (...options: string[]) =>
  leader.ctl('grove', 'apply', join(checkOut(), 'settings.yaml'), '--prune', ...options);
const deployed = () =>
  clinics.map(({ dataDir }) => readFileSync(join(dataDir, 'deployed'), 'utf8').trim().split('\n'));
const baking = () =>
  expect.poll(() => leader.ask('grove', 'trial'), patiently).toMatchObject({ trial: { state: 'baking' } });

/** A green run, after which the grove equals the file and the clinics run these releases. */
async function green(...releases: string[]): Promise<string> {
  const output = await job(0);
  expect(await apply('--dry-run', '--exit-code')).toMatchObject({ exitCode: 0 });
  expect(deployed().map((all) => all.at(-1))).toEqual(releases);
  return output;
}

async function addClinic(how: 'invited' | 'enrolled'): Promise<void> {
  const label = String(clinics.length + 1);
  const clinic = await place.start(label, { argv: how === 'enrolled' ? ['--join', token] : [] });
  clinics.push(clinic);
  if (how === 'invited') {
    const answer = await leader.ask('grove', 'invite', clinic.fingerprint, label, '--group', 'north');
    await clinic.ask('grove', 'join', (answer as { invite: string }).invite);
  }
  await clinic.ask('apps', 'apply', join(work, 'menu.yaml'));
  const running = expect.objectContaining({
    fingerprint: clinic.fingerprint,
    apps: { followed: 1, waiting: 0, failing: 0 },
  });
  await vi.waitFor(
    async () =>
      expect(await leader.ask('rollout')).toMatchObject({ members: expect.arrayContaining([running]) }),
    patiently,
  );
}

describe("the manual's CI job", { timeout: 4 * deadlineMs }, () => {
  beforeAll(async () => {
    place = createPlace();
    work = place.directory('work');
    mkdirSync(work);
    symlinkSync(ctlProgram, join(work, 'seedling-ctl'));
    const script = (name: string, line: string) =>
      writeFileSync(join(work, name), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
    script('menu-deploy', 'echo "$PARAM_RELEASE" >> "$SEEDLING_DATA_DIR/deployed"');
    script('menu-health', '[ "$PARAM_RELEASE" != broken ]');
    writeFileSync(
      join(work, 'menu.yaml'),
      blockWith('app: menu')
        .replace('user: root\n', '')
        .replaceAll('/usr/local/bin', work)
        .replace('within: 2m', 'within: 3s'),
    );
    leader = await place.start('head-office');
    await leader.ask('grove', 'init', '--label', 'head-office');
    await leader.ask('set', 'release', 'v1');
    ({ token } = (await leader.ask(
      'grove',
      'token',
      'create',
      '--uses',
      '5',
      '--group',
      'south',
      '--label-prefix',
      'site-',
    )) as { token: string });
    for (const how of ['invited', 'invited', 'enrolled'] as const) await addClinic(how);
    expect(
      await shell(blockWith('keys authorise'), work, { SEEDLING_DATA_DIR: leader.dataDir }),
    ).toMatchObject({ exitCode: 0 });
    file = parse(readFileSync(join(work, 'settings.yaml'), 'utf8'));
  }, 4 * deadlineMs);
  afterAll(() => place.clear());

  it('is green for a change for all', async () => {
    file.set.release = 'v2';
    await green('v2', 'v2', 'v2');
  });

  it("is green for one site's own value", async () => {
    file.members = { 2: { set: { release: 'own' } } };
    await green('v2', 'own', 'v2');
  });

  it('is red for two groups of which one gets a broken release, and green once that is taken out', async () => {
    file.groups.north.set = { release: 'north-1' };
    file.groups.south = { set: { release: 'broken' } };
    expect(await job(4)).toMatch(/was aborted:.*the\s+health\s+check\s+failed/s);
    expect(await apply()).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('failed in trial') });
    file.groups.south = {};
    await green('north-1', 'own', 'v2');
  });

  it('is green for a new param that only scripts read, which two clinics try', async () => {
    file.set.motto = 'kia ora';
    expect(await green('north-1', 'own', 'v2')).toContain('No app follows the change of motto');
    expect(await leader.ask('trial')).toMatchObject({ trial: { state: 'promoted', members: [{}, {}] } });
  });

  it('is red for a commit that is reverted during its bake time, and green for a preview and for the revert', async () => {
    file.set.release = 'regretted';
    const regretted = job(4, { bake: '1h' });
    await baking();
    expect(await apply('--dry-run', '--exit-code')).toMatchObject({ exitCode: 5 });
    await job(0, { step: 'preview' });
    file.set.release = 'v2';
    await green('north-1', 'own', 'v2');
    expect(await regretted).toContain('was aborted');
  });

  it('is green for two merges at once', async () => {
    file.set.release = 'v3';
    // The second job must reach the leader within this time, also on a busy machine.
    const first = job(0, { bake: '1m' });
    await baking();
    file.groups.north.set = { release: 'north-2' };
    const [, second] = await Promise.all([first, green('north-2', 'own', 'v3')]);
    expect(second).toContain('waiting for the end of trial');
  });

  it('is green after an enrolment', async () => {
    await addClinic('enrolled');
    file.set.release = 'v4';
    await green('north-2', 'own', 'v4', 'v4');
  });

  it('is green after a revocation', async () => {
    await leader.ask('grove', 'revoke', '2');
    file.groups.north.set = { release: 'north-3' };
    await green('north-3', 'own', 'v4', 'v4');
  });
});
