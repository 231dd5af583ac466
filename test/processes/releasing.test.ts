/**
 * Plays docs/releasing.md and the special cases of docs/reference/releases.md as they stand: two colleagues
 * and a job, each with a clone and keys of their own, and three sites. Each site has its own `machine/` in a
 * mount namespace, where a small `systemctl` runs the released program as a real process.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { PageBlocks } from '../../scripts/package-tests/page-blocks.mjs';
import { ctl } from '../cli/ctl.ts';
import { formGrove } from './publishing.ts';
import { createPlace, ctlProgram, type Daemon } from './support.ts';

const labels = ['test-1', 'site-1', 'site-2'];

const systemctl = (machine: string) => `#!/bin/sh
cd ${machine}
[ "$1" = is-active ] && exec test -S socket
[ -e pid ] && kill "$(cat pid)"
rm -f pid socket
[ "$1" = disable ] && exit
cp password started-with
setsid node shop/server.js </dev/null >/dev/null 2>&1 &
echo $! >pid
`;

/** The service answers with the subject of its commit. */
const commit = (subject: string) => `
echo "require('net').createServer((client) => client.end('${subject}')).listen('socket')" >shop/server.js
git add . && git commit -m '${subject}'`;

it('runs on every site the release that apps fleet names, after each step of the page', async () => {
  const place = createPlace();
  const at = (...path: string[]) => join(place.path, ...path);
  onTestFinished(async () => {
    const pids = labels
      .map((label) => at(label, 'pid'))
      .filter(existsSync)
      .map((file) => readFileSync(file, 'utf8'));
    await place.clear();
    for (const pid of pids) process.kill(Number(pid));
  });
  const write = (path: string, content: string) => {
    mkdirSync(dirname(at(path)), { recursive: true });
    writeFileSync(at(path), content, { mode: 0o755 });
  };
  const page = new PageBlocks('docs/releasing.md');
  const reference = new PageBlocks('docs/reference/releases.md');
  const PATH = `${at('bin')}:${process.env.PATH}`;
  write('bin/systemctl', systemctl(at('machine')));
  write('bin/seedling-ctl', `#!/bin/sh\nexec node ${ctlProgram} "$@"\n`);
  for (const name of ['machine', ...labels]) mkdirSync(at(name));
  const signersOf = (label: string) => ({ SEEDLING_APP_SIGNERS: at(label, 'signers') });
  const startSite = (label: string) =>
    place.start(`${label}-node`, {
      env: { PATH, ...signersOf(label) },
      through: [
        'unshare',
        '--mount',
        'sh',
        '-c',
        `mount --bind ${at(label)} ${at('machine')} && exec "$@"`,
        'sh',
      ],
    });
  let leader = await place.start('leader');
  const envOf = (who: string) => ({
    PATH,
    HOME: at(who),
    SEEDLING_HOST: leader.listening[0],
    SEEDLING_FINGERPRINT: leader.fingerprint,
  });
  async function type(who: string, script: string, env = {}, expectedCode = 0): Promise<string> {
    const shell = spawn('sh', ['-ec', `exec 2>&1\n${script}`], {
      cwd: at(who, 'clone'),
      env: { ...envOf(who), ...env },
    });
    const [printed, [exitCode]] = await Promise.all([text(shell.stdout), once(shell, 'close')]);
    expect(exitCode, printed).toBe(expectedCode);
    return printed;
  }
  const deploy = (who: string, answer: string, ...flags: string[]) =>
    ctl(['apps', 'deploy', at(who, 'clone/shop.yaml'), '--on', 'sites', ...flags], {
      env: { ...envOf(who), NO_COLOR: '1' },
      terminal: true,
      stdin: answer,
    });
  const trust = (label: string, who: string) =>
    ctl(['apps', 'trust', at(who, '.ssh/grove-apps.pub')], { env: signersOf(label) });
  async function expectRunning(...subjects: (string | undefined)[]): Promise<void> {
    await expect.poll(() => namedByFleet(leader)).toEqual(subjects);
    const answers = labels.map((label) => text(connect(at(label, 'socket'))).catch(() => undefined));
    expect(await Promise.all(answers)).toEqual(subjects);
  }

  for (const who of ['ana', 'ben', 'job']) {
    mkdirSync(at(who, 'clone'), { recursive: true });
    write(`${who}/.gitconfig`, `[user]\nname = ${who}\nemail = ${who}@example.org\n`);
    await type(who, "mkdir ~/.ssh; ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/grove-apps");
    const own = await ctl(['fingerprint', '--own'], { env: { HOME: at(who) } });
    await leader.ask('keys', 'authorise', own.stdout.trim(), who, '--role', 'publish');
  }
  for (const label of labels) await trust(label, 'ana');
  await trust('test-1', 'job');
  const sites = await Promise.all(labels.map(startSite));
  await formGrove(place, leader, ...sites);
  for (const [index, label] of labels.entries()) await leader.ask('rename', `member ${index}`, label);
  await leader.ask('group', 'add', 'sites', 'site-1', 'site-2');
  const clone = `git clone ${at('origin')} .`;
  await type('ana', `git init --bare ${at('origin')}; ${clone}`);
  const shop = {
    app: 'shop',
    user: 'root',
    render: [
      { source: 'shop/', target: at('machine/shop/'), keep: ['/orders'] },
      { target: at('machine/password'), template: '{{password}}', mode: '0600' },
    ],
    params: [{ name: 'password', kind: 'password' }],
    follow: { password: 'shop-password' },
    // Like Knex, this refuses data whose migration is missing.
    migrate: {
      command: ['sh', '-c', 'cp shop/migrations/1 migrated || test ! -e migrated'],
      working_directory: at('machine'),
    },
    on_change: ['systemctl', 'restart', 'shop.service'],
    confirm: { command: ['systemctl', 'is-active', 'shop.service'] },
  };
  write('ana/clone/shop.yaml', JSON.stringify(shop));
  write('ana/clone/shop/orders', '');
  write('ana/clone/shop/package.json', '{}');
  write('ana/clone/shop/package-lock.json', '{"lockfileVersion": 3, "packages": {}}');
  write('ana/test-password.txt', 'k8Zq-Vw3x');

  await leader.ask('set', 'shop-password', 'made-up-old', '--kind', 'password', '--on', 'sites');

  // Staging
  await leader.ask(...page.take('on the leader').trim().split(' ').slice(1));
  await type('ana', `${commit('Open')}\n${page.take('on your computer')}`);
  await expectRunning('Open', undefined, undefined);
  expect(await type('ana', page.take('on your computer, when staging is right'))).not.toContain('warning:');
  await expectRunning('Open', 'Open', 'Open');
  await type('ana', page.take('on your computer, without a trial'));
  expect((await leader.ctl('apps', 'logs', 'shop')).stderr).toContain('diagnose shop --on site-1');

  // A second colleague, whose key is not trusted at first. One site is off for his release.
  await type('ben', `${clone}${commit('Add receipts')}`);
  expect(await deploy('ben', 'n')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/no member there trusts.*site-1, site-2.*--accept untrusted-signer/s),
  });
  const trustBen = `cd; cp .ssh/grove-apps.pub ben.pub\n${page.take('on each machine')}`;
  for (const label of labels)
    await type('ben', `unset SEEDLING_HOST SEEDLING_FINGERPRINT; ${trustBen}`, signersOf(label));
  await expect
    .poll(async () => (await deploy('ben', '', '--dry-run')).stderr)
    .not.toContain('no member there');
  await sites[2]?.stop();
  expect(await type('ben', page.take("on Ben's computer"))).not.toContain('is newer');
  await expectRunning('Open', 'Add receipts', 'Open');

  // Ana has not pulled.
  await leader.stop();
  leader = await place.start('leader', { listen: leader.listening });
  expect(await deploy('ana', 'n')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(
      /replaces release \d+ "\w+ Add receipts" \(ben, .*--accept stale-checkout/s,
    ),
  });
  const redirected =
    "echo >>shop/server.js; echo n | script -qc 'seedling-ctl apps deploy shop.yaml --on sites --accept stale-checkout >~/log 2>&1' /dev/null; git checkout -q shop";
  for (const shown of [await type('ana', redirected), readFileSync(at('ana/log'), 'utf8')])
    expect(shown.match(/pull first|\[y\/N\]/g)).toEqual(['pull first', '[y/N]']);
  await type('ana', `git pull${commit('Fix totals')}`);
  await expect.poll(() => leader.ask('members', 'site-1')).toMatchObject({ state: 'up-to-date' });
  expect(await deploy('ana', 'y')).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/\n1 of 3 members with shop runs release \d+\.\n$/),
    stderr: expect.not.stringContaining('is newer'),
  });
  await expectRunning('Open', 'Fix totals', 'Open');

  // Going back, from a computer without a clone
  await type('job', page.take('on any computer'));
  await expectRunning('Open', 'Add receipts', 'Open');
  expect((await deploy('ana', '', '--dry-run')).stderr).not.toContain('is newer');
  const lastSite = await startSite('site-2');
  // While a member applies a release, `apps fleet` names that release already.
  await leader.ask('rollout', '--wait', '--all');
  await expectRunning('Open', 'Add receipts', 'Add receipts');

  const inJob = page.take('in the job');
  const jobEnv = {
    GROVE_KEY: readFileSync(at('job/.local/state/seedling/client.key'), 'base64'),
    SIGNING_KEY: readFileSync(at('job/.ssh/grove-apps'), 'utf8'),
    npm_config_offline: 'true',
    npm_config_update_notifier: 'false',
  };
  const ofJob = await type('job', `${clone}${commit('Add coupons')}\n${inJob}`, jobEnv);
  expect(readdirSync(at('job/clone/.cache/seedling'))).toEqual(['uploads']);
  expect(ofJob).toMatch(/^note: this replaces release \d+ "\w+ Open"/m);
  await expectRunning('Add coupons', 'Add receipts', 'Add receipts');

  // Ana promotes the job's release, whose files she does not have.
  const promotion = [
    'in an empty directory',
    'there, for a release that CI signed',
    'there, in both cases',
  ].map((title) => reference.take(title));
  const promote = `cp ${at('job/.ssh/grove-apps.pub')} ~/ci.pub; cd "$(mktemp -d -p ~)"\n${promotion.join('')}`;
  await type('ana', promote);
  await expectRunning('Add coupons', 'Add coupons', 'Add coupons');

  // A release that has failed on staging does not reach the sites, also in a shell that goes on after errors.
  await type(
    'job',
    `sed -i 's/"systemctl","restart"/"false"/' shop.yaml; git commit -am Break\n${inJob}`,
    jobEnv,
    4,
  );
  expect(await type('ana', `set +e\n${promote}`, {}, 2)).toMatch(/^false$.*staged.signed cannot be read/ms);
  await type('job', 'git reset --hard HEAD~1; seedling-ctl apps rollback shop --on staging');

  const passwords = () => labels.slice(1).map((label) => readFileSync(at(label, 'started-with'), 'utf8'));
  write('ana/new-password.txt', 'made-up-new');
  await type('ana', `git fetch ${at('job/clone')}; git reset --hard FETCH_HEAD`);
  const head = async () => (await type('ana', 'git rev-parse --short HEAD')).trim();
  const RUNNING = await head();
  expect(await type('ana', reference.take('on your computer, forward'))).not.toContain('pull');
  expect(passwords()).toEqual(['made-up-new', 'made-up-new']);
  await type('ana', 'git pull --rebase');
  await type('ana', reference.take('on your computer, back'));
  expect(passwords()).toEqual(['made-up-old', 'made-up-old']);

  // A hotfix during a trial that has migrated the data of one site
  await type('ana', 'mkdir shop/migrations; touch shop/migrations/1; git add .; git commit -m Migrate');
  const TRIED = await head();
  await type(
    'ana',
    `seedling-ctl apps deploy shop.yaml --on sites --try-on site-1 --bake 1s; git commit -am Try${commit('Fix tax')}`,
  );
  expect((await deploy('ana', '', '--json')).stderr).toContain('operation_in_progress');
  expect(await type('ana', 'git status --short')).toBe('');
  await type('ana', reference.take('on your computer, with everything committed'), {
    RUNNING,
    TRIED,
    FIX: await head(),
  });
  await expectRunning('Add coupons', 'Fix tax', 'Fix tax');
  expect(await type('ana', 'git switch -; ! git merge hotfix')).toContain('conflict in shop.yaml.signed');
  await type(
    'ana',
    `${reference.take('on your computer, during the merge or rebase')}git commit -m 'Fix tax'`,
  );
  expect(await deploy('ana', '')).toMatchObject({ exitCode: 0, stderr: expect.not.stringContaining('pull') });
  expect(passwords()).toEqual(['made-up-new', 'made-up-new']);

  write('ana/clone/retired.yaml', page.take('retired.yaml'));
  // A site that is off fails the script's check, and another app that fails does not.
  write('ana/clone/other.yaml', 'app: other\nuser: root\non_change: ["false"]\nconfirm: false\n');
  await type('ana', 'seedling-ctl apps deploy other.yaml --on site-1 --timeout 1', {}, 4);
  const check = reference.take('in the script, before the unset');
  await lastSite.stop();
  await expect.poll(() => leader.ask('members', 'site-2')).toMatchObject({ state: 'off' });
  await type('ana', page.take('on your computer, to stop the service'));
  expect(await type('ana', 'seedling-ctl apps fleet shop')).toContain('site-2');
  expect(await type('ana', check, {}, 1)).toMatch(/^false$/m);
  await startSite('site-2');
  await expect.poll(() => existsSync(at('site-2/socket'))).toBe(false);
  await expect.poll(() => leader.ask('members', 'site-2')).toMatchObject({ state: 'up-to-date' });
  await type('ana', check);
  await type('ana', page.take('on your computer, to remove the app'));
  await expectRunning(undefined, undefined, undefined);
  expect(['server.js', 'orders'].filter((name) => existsSync(at('site-1/shop', name)))).toEqual(['orders']);
  page.assertAllTaken();
  // The part `sites` of the package tests runs these.
  for (const comment of ['in the repository', 'in settings.yaml']) reference.take(comment);
  reference.assertAllTaken();
}, 900_000);

/** For each site, the subject of the commit whose release a terminal shows in its row. */
async function namedByFleet({ dataDir }: Daemon): Promise<(string | undefined)[]> {
  const { stdout } = await ctl(['--data-dir', dataDir, 'apps', 'fleet', 'shop'], { terminal: true });
  return labels.map((label) => {
    const name = new RegExp(`^${label} .* (release \\d+)`, 'm').exec(stdout)?.[1];
    return name && new RegExp(`${name} "\\w+ ([\\w ()]+)`).exec(stdout)?.[1];
  });
}
