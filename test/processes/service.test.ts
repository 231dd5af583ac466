/**
 * The programs as systemd starts them, with Python in its place. `npm run test:packages` has the real one.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../src/daemon/system-ports.ts';
import { appDefinitionSchema } from '../../src/deploy/apps/index.ts';
import { findAccount } from '../../src/deploy/helper/accounts.ts';
import { createHelperClient, portOf, UserChanges } from '../../src/deploy/helper/index.ts';
import { sourceTasks } from '../deploy/helper/source-fixture.ts';
import { isRunning } from '../support/is-running.ts';
import { asAnotherUser } from './readable-daemon.ts';
import { createPlace, ctlProgram, daemonProgram, type Place } from './support.ts';

const helperProgram = join(dirname(daemonProgram), '../helper/seedling-helper.js');
const isRoot = process.getuid?.() === 0;
const canMount = spawnSync('unshare', ['--mount', 'true']).status === 0;
const nobody = 65_534;

let place: Place;
const children: ChildProcess[] = [];
beforeEach(() => {
  place = createPlace();
  chmodSync(place.path, 0o755);
});
afterEach(async () => {
  for (const child of children.splice(0)) child.kill('SIGKILL');
  await place.clear();
});

/** Returns once the script has printed its first line. */
async function python(script: string, argv: readonly string[], env = {}) {
  const child = spawn('python3', ['-u', '-c', script, ...argv], {
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  children.push(child);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  await lines.next();
  return { child, nextLine: async () => (await lines.next()).value };
}

/** Waits for a connection, and becomes the helper with the socket as descriptor 3. */
const activation = `
import os, select, socket, sys
server = socket.socket(socket.AF_UNIX)
server.bind(sys.argv[1]); os.chmod(sys.argv[1], 0o666); server.listen()
os.dup2(server.fileno(), 3); os.set_inheritable(3, True)
print('listening'); select.select([3], [], [])
os.execv(sys.argv[2], sys.argv[2:])`;

/** `enter`: a command that becomes the helper. */
async function startHelper(env = {}, enter: readonly string[] = []) {
  const socket = join(place.path, 'helper.sock');
  const directories = {
    SEEDLING_SYSTEM_APPS_DIR: place.directory('apps'),
    STATE_DIRECTORY: place.directory('state'),
  };
  const argv = [socket, ...enter, process.execPath, helperProgram];
  // As under systemd. The helper refuses a PATH with a directory that other users can write.
  const PATH = '/usr/local/bin:/usr/bin:/bin';
  const { child } = await python(activation, argv, { LISTEN_FDS: '1', PATH, ...directories, ...env });
  return { socket, child };
}

it('the helper answers on the socket that it is handed, and ends when it is idle', async () => {
  const { socket, child } = await startHelper({ SEEDLING_HELPER_IDLE_MS: '500' });
  const exit = once(child, 'exit');
  expect(await createHelperClient(socket).installed()).toEqual({ apps: [], problems: [] });
  expect(await exit).toEqual([0, null]);
});

/** Starts a helper that alone sees `own` in the place of the machine's `path`. */
function startHelperWith(own: string, path: string) {
  const script = 'mount --bind "$0" "$1" && shift && exec "$@"';
  return startHelper({}, ['/usr/bin/unshare', '--mount', 'sh', '-c', script, own, path]);
}

it.runIf(canMount)('a running helper makes way for a new one when root has changed the proxy', async () => {
  const defaults = place.directory('default');
  mkdirSync(defaults, { mode: 0o755 });
  const { socket, child } = await startHelperWith(defaults, '/etc/default');
  const client = createHelperClient(socket);
  for (let call = 0; call < 3; call += 1)
    expect(await client.installed()).toEqual({ apps: [], problems: [] });
  writeFileSync(join(defaults, 'seedlingd'), 'http_proxy=http://127.0.0.1:3128\n', { mode: 0o600 });
  await client.installed();
  await expect.poll(() => child.exitCode, { timeout: 15_000 }).toBe(0);
});

/**
 * Installs an app of the user `daemon`. Returns a function that runs it, and gives the worker's process id
 * and groups.
 */
function appOfDaemon(perform: Parameters<typeof portOf>[0]) {
  const [apps, ran] = [place.directory('apps'), join(place.path, 'ran')];
  const app = { app: 'web', user: 'daemon', on_change: ['sh', '-c', `echo $PPID $(id -G) > ${ran}`] };
  mkdirSync(apps, { mode: 0o755 });
  writeFileSync(join(apps, 'web.json'), JSON.stringify(app), { mode: 0o600 });
  writeFileSync(ran, '');
  chownSync(ran, findAccount('daemon')?.uid ?? 0, 0);
  return async () => {
    const outcome = await sourceTasks(() => portOf(perform)).change(appDefinitionSchema.parse(app));
    expect(outcome.failure).toBeNull();
    const [pid, ...groups] = readFileSync(ran, 'utf8').trim().split(' ');
    return { pid, groups };
  };
}

it.runIf(canMount)('one worker serves the calls of a user, until that user joins a group', async () => {
  const [group, before] = [join(place.path, 'group'), readFileSync('/etc/group', 'utf8')];
  writeFileSync(group, before, { mode: 0o644 });
  const { socket } = await startHelperWith(group, '/etc/group');
  const run = appOfDaemon(createHelperClient(socket).perform);
  expect(await run()).toEqual(await run());
  writeFileSync(group, `${before}printers:x:4242:daemon\n`);
  expect((await run()).groups).toContain('4242');
});

it.runIf(isRoot)('an idle worker ends, and the next call starts another', async () => {
  const users = new UserChanges({
    own: () => expect.unreachable('the app is not root’s'),
    directory: place.directory('users'),
    program: helperProgram,
    node: 'helper',
    environment: { PATH: '/usr/bin:/bin' },
    clock: { ...systemClock, setTimeout: (callback, ms) => systemClock.setTimeout(callback, ms / 1_000) },
  });
  onTestFinished(() => users.close());
  const run = appOfDaemon(users.perform);
  const { pid } = await run();
  await expect.poll(() => existsSync(`/proc/${pid}`), { timeout: 15_000 }).toBe(false);
  expect((await run()).pid).not.toBe(pid);
});

// g[verify actuation.leftovers]
it.runIf(isRoot)('a command ends with the killed worker of its user', async () => {
  const { socket } = await startHelper();
  const [apps, work] = [place.directory('apps'), place.directory('work')];
  for (const directory of [apps, work]) mkdirSync(directory, { mode: 0o755 });
  chownSync(work, findAccount('daemon')?.uid ?? 0, 0);
  const on_change = ['sh', '-c', `echo $$ > ${work}/pid; kill -KILL $PPID; exec sleep 300`];
  const app = { app: 'web', user: 'daemon', on_change };
  writeFileSync(join(apps, 'web.json'), JSON.stringify(app), { mode: 0o600 });
  const tasks = sourceTasks(() => portOf(createHelperClient(socket).perform));
  const { failure } = await tasks.change(appDefinitionSchema.parse(app));
  expect(failure?.message).toContain('the process that works as daemon ended');
  await expect.poll(() => isRunning(Number(readFileSync(join(work, 'pid'), 'utf8')))).toBe(false);
});

it.runIf(isRoot)(
  'a node that is no root has an app carried out as a third user, with no rights of root',
  async () => {
    const { name, uid } = findAccount('daemon') ?? expect.unreachable('every system has the user daemon');
    const [apps, work, data] = ['apps', 'work', 'a'].map(place.directory) as [string, string, string];
    for (const directory of [apps, work, data]) mkdirSync(directory, { mode: 0o755 });
    chownSync(work, uid, 0);
    chownSync(data, nobody, nobody);
    const on_change = ['sh', '-c', `echo "$(id -un) $(id -Gn) $(umask)" > ${work}/ran`];
    const definition = {
      app: 'web',
      user: name,
      render: [{ target: `${work}/web.conf`, template: 'x' }],
      on_change,
    };
    writeFileSync(join(apps, 'web.json'), JSON.stringify(definition), { mode: 0o600 });
    const { socket } = await startHelper();
    const identity = [`--reuid=${nobody}`, `--regid=${nobody}`, '--clear-groups'];
    await place.start('a', {
      ...asAnotherUser(place.directory('grove'), identity),
      env: { SEEDLING_HELPER: socket },
    });
    const ran = join(work, 'ran');
    await expect.poll(() => existsSync(ran) && readFileSync(ran, 'utf8')).toBe(`${name} ${name} 0022\n`);
    expect(statSync(join(work, 'web.conf')).uid).toBe(uid);
  },
);

it('the node tells the service manager when it answers, that it lives, and when it stops', async () => {
  const listening = `
import socket, sys
server = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
server.bind(sys.argv[1]); print('listening')
while True: print(server.recv(256).decode())`;
  const NOTIFY_SOCKET = join(place.path, 'notify');
  const { nextLine } = await python(listening, [NOTIFY_SOCKET]);
  const daemon = await place.start('a', { env: { NOTIFY_SOCKET, WATCHDOG_USEC: '300000' } });
  expect([await nextLine(), await nextLine(), await nextLine()]).toEqual([
    'READY=1',
    'WATCHDOG=1',
    'WATCHDOG=1',
  ]);
  await daemon.stop();
  await expect.poll(nextLine, { interval: 1 }).toBe('STOPPING=1');
});

it.runIf(canMount)('on a machine with the unit, a stopped node is to be started with systemctl', () => {
  const machine = `mount -t tmpfs none /run && mount -t tmpfs none /var/lib && mount -t tmpfs none /usr/local/lib
      mkdir -p /run/systemd/system /usr/local/lib/systemd/system && touch /usr/local/lib/systemd/system/seedlingd.service
      exec "$@"`;
  const argv = ['--mount', 'sh', '-ec', machine, 'sh', process.execPath, ctlProgram];
  const { stderr } = spawnSync('unshare', [...argv, '--data-dir', '/var/lib/seedling', 'status'], {
    encoding: 'utf8',
  });
  expect(stderr).toMatch(/`systemctl start seedlingd`.*`journalctl -u seedlingd`/s);
  expect(stderr).not.toContain('seedlingd --');
});
