/** rsync and Ansible, with an SSH server on each far machine. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { newFolder } from './kiosk.mjs';
import { run, start } from './others.mjs';

/** The root of a user namespace cannot switch users, so each server runs as the one user that logs in. */
const asPlainUser = 'mount --bind "$0" /etc/passwd && exec unshare --map-user=1000 --map-group=1000 "$@"';

/** Resolves with a home for the client, its file of settings, and the home on each machine. */
export async function startServers(machines) {
  const home = newFolder();
  const [key, settings] = [join(home, 'key'), join(home, 'ssh_config')];
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
  writeFileSync(join(home, 'known'), `* ${readFileSync(`${key}.pub`)}`);
  writeFileSync(
    settings,
    `Port 2222\nUser site\nIdentityFile ${key}\nUserKnownHostsFile ${home}/known\nBatchMode yes\n`,
  );
  const serve = async (machine) => {
    const far = newFolder();
    writeFileSync(join(far, 'passwd'), `site:*:1000:1000::${far}:/bin/sh\n`);
    writeFileSync(
      join(far, 'sshd_config'),
      `Port 2222\nHostKey ${key}\nAuthorizedKeysFile ${key}.pub\nStrictModes no\nPidFile ${far}/pid\nLogLevel ERROR\nSubsystem sftp internal-sftp\n`,
    );
    const server = ['/usr/sbin/sshd', '-De', '-f', join(far, 'sshd_config')];
    await start(
      machine,
      far,
      ['unshare', '--mount', 'sh', '-c', asPlainUser, join(far, 'passwd'), ...server],
      () => existsSync(join(far, 'pid')),
    );
    return far;
  };
  return { home, settings, homes: await Promise.all(machines.map(serve)) };
}

/**
 * Resolves with a function that copies a folder. With checksums, a file that was only built anew costs no
 * more than its entry in the list.
 */
export async function startRsync(near, far) {
  const { home, settings, homes } = await startServers([far]);
  return async (folder) => {
    await run(near, home, [
      'rsync',
      '-rlpz',
      '--checksum',
      '--fuzzy',
      '--delete-after',
      '-e',
      `ssh -F ${settings}`,
      `${folder}/`,
      `${far.address}:copy/`,
    ]);
    execFileSync('diff', ['-rq', '--no-dereference', folder, join(homes[0], 'copy')]);
  };
}

/** Resolves with a function that writes a value into a file and runs a check, on all machines at once. */
export async function startAnsible(near, machines) {
  const { home, settings, homes } = await startServers(machines);
  const [playbook, configuration] = [join(home, 'play.json'), join(home, 'ansible.cfg')];
  const tasks = [{ copy: { content: '{{ value }}', dest: '~/value' } }, { command: 'true' }];
  writeFileSync(playbook, JSON.stringify([{ hosts: 'all', gather_facts: false, strategy: 'free', tasks }]));
  writeFileSync(
    configuration,
    `[defaults]\nforks = ${machines.length}\ntimeout = 120\ninterpreter_python = /usr/bin/python3\n[ssh_connection]\npipelining = true\nssh_common_args = -F ${settings}\n`,
  );
  const inventory = machines.map(({ address }) => `${address},`).join('');
  return async (value) => {
    await run(near, home, [
      'env',
      'LC_ALL=C.UTF-8',
      `ANSIBLE_CONFIG=${configuration}`,
      'ansible-playbook',
      '-i',
      inventory,
      '-e',
      `value=${value}`,
      playbook,
    ]);
    expectValue(homes, value);
  };
}

export function expectValue(folders, value) {
  for (const folder of folders)
    if (readFileSync(join(folder, 'value'), 'utf8') !== value) throw new Error(`${folder} lacks the value`);
}
