/** Prepares a run: builds the program and installs the locked packages that only the benches need. */
import { execFileSync } from 'node:child_process';
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';

const bench = join(import.meta.dirname, '..');
const root = join(bench, '..');

/** Runs `npm ci` in bench/ when nothing is installed there, or the lock file is newer. */
export function installBenchDependencies() {
  const installed = join(bench, 'node_modules/.package-lock.json');
  const locked = join(bench, 'package-lock.json');
  if (existsSync(installed) && statSync(installed).mtimeMs >= statSync(locked).mtimeMs) return;
  process.stderr.write('installing the bench dependencies (npm ci in bench/)\n');
  const npm = process.platform === 'win32' ? 'npm.cmd' : 'npm';
  execFileSync(npm, ['ci', '--no-audit', '--no-fund'], {
    cwd: bench,
    stdio: ['ignore', 2, 2],
  });
}

/** Builds dist/ when it does not match the sources, so that a run never measures yesterday's program. */
export function buildProgram() {
  const script = join(root, 'scripts/build.mjs');
  execFileSync(process.execPath, [script, '--if-stale'], {
    cwd: root,
    stdio: ['ignore', 2, 2],
  });
}
