/** Software from Debian and npm, deployed as its tools leave it. Each service is asked what it runs and what it has stored. */
import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { tryEach } from './machines.mjs';
import { bootPair } from './recipes.mjs';

export const realPackages = ['dokuwiki', 'php-cli', 'php-xml', 'nodejs', 'python3-venv', 'python3-flask'];

/**
 * Runs before the test loses the network. Express 4 has a program, which npm links into `node_modules/.bin`.
 *
 * @param {string} place the directory of the run
 */
export function fetchExpress(place) {
  const quietly = ['--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  execFileSync('npm', ['install', ...quietly, '--prefix', join(place, 'express'), 'express@4']);
}

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 * @param {string} repository with `realPackages`
 */
export async function tryReal(site, image, repository) {
  const pair = await bootPair(site, image);
  const { leader, member } = pair;
  cpSync(repository, join(leader.root, 'var/www/html'), { recursive: true });
  for (const machine of site.machines)
    machine.write('/etc/apt/sources.list', `deb [trusted=yes] http://${leader.address}/ ./\n`);
  await leader.run("ssh-keygen -q -t ed25519 -N '' -f signer");
  await member.run(`seedling-ctl apps trust '${leader.read('signer.pub').trim()}'`);
  await tryEach(site, {});
}
