/** Runs the daemon as another user, who may be unable to enter the folder of the clone. */
import { copyFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { StartOptions } from './support.ts';

const root = join(import.meta.dirname, '../..');
const mountParts = `
for part in dist migrations node_modules; do mkdir "$1/$part"; mount --bind "$0/$part" "$1/$part"; done
shift; exec "$@"`;

/**
 * Mounts the installation below `directory`, where only the node sees it, and starts the node with these
 * options of `setpriv`.
 */
export function asAnotherUser(directory: string, setprivOptions: readonly string[]): StartOptions {
  mkdirSync(directory, { mode: 0o755 });
  copyFileSync(join(root, 'package.json'), join(directory, 'package.json'));
  const mounted = ['unshare', '--mount', '--propagation=private', 'sh', '-ec', mountParts, root, directory];
  return {
    through: [...mounted, 'setpriv', ...setprivOptions, '--'],
    program: join(directory, 'dist/src/daemon/seedlingd.js'),
  };
}
