/**
 * An installation of this build with other packages than this machine's, for the tests and for other
 * processors.
 */
import { cpSync, lstatSync, mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..');

/**
 * Copies the programs to `directory` and links to every installed package but those named, a scope or a
 * package each. Returns where the programs are.
 *
 * @param {string} directory
 * @param {readonly string[]} without
 */
export function copyInstallation(directory, without) {
  rmSync(join(directory, 'node_modules'), { recursive: true, force: true });
  mkdirSync(join(directory, 'node_modules'), { recursive: true });
  for (const part of ['dist', 'migrations', 'package.json'])
    cpSync(join(root, part), join(directory, part), { recursive: true });
  const packages = join(root, 'node_modules');
  for (const name of readdirSync(packages)) {
    const path = join(packages, name);
    if (without.includes(name) || name.startsWith('.') || !lstatSync(path).isDirectory()) continue;
    symlinkSync(path, join(directory, 'node_modules', name));
  }
  return join(directory, 'dist/src');
}
