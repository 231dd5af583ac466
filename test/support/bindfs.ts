/** A real FUSE mount. Stopping its process makes it hang, as a share does whose server is off. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { expect, onTestFinished } from 'vitest';

/** As on FAT, `chmod` succeeds and changes nothing. */
export const likeFat = ['--chmod-ignore', '--chown-deny', '--xattr-none', '--perms=a=rx:u+w'];

/** Makes both directories, and shows `behind` at `point` until the test ends. */
export async function bindDirectory(
  behind: string,
  point: string,
  options: readonly string[] = [],
): Promise<ChildProcess> {
  for (const path of [behind, point]) mkdirSync(path);
  const server = spawn('bindfs', ['-f', '-o', 'attr_timeout=0,entry_timeout=0', ...options, behind, point], {
    stdio: 'inherit',
  });
  onTestFinished(() => {
    server.kill('SIGKILL');
    spawnSync('umount', ['--lazy', '--no-canonicalize', point]);
  });
  await expect
    .poll(() => readFileSync('/proc/self/mountinfo', 'utf8'), { timeout: 60_000 })
    .toContain(` ${point} `);
  return server;
}
