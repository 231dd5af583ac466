/** Notices a data directory on a network file system, whose locks and flushes SQLite cannot rely on. */
import { diskOf } from '../files/index.ts';
import type { Problem } from '../operator/index.ts';
import type { NodeLog } from '../ports/index.ts';
import { problemOf } from '../protocol/index.ts';

/** A problem until the next start, because the directory of a running node stays where it is. */
export function networkDiskProblems(dataDir: string, log: NodeLog): readonly Problem[] {
  try {
    const { network } = diskOf(dataDir);
    return network === null ? [] : [problemOf('network-disk', { dataDir, network })];
  } catch (error) {
    log.warn({ err: error }, 'the system does not say which file system the data directory is on');
    return [];
  }
}
