/** Kills the child processes of a run and removes its temporary files, also when the run is interrupted. */
import { mkdtempSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';

const running = new Set();

/** Kills `child` when the run is interrupted before that process has ended by itself. */
export function endWithRun(child) {
  running.add(child);
  child.once('exit', () => running.delete(child));
}

/** Gives this run, and every process it starts, one folder for temporary files, and removes it at the end. */
export function cleanUpAtTheEnd() {
  const directory = mkdtempSync(join(tmpdir(), 'grove-bench-'));
  process.env.TMPDIR = directory;
  process.env.XDG_CACHE_HOME = join(directory, 'cache');
  process.on('exit', () => {
    for (const child of running) child.kill('SIGKILL');
    // A killed process may still write for a moment.
    rmSync(directory, { recursive: true, force: true, maxRetries: 10 });
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.once(signal, () => process.exit(128 + constants.signals[signal]));
  }
}
