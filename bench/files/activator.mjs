/** Starts the root helper of a site on demand. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { helperThreadFlag } from '../../src/support/heap/index.ts';
import { fileOf } from '../lib/builds.mjs';
import { newFolder } from './kiosk.mjs';

/**
 * Like systemd, it keeps the socket and starts the helper again for the next connection.
 * `systemd-socket-activate` does so only once.
 */
const activation = `
import os, select, socket, subprocess, sys
server = socket.socket(socket.AF_UNIX)
server.bind(os.environ['SEEDLING_HELPER']); server.listen(); os.dup2(server.fileno(), 3)
print('listening', flush=True)
while select.select([3], [], []): subprocess.run(sys.argv[1:], pass_fds=[3], check=True)`;

export async function startActivator(env, build = 'grove') {
  const program = fileURLToPath(fileOf(build, 'src/helper/seedling-helper.js'));
  // The workers of other users keep their state in it.
  const state = newFolder();
  chmodSync(state, 0o755);
  const activator = spawn('python3', ['-c', activation, process.execPath, helperThreadFlag, program], {
    env: {
      ...env,
      PATH: '/usr/bin:/bin',
      LISTEN_FDS: '1',
      STATE_DIRECTORY: state,
      SEEDLING_SYSTEM_APPS_DIR: newFolder(),
    },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await once(activator.stdout, 'data');
  return activator;
}
