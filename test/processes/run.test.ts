/**
 * `run` with real nodes and the real command line. The site reaches the leader only through a hub, because
 * they share no address family.
 */
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { shellWord } from '../../src/node/protocol/index.ts';
import { helperPlace, ownUser } from '../deploy/helper/helper-fixture.ts';
import { unpackReleased } from '../released/program.ts';
import { connectLocally, createPlace, ctlProgram, type Daemon, deadlineMs } from './support.ts';

/** With `release`, the hub and the site run the previous release, and report this number. */
async function star(release?: string) {
  const place = createPlace();
  onTestFinished(() => place.clear());
  const helpers = helperPlace();
  const at = (name: string) => join(helpers.signers, '..', name);
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', at('key')]);
  writeFileSync(helpers.signers, `me ${readFileSync(at('key.pub'))}`, { mode: 0o644 });
  writeFileSync(at('allow-run'), '', { mode: 0o644 });
  const program = release === undefined ? {} : { program: unpackReleased(place.directory('released')) };
  const manifest = join(place.directory('released'), 'package.json');
  if (release !== undefined)
    writeFileSync(
      manifest,
      JSON.stringify({ ...JSON.parse(readFileSync(manifest, 'utf8')), version: release }),
    );
  const [office, hub, site] = await Promise.all([
    place.start('office', { env: { SEEDLING_HELPER: helpers.start() } }),
    place.start('hub', { listen: ['127.0.0.1:0', '[::1]:0'], ...program }),
    place.start('site', {
      ...program,
      listen: ['[::1]:0'],
      argv: ['--log-level', 'debug'],
      env: { SEEDLING_HELPER: helpers.start(), SEEDLING_APP_SIGNERS: helpers.signers },
    }),
  ]);
  await office.ask('init', '--label', 'office');
  await office.ask('invite', hub.fingerprint, 'hub');
  await office.ask('invite', site.fingerprint, 'site');
  // Each command line refuses a node that reports too old a release.
  const joinAt = async ({ dataDir }: Daemon, address: string, { fingerprint }: Daemon) => {
    const client = await connectLocally(dataDir);
    const params = { address, inviter_fp: fingerprint, leader_fp: office.fingerprint };
    expect(await client.request('/grove/join', params).finally(client.dispose)).toMatchObject({ ok: true });
  };
  await joinAt(hub, office.listening[0], office);
  await joinAt(site, hub.listening[1] ?? '', hub);
  await office.ask('set', 'greeting', 'first', '--wait', '--all');

  const environment = { ...process.env, XDG_STATE_HOME: place.directory('state') };
  const words = (on: string, script: string, ...options: string[]) => [
    ...[process.execPath, ctlProgram, '--data-dir', office.dataDir, 'run', '--on', on, ...options],
    ...['--user', ownUser, '--key', at('key'), '--', 'sh', '-c', `cd ${at('')}; ${script}`],
  ];
  function start([command = '', ...rest]: readonly string[], input: Buffer | string = '') {
    const child = spawn(command, rest, { env: { ...environment, TERM: 'xterm' } });
    onTestFinished(() => void child.kill('SIGKILL'));
    child.stdin.on('error', () => {}).end(input);
    const [out, error] = [[], []] as [Buffer[], Buffer[]];
    child.stdout.on('data', (bytes) => out.push(bytes));
    child.stderr.on('data', (bytes) => error.push(bytes));
    const ended = once(child, 'close').then(([code]) => {
      const bytes = Buffer.concat(out);
      return { code, bytes, stdout: bytes.toString('utf8', 0, 2_000), stderr: String(Buffer.concat(error)) };
    });
    return Object.assign(ended, { child });
  }
  const appears = (name: string) =>
    expect.poll(() => existsSync(at(name)), { timeout: deadlineMs }).toBe(true);
  return { place, office, hub, site, helpers, environment, at, words, start, appears };
}

// g[verify run.recorded]
it('gives output and exit codes to a pipe, a terminal, a group and a program, and both ends record the order', async () => {
  const { office, site, words, start, appears } = await star();
  const odd = ['-h', '--json', "it's $HOME", 'é\n', ''];
  const failing = 'printf "%s|" "$@"; echo bad > /dev/stderr; exit 7';
  expect(await start([...words(site.fingerprint, failing), 'sh', ...odd])).toMatchObject({
    code: 7,
    stdout: `${odd.join('|')}|`,
    stderr: 'bad\n',
  });
  expect(JSON.stringify(await office.ask('audit'))).toMatch(/exit 7.* on site/);
  const events = (await site.ctl('--json', 'events')).stdout;
  expect(events).toContain('grove.run-ordered');
  expect(JSON.stringify([events, site.stderr, office.stderr])).not.toContain('exit 7');

  const shown = words('site', 'head -c 99999 /dev/zero; printf "a\\033[2Jb" >&2').map(shellWord).join(' ');
  const terminal = await start(['script', '-qec', `${shown} > /dev/null`, '/dev/null']);
  expect(terminal.stdout).toContain('a\\u{1b}[2Jb');
  expect(terminal.stdout).toMatch(/\d.* received/);
  const full = await start(['sh', '-c', '"$@" > /dev/full', 'sh', ...words('site', 'echo lost')]);
  expect(full).toMatchObject({ code: 255, stderr: expect.stringContaining('result unknown') });

  await office.ask('group', 'add', 'all', 'office', 'hub', 'site');
  const group = await start(words('all', 'cat'), 'a\rb');
  expect(group).toMatchObject({ code: 4, stderr: expect.stringContaining('hub! the command did not run') });
  expect(group.stdout.split('\n').sort()).toEqual(['', 'office: a\\u{d}b', 'site: a\\u{d}b']);
  expect(
    JSON.parse((await start(words('all', 'printf "\\377"; exit 1', '--json'))).stdout).members,
  ).toMatchObject([
    { label: 'hub', outcome: 'did-not-run' },
    { label: 'office', outcome: 'exited', exit_code: 1, stdout_base64: '/w==', stderr: '' },
    { label: 'site', fingerprint: site.fingerprint, exit_code: 1 },
  ]);
  expect(await start(words('all', 'cat'), Buffer.alloc(1_048_577))).toMatchObject({
    code: 4,
    stderr: expect.stringContaining('at most 1 MiB'),
  });

  const long = start(words('site', 'trap "touch stopped" TERM; touch begun; sleep 60'));
  await appears('begun');
  long.child.kill('SIGINT');
  expect(await long).toMatchObject({ code: 130, stderr: expect.stringContaining('told to stop') });
  await appears('stopped');
});

it('a key that may publish fetches whole files from a list of members, and a reader sees no word', async () => {
  const { office, site, at, words, start } = await star();
  const own = (await start([process.execPath, ctlProgram, 'fingerprint', '--own'])).stdout.trim();
  await office.ask('keys', 'authorise', own, 'ana', '--role', 'publish');
  const remote = [
    process.execPath,
    ctlProgram,
    '--host',
    office.listening[0],
    '--fingerprint',
    office.fingerprint,
  ];
  const asAna = (...given: Parameters<typeof words>) => start([...remote, ...words(...given).slice(4)]);
  const dump = randomBytes(200_000);
  writeFileSync(at('dump'), dump);
  const into = (name: string) => ['--output-dir', at(name)];

  const partial = await asAna('site,hub,office', 'cat dump', ...into('dumps'));
  expect([partial.code, partial.stderr.split('\n').at(-2)]).toEqual([4, 'to run it again there: --on hub']);
  const again = await asAna('site,office', 'touch ran', ...into('dumps'));
  expect(again).toMatchObject({
    code: 4,
    stderr: expect.stringMatching(/never replaced.*--on office,site\n$/s),
  });
  expect(await asAna('site,typo', 'touch ran')).toMatchObject({
    code: 4,
    stderr: expect.stringContaining('typo'),
  });
  expect([existsSync(at('ran')), readdirSync(at('dumps')).sort()]).toEqual([false, ['office', 'site']]);
  expect([readFileSync(at('dumps/site')).equals(dump), statSync(at('dumps/site')).mode & 0o777]).toEqual([
    true,
    0o600,
  ]);

  const [late, left, spoiled, latin] = await Promise.all([
    asAna('site', 'trap "exit 0" TERM; echo half; sleep 60', '--timeout', '1', ...into('none')),
    asAna('site', 'sleep 9 & echo half', ...into('none')),
    asAna('site,office', 'cat dump'),
    asAna('site,office', 'printf "caf\\351 au lait"'),
  ]);
  expect([late.code, left.code, readdirSync(at('none'))]).toEqual([124, 255, []]);
  expect(spoiled).toMatchObject({ code: 4, stderr: expect.stringContaining('use --output-dir') });
  expect(latin).toMatchObject({ code: 0, stderr: expect.stringContaining('not UTF-8') });

  const withWord = (bytes: string) =>
    start(['sh', '-c', `"$@" "$(printf '${bytes}')"`, 'sh', ...words('site', 'printf %s "$0"')]);
  expect(await withWord('\\351')).toMatchObject({ code: 255, stderr: expect.stringContaining('not UTF-8') });
  expect(await withWord('\\357\\277\\275')).toMatchObject({ code: 0, stdout: '\uFFFD' });

  await office.ask('keys', 'authorise', own, '--role', 'read');
  const audit = await start([...remote, '--json', 'audit']);
  expect(String(audit.bytes)).toMatch(/^(?!.*cat dump).*a command as \S+, order \w+ by \S+, on office, site/);
  expect((await office.ctl('members')).stdout).toMatch(/^site .* allowed$/m);
  writeFileSync(at('deny-run'), '');
  const shown = async () => (await office.ctl('members')).stdout;
  await expect.poll(shown, { timeout: deadlineMs, interval: 500 }).not.toContain('allowed');
  expect(site.stderr.join()).not.toContain('cat dump');
}, 240_000);

it('a closed terminal leaves no half dump and stops no command, and the next run removes what a killed one left', async () => {
  const { at, words, start, appears } = await star();
  const dump = (script: string) => start(words('site', script, '--output-dir', at('dumps')));
  const endedBy = async (signal: NodeJS.Signals) => {
    const wait = 'for i in $(seq 600); do [ -e go ] && break; sleep 0.1; done';
    const running = dump(`echo half; touch ${signal}; ${wait}; touch after-${signal}`);
    await appears(signal);
    running.child.kill(signal);
    await running;
    return [running.child.signalCode, readdirSync(at('dumps')).length];
  };
  expect(await endedBy('SIGHUP')).toEqual(['SIGHUP', 0]);
  expect(await endedBy('SIGKILL')).toEqual(['SIGKILL', 1]);
  writeFileSync(at('go'), '');
  await appears('after-SIGHUP');
  expect(await dump('echo whole')).toMatchObject({ code: 0, stderr: expect.stringContaining('removed') });
  expect(readdirSync(at('dumps'))).toEqual(['site']);
});

it('refuses a replaced member, and prints the command that accepts its key', async () => {
  const { place, office, helpers, at, words, start } = await star();
  expect((await start(words('site', 'true'))).code).toBe(0);
  const spare = await place.start('spare', { env: { SEEDLING_HELPER: helpers.start() } });
  await office.ask('invite', spare.fingerprint, 'site', '--replace');
  await spare.ask('join', office.listening[0], office.fingerprint, office.fingerprint);
  await office.ask('set', 'greeting', 'second', '--wait');
  const { code, stderr } = await start(words('site', 'touch ran'));
  expect([code, existsSync(at('ran'))]).toEqual([255, false]);
  const accepting = /`seedling-ctl (.*)`/.exec(stderr)?.[1];
  const accepted = await start(['sh', '-c', `"$@" ${accepting}`, 'sh', process.execPath, ctlProgram]);
  expect(accepted).toMatchObject({ code: 0, stderr: expect.stringContaining('new key is accepted') });
  expect((await start(words('site', 'true'))).code).toBe(0);
});

// g[verify run.detour]
it('reaches a member over its other link while the hub of its reports is silent', async () => {
  const { place, office, hub, site, words, start } = await star();
  const second = await place.start('second', { listen: ['127.0.0.1:0', '[::1]:0'] });
  await office.ask('invite', second.fingerprint, 'second');
  await second.ask('join', office.listening[0], office.fingerprint, office.fingerprint);
  await office.ask('set', 'greeting', 'second', '--wait', '--all');
  await site.ask('peers', 'add', second.fingerprint, second.listening[1] ?? '');
  const linked = expect.objectContaining({ label: 'second', connected: true });
  await expect.poll(() => site.ask('peers'), { timeout: deadlineMs }).toContainEqual(linked);
  const { heard_through } = (await office.ask('members', 'site')) as { heard_through: string };
  (heard_through === 'hub' ? hub : second).process.kill('SIGSTOP');
  expect(await start(words('site', 'echo here'))).toMatchObject({ code: 0, stdout: 'here\n' });
});

it('asks the terminal for a passphrase while the input is a file, and takes no directory for an empty input', async () => {
  const { at, environment, words, start } = await star();
  const unread = await start(['sh', '-c', '"$@" < /', 'sh', ...words('site', 'touch ran')]);
  expect.soft([unread.code, existsSync(at('ran'))]).toEqual([255, false]);

  execFileSync('ssh-keygen', ['-q', '-p', '-a', '1', '-P', '', '-N', 'open sesame', '-f', at('key')]);
  writeFileSync(at('dump'), 'all rows');
  const line = `${words('site', 'cat').map(shellWord).join(' ')} < ${at('dump')}`;
  // On a desktop, `ssh-keygen` prefers a dialogue that few have installed.
  const env = { ...environment, DISPLAY: 'none', SSH_ASKPASS: '/bin/false' };
  const terminal = spawn('script', ['-qec', line, '/dev/null'], { env });
  onTestFinished(() => void terminal.kill('SIGKILL'));
  let shown = '';
  terminal.stdout.on('data', (text) => {
    shown += text;
    if (/passphrase.*: $/.test(shown)) terminal.stdin.write('open sesame\n');
  });
  const [code] = await once(terminal, 'close');
  expect([code, shown]).toEqual([0, expect.stringContaining('all rows')]);
});

// g[verify run.carried] g[verify message.run]
it('a transfer resumes after the hub was killed and the leader restarted, and the command runs once', async () => {
  const { place, office, hub, at, words, start, appears } = await star();
  const dump = randomBytes(3_000_000);
  const script = 'echo >> runs; head -c 1500000; touch half; until [ -e go ]; do sleep 0.05; done; cat';
  const running = start(words('site', script), dump);
  await appears('half');
  await hub.stop('SIGKILL');
  await office.stop();
  writeFileSync(at('go'), '');
  await place.start('hub', { listen: hub.listening });
  await place.start('office', { listen: office.listening });
  const { code, bytes, stderr } = await running;
  expect([code, stderr, bytes.equals(dump), readFileSync(at('runs'), 'utf8')]).toEqual([0, '', true, '\n']);
}, 240_000);

it('runs on a site of the previous release, also with long words', async () => {
  const { words, start } = await star('0.16.0');
  const longWord = 'я'.repeat(8_000);
  const counted = await start([...words('site', 'printf %s "$0" | wc -c'), longWord]);
  expect(counted).toMatchObject({ code: 0, stdout: '16000\n' });
});

// g[verify run.too-old]
it('names a hub that reports a release without run, and runs nothing behind it', async () => {
  const { at, words, start } = await star('0.14.0');
  expect(await start(words('site', 'touch ran'))).toMatchObject({
    code: 255,
    stderr: expect.stringMatching(/did not run: hub has Grove 0\.14\.0, which is too old/),
  });
  expect(existsSync(at('ran'))).toBe(false);
});
