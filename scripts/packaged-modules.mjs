/** The modules that a package carries. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packagesCache } from './node-release.mjs';

const root = join(import.meta.dirname, '..');

/** @typedef {'x64' | 'arm64'} Processor */

/**
 * Installs the modules that the programs need on a processor, and returns their directory.
 *
 * @param {Processor} processor
 */
export function installModules(processor) {
  const place = join(packagesCache, processor, 'installation');
  const lockFile = readFileSync(join(root, 'package-lock.json'));
  const installed = join(place, 'installed-lock.json');
  const modules = join(place, 'node_modules');
  if (existsSync(installed) && readFileSync(installed).equals(lockFile)) return modules;
  mkdirSync(place, { recursive: true });
  for (const name of ['package.json', 'package-lock.json', '.npmrc'])
    cpSync(join(root, name), join(place, name));
  console.log(`installing modules for ${processor}`);
  const system = ['--os=linux', `--cpu=${processor}`, '--libc=glibc'];
  execFileSync('npm', ['ci', '--omit=dev', '--ignore-scripts', ...system], {
    cwd: place,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  writeFileSync(installed, lockFile);
  return modules;
}
