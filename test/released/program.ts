/** The released programs, unpacked to run with today's packages. `scripts/pack-released.mjs` made the archives. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** `f6b46d1` has no secrets, tokens or changes of leaders. `ea6f906` is version 0.1.0, `961862f5` 0.2.0, `57524ec9` 0.3.0, `aa2637cd` 0.4.0, `5100b3b7` 0.5.0, `694e7caf` 0.6.0, `344fd88c` 0.7.0, `bdad23a0` 0.8.0, and `1d053fa2` 0.9.0. */
export type Release =
  | 'f6b46d1'
  | 'ea6f906'
  | '961862f5'
  | '57524ec9'
  | 'aa2637cd'
  | '5100b3b7'
  | '694e7caf'
  | '344fd88c'
  | 'bdad23a0'
  | '1d053fa2';

const packages = fileURLToPath(new URL('../../node_modules', import.meta.url));

/** Unpacks a release into a new directory and returns its `seedlingd.js`. */
export function unpackReleased(directory: string, release: Release = 'f6b46d1'): string {
  const archive = fileURLToPath(new URL(`seedlingd-${release}.tar.gz`, import.meta.url));
  mkdirSync(directory);
  execFileSync('tar', ['-x', '-z', '-f', archive, '-C', directory]);
  symlinkSync(packages, join(directory, 'node_modules'));
  return join(directory, 'dist/src/daemon/seedlingd.js');
}

/** The `seedling-ctl.js` of the release that was unpacked into this directory. */
export function releasedCommandLine(directory: string): string {
  return join(directory, 'dist/src/cli/seedling-ctl.js');
}
