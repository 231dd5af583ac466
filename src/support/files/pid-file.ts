/**
 * `lock.pid` of a data directory: the number of the process that holds its lock. Messages use it; the lock
 * does not depend on it.
 */
import { join } from 'node:path';
import { isCode, orElse } from './file-reason.ts';
import { readBytes } from './read-text.ts';

export const pidFileName = 'lock.pid';

const pidFileBytesMax = 64;

/**
 * The process that the file names, if it exists. It may be another program: after a power cut the file stays,
 * and its number is given out again.
 */
export function runningPid(directory: string): number | null {
  const pid = readPid(directory);
  return pid !== null && isAlive(pid) ? pid : null;
}

/** Null when the file is missing, unreadable or holds no number. */
export function readPid(directory: string): number | null {
  const pid = orElse(() => Number(readBytes(join(directory, pidFileName), pidFileBytesMax).toString()), 0);
  return Number.isSafeInteger(pid) && pid > 0 ? pid : null;
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    // EPERM means that the process exists and belongs to another user.
    return isCode(error, 'EPERM');
  }
}
