/** A copy of the daemon for a test that runs it as another user, who may be unable to enter the folder of the clone. */
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Returns the path of the copied program. Links to the packages would lead back into the clone. */
export function copyDaemon(directory: string): string {
  mkdirSync(directory, { mode: 0o755 });
  execFileSync('cp', ['-a', 'dist', 'migrations', 'package.json', 'node_modules', directory], { cwd: root });
  return join(directory, 'dist/src/daemon/seedlingd.js');
}
