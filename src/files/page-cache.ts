/** Makes the next read of a file come from its disk, so that a check sees what the next boot will see. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';

const timeoutMs = 5_000;

// g[impl healing.daily]
/**
 * Another process does it: closing any descriptor of a database would drop the POSIX locks that SQLite holds in this one.
 * It is only advice to the kernel. Without GNU's `dd` the cache stays, and the check reads the cache.
 */
export function dropPageCache(paths: readonly string[]): void {
  for (const path of paths.filter(existsSync))
    spawnSync('/bin/dd', [`if=${path}`, 'iflag=nocache,nonblock', 'count=0'], {
      stdio: 'ignore',
      env: {},
      timeout: timeoutMs,
    });
}
