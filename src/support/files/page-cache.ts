/**
 * Evicts files from the kernel's page cache, so that an integrity check reads the disk, as the next boot
 * will.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';

const timeoutMs = 5_000;

// g[impl healing.daily]
/**
 * Runs `dd` as a child process: closing any descriptor of a database in this process would drop SQLite's
 * POSIX locks. Best effort: the kernel may ignore the advice, and without GNU `dd` the pages stay cached.
 */
export function dropPageCache(paths: readonly string[]): void {
  for (const path of paths.filter(existsSync))
    spawnSync('/bin/dd', [`if=${path}`, 'iflag=nocache,nonblock', 'count=0'], {
      stdio: 'ignore',
      env: {},
      timeout: timeoutMs,
    });
}
