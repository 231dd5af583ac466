/**
 * The job of docs/example-repository, unchanged, through a month of commits on real nodes. One site is off
 * throughout. The example's own apps need root, so the commits sign and assign a shop, which writes down what
 * it was started with. The tests are the days of one grove, and run in their order.
 */

import { execFile } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { makeSigningKey } from '../../deploy/apps/signing-key.ts';
import { type CtlRun, createPlace, ctlProgram, type Daemon, deadlineMs, type Place } from '../support.ts';

const patiently = { timeout: deadlineMs, interval: 500 };
const shop = {
  app: 'shop',
  user: userInfo().username,
  params: [{ name: 'release', required: true }, { name: 'printer' }, { name: 'key', kind: 'password' }],
  follow: { release: 'release', printer: 'printer', key: 'shop-key' },
  on_change: [
    '/bin/sh',
    '-c',
    'echo "$PARAM_RELEASE $PARAM_PRINTER $PARAM_KEY" >> "$SEEDLING_DATA_DIR/started"',
  ],
  confirm: { command: ['/bin/sh', '-c', '[ "$PARAM_RELEASE" != broken ]'], within: '8s' },
};

type Level = { set: { [name: string]: unknown } };

let place: Place;
let repository: string;
let leader: Daemon;
const sites = new Map<string, Daemon>();
/** The newest commit. */
const file: Level & { groups: { web: Level; island: Level }; members: { [label: string]: Level } } = {
  set: { release: '1.0', printer: 'plain' },
  groups: {
    web: {
      set: {
        'app-shop': { kind: 'app', file: 'apps/shop.yaml' },
        'shop-key': { kind: 'password', env: 'SHOP_KEY' },
      },
    },
    island: { set: {} },
  },
  members: {},
};
/** The job's secret variable. */
let shopKey = 'first';

function shell(script: string): Promise<CtlRun> {
  writeFileSync(join(repository, 'settings.yaml'), JSON.stringify(file));
  const env = {
    PATH: [place.path, dirname(process.execPath), process.env.PATH].join(':'),
    HOME: place.path,
    XDG_STATE_HOME: place.path,
    SEEDLING_HOST: leader.listening[0],
    SEEDLING_FINGERPRINT: leader.fingerprint,
    SHOP_KEY: shopKey,
  };
  return new Promise((resolve) => {
    execFile('sh', ['-ec', script], { cwd: repository, env }, (error, stdout, stderr) =>
      resolve({ exitCode: error === null ? 0 : Number(error.code), stdout, stderr }),
    );
  });
}

async function ends(exitCode: number, script: string): Promise<string> {
  const run = await shell(script);
  const rollout = run.exitCode === exitCode ? '' : (await leader.ctl('rollout')).stdout;
  expect(run.exitCode, run.stdout + run.stderr + rollout).toBe(exitCode);
  return run.stdout + run.stderr;
}

const job = (exitCode: number) =>
  ends(exitCode, 'BAKE=1s GROVE_KEY=$(base64 ~/seedling/client.key) sh ci.sh publish');
const startsOf = (label: string) =>
  readFileSync(join(place.directory(label), 'started'), 'utf8')
    .trim()
    .split('\n');
const running = (...labels: string[]) => labels.map((label) => startsOf(label).at(-1));

async function start(label: string, ...argv: string[]): Promise<void> {
  const env = { SEEDLING_APP_SIGNERS: place.directory('daily.pub') };
  sites.set(label, await place.start(label, { argv, env }));
}

async function enrol(label: string, ...groups: string[]): Promise<void> {
  const prefix = label.slice(0, -1);
  const { token } = (await leader.ask(
    'token',
    'create',
    '--label-prefix',
    prefix,
    '--group',
    groups.join(),
  )) as { token: string };
  await start(label, '--join', token);
  await until(label, 'up-to-date');
}

function until(label: string, state: string): Promise<void> {
  const members = expect.arrayContaining([expect.objectContaining({ label, state })]);
  return vi.waitFor(async () => expect(await leader.ask('rollout')).toMatchObject({ members }), patiently);
}

describe("the example repository's job, while a site is off", { timeout: 4 * deadlineMs }, () => {
  beforeAll(async () => {
    place = createPlace();
    repository = place.directory('repository');
    mkdirSync(join(repository, 'apps'), { recursive: true });
    copyFileSync(
      new URL('../../../docs/example-repository/ci.sh', import.meta.url),
      join(repository, 'ci.sh'),
    );
    writeFileSync(join(repository, 'apps/shop.yaml'), JSON.stringify(shop));
    symlinkSync(ctlProgram, place.directory('seedling-ctl'));
    makeSigningKey(place.path, 'daily');
    leader = await place.start('office');
    await leader.ask('init', '--label', 'office');
    await leader.ask('keys', 'authorise', (await ends(0, 'seedling-ctl fingerprint --own')).trim(), 'ci');
    await ends(0, 'seedling-ctl apps sign apps/ --key ~/daily && seedling-ctl apply settings.yaml');
    await leader.ask('keys', 'authorise', 'ci', '--role', 'publish');
    await enrol('site-1', 'web');
    await enrol('site-2', 'web');
    await enrol('island-1', 'web', 'island');
    await vi.waitFor(
      () => expect(running('site-1', 'site-2', 'island-1')).toEqual(Array(3).fill('1.0 plain first')),
      patiently,
    );
    await leader.ask('rollout', '--wait');
    await sites.get('island-1')?.stop();
    await until('island-1', 'off');
  }, 4 * deadlineMs);
  afterAll(() => place.clear());

  it('is green for a release', async () => {
    file.set.release = '1.1';
    await job(0);
    expect(running('site-1', 'site-2')).toEqual(['1.1 plain first', '1.1 plain first']);
  });

  it("is green for that site's own value, and brings the rest of the commit", async () => {
    file.members['island-1'] = { set: { printer: 'laser' } };
    file.set.release = '1.2';
    expect(await job(0)).toMatch(/Not waited for.*island-1/);
    expect(running('site-1', 'site-2')).toEqual(['1.2 plain first', '1.2 plain first']);
    await job(0);
  });

  it("is red once for a value of that site's group, which it leaves out", async () => {
    file.groups.island.set.release = 'island-2.0';
    file.set.release = '1.3';
    expect(await job(4)).toContain('no reachable member can try it: release on island');
    expect(running('site-1', 'site-2')).toEqual(['1.3 plain first', '1.3 plain first']);
    expect(await job(0)).toContain('Left out');
  });

  it('is green for a new site with a value of its own', async () => {
    await enrol('site-3', 'web');
    file.members['site-3'] = { set: { printer: 'label' } };
    await job(0);
    expect(running('site-3')).toEqual(['1.3 label first']);
  });

  it('is green for a renewed secret', async () => {
    shopKey = 'second';
    await job(0);
    expect(running('site-1', 'site-2', 'site-3')).toEqual([
      '1.3 plain second',
      '1.3 plain second',
      '1.3 label second',
    ]);
  });

  it('is red for a bad release, which one site never gets, and green for its revert', async () => {
    file.set.release = 'broken';
    expect(await job(4)).toContain('was aborted');
    file.set.release = '1.3';
    await job(0);
    expect(running('site-1', 'site-2', 'site-3')).toEqual([
      '1.3 plain second',
      '1.3 plain second',
      '1.3 label second',
    ]);
    expect(startsOf('site-3').join()).not.toContain('broken');
  });

  it('is green for the next release', async () => {
    file.set.release = '1.4';
    await job(0);
    expect(running('site-1', 'site-2', 'site-3')).toEqual([
      '1.4 plain second',
      '1.4 plain second',
      '1.4 label second',
    ]);
  });

  it('tries the value that it left out when the site is back, after which the grove equals the file', async () => {
    await start('island-1');
    await leader.ask('rollout', '--wait', '--all');
    await job(0);
    expect(running('island-1')).toEqual(['island-2.0 laser second']);
    await ends(0, 'seedling-ctl apply settings.yaml --prune --dry-run --exit-code');
  });
});
