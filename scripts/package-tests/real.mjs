/**
 * Software from Debian and npm, deployed as its tools leave it. Each service is asked what it runs and what
 * it has stored.
 */
import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { copyModules, setUpReader, tryFirstApp, tryGuide } from './deploying.mjs';
import { tryEach } from './machines.mjs';
import { podmanPackages, tryPodman } from './podman.mjs';
import { django, knex, tryMigrations } from './real-migrations.mjs';
import { notes, tryReleases, wiki } from './real-programs.mjs';
import { trySkippedRelease } from './real-skipped.mjs';
import { foundGrove } from './recipes.mjs';

export const realPackages = [
  'dokuwiki',
  'php-cli',
  'php-xml',
  'nodejs',
  'python3-venv',
  'python3-flask',
  'python3-django',
  'node-sqlite3',
  ...podmanPackages,
];

/** Express 4 has a program, which npm links into `node_modules/.bin`. */
export const realModules = { express: ['express@4'], knex: ['knex@3.1'] };

/**
 * Runs before the test loses the network.
 *
 * @param {string} place the directory of the run
 * @param {{ readonly [directory: string]: readonly string[] }} wanted
 */
export function fetchModules(place, wanted) {
  const quietly = ['--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  for (const [name, modules] of Object.entries(wanted))
    execFileSync('npm', ['install', ...quietly, '--prefix', join(place, name), ...modules]);
}

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 * @param {string} repository with `realPackages`
 */
export async function tryReal(site, image, repository) {
  const [leader, ...sites] = await Promise.all([
    site.boot('leader', 1, image),
    site.boot('site-1', 3, image),
    site.boot('site-2', 4, image),
    site.boot('site-3', 5, image),
  ]);
  const [member, second] = sites;
  await foundGrove(leader, sites);
  cpSync(repository, join(leader.root, 'var/www/html'), { recursive: true });
  for (const machine of site.machines)
    machine.write('/etc/apt/sources.list', `deb [trusted=yes] http://${leader.address}/ ./\n`);
  await leader.run('apt-get -qq update; apt-get -qq install python3-venv');
  const reader = await setUpReader(leader, sites);
  await tryEach(site, {
    'apps new and apps deploy start a service': () => tryFirstApp(reader, member),
    "the guide's Node service keeps its data on three sites": () =>
      tryGuide(reader, join(site.place, 'express')),
    'DokuWiki keeps its page through an update and an undo': () => tryReleases(reader, member, wiki),
    'a Flask service in a venv keeps its database through an update and an undo': () =>
      tryReleases(reader, member, notes),
    'a Django service takes writes after good, bad and failing migrations, an undo and a power cut': () =>
      tryMigrations(reader, second, django),
    'a Knex service takes writes after good, bad and failing migrations, an undo and a power cut':
      async () => {
        await copyModules(leader, join(site.place, 'knex'), knex.app);
        await tryMigrations(reader, second, knex);
      },
    'a site that was off rolls back over a Knex migration, and takes a write': () =>
      trySkippedRelease(reader, member, sites[2], join(site.place, 'knex')),
    'Podman runs a carried image through updates and an undo, and old images go': () =>
      tryPodman(reader, member),
  });
}
