import { readFileSync } from 'node:fs';
import { isCode } from '../../src/support/files/index.ts';

/** A killed process that nobody has reaped yet does not count. */
export function isRunning(pid: number): boolean {
  try {
    return !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ');
  } catch (error) {
    if (isCode(error, 'ENOENT') || isCode(error, 'ESRCH')) return false;
    throw error;
  }
}
