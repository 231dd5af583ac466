/** The programs as systemd starts them, with Python in its place. `npm run test:packages` has the real one. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { findAccount } from '../../src/helper/accounts.ts';
import { createHelperClient } from '../../src/helper/index.ts';
import { asAnotherUser } from './readable-daemon.ts';
import { createPlace, ctlProgram, daemonProgram, type Place } from './support.ts';

const helperProgram = join(dirname(daemonProgram), '../helper/seedling-helper.js');
const isRoot = process.getuid?.() === 0;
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

async function startHelper(env = {}) {
  const socket = join(place.path, 'helper.sock');
  const directories = {
    SEEDLING_SYSTEM_APPS_DIR: place.directory('apps'),
    STATE_DIRECTORY: place.directory('state'),
  };
  const argv = [socket, process.execPath, helperProgram];
  // As under systemd. The helper refuses a PATH with a directory that other users can write.
  const PATH = '/usr/local/bin:/usr/bin:/bin';
  const { child } = await python(activation, argv, { LISTEN_FDS: '1', PATH, ...directories, ...env });
  return { socket, child };
}

// i[verify helper.on-demand]
it('the helper answers on the socket that it is handed, and ends when it is idle', async () => {
  const { socket, child } = await startHelper({ SEEDLING_HELPER_IDLE_MS: '500' });
  const exit = once(child, 'exit');
  expect(await createHelperClient(socket).installed()).toEqual({ apps: [], problems: [] });
  expect(await exit).toEqual([0, null]);
});

// i[verify helper.user]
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

// i[verify daemon.notify]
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

// i[verify ctl.service]
it.runIf(spawnSync('unshare', ['--mount', 'true']).status === 0)(
  'on a machine with the unit, a stopped node is to be started with systemctl',
  () => {
    const machine = `mount -t tmpfs none /run && mount -t tmpfs none /var/lib && mount -t tmpfs none /usr/local/lib
      mkdir -p /run/systemd/system /usr/local/lib/systemd/system && touch /usr/local/lib/systemd/system/seedlingd.service
      exec "$@"`;
    const argv = ['--mount', 'sh', '-ec', machine, 'sh', process.execPath, ctlProgram];
    const { stderr } = spawnSync('unshare', [...argv, '--data-dir', '/var/lib/seedling', 'status'], {
      encoding: 'utf8',
    });
    expect(stderr).toMatch(/`systemctl start seedlingd`.*`journalctl -u seedlingd`/s);
    expect(stderr).not.toContain('seedlingd --');
  },
);
