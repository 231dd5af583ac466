/**
 * The programs of the last release, unpacked to run with today's packages. `scripts/pack-released.mjs` made
 * the archive.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { released } from '../../scripts/releases.mjs';
import type { runCtl } from '../../src/cli/index.ts';

const packages = join(import.meta.dirname, '../../node_modules');

/** Unpacks the release into a new directory and returns its `seedlingd.js`. */
export function unpackReleased(directory: string): string {
  const archive = join(import.meta.dirname, `seedlingd-${released}.tar.gz`);
  mkdirSync(directory);
  execFileSync('tar', ['-x', '-z', '-f', archive, '-C', directory]);
  symlinkSync(packages, join(directory, 'node_modules'));
  return join(directory, 'dist/src/daemon/seedlingd.js');
}

/** The command line of the release that was unpacked into this directory, to run in this process. */
export function releasedCommandLine(directory: string): typeof runCtl {
  return createRequire(import.meta.url)(join(directory, 'dist/src/cli/index.js')).runCtl;
}
