/**
 * Data directories for tests that judge no disk. On a disk, a node of such a test spends a third of its time
 * waiting for flushes.
 */
import { existsSync, mkdtempSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const sharedMemory = '/dev/shm';
/** A container may have only 64 MiB there. */
const freeBytesMin = 2 ** 30;

/**
 * A new directory in memory where the system has room for it, and else a temporary one. The caller removes
 * it.
 */
export function quickDirectory(prefix: string): string {
  const { bavail = 0, bsize = 0 } = existsSync(sharedMemory) ? statfsSync(sharedMemory) : {};
  return mkdtempSync(join(bavail * bsize >= freeBytesMin ? sharedMemory : tmpdir(), prefix));
}
