/** `oi.address`: where commands on this machine find the node. A full disk delays it, and keeps nothing else from working. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { isCode, replaceFileDurably } from '../files/index.ts';
import { addressFileName, type Problem } from '../operator/index.ts';
import type { Clock } from '../ports/index.ts';
import { errorText, problemOf } from '../protocol/index.ts';
import type { NodeLog } from './log.ts';

/** Delay before a failed write is tried again. */
export const addressFileRetryMs = 5_000;

export interface AddressFile {
  /** The problem to report while the file cannot be written. */
  problems(): readonly Problem[];
  /** Stops writing the file and removes it. */
  remove(): void;
}

export interface AddressFileOptions {
  readonly dataDir: string;
  readonly listening: readonly string[];
  readonly clock: Clock;
  readonly log: NodeLog;
}

// i[impl daemon.address-file]
/** Writes the file at once. If that fails, it reports a problem and retries. */
export function writeAddressFile({ dataDir, listening, clock, log }: AddressFileOptions): AddressFile {
  const path = join(dataDir, addressFileName);
  const bytes = Buffer.from(`${listening.join('\n')}\n`);
  let problem: Problem | null = null;
  let retry: unknown = null;

  function attempt(): void {
    try {
      replaceFileDurably(path, bytes, 0o600);
    } catch (error) {
      const reason = errorText(error);
      problem = problemOf('no-address-file', { path, reason, retryMs: addressFileRetryMs });
      retry = clock.setTimeout(attempt, addressFileRetryMs);
      return;
    }
    if (problem !== null) log.info({ path }, 'the addresses of this node could be written now');
    problem = null;
  }

  attempt();
  return {
    problems: () => (problem === null ? [] : [problem]),
    remove: () => {
      clock.clearTimeout(retry);
      // After a failed write, a file with this name was written by somebody else and stays.
      try {
        if (problem === null) rmSync(path, { force: true });
      } catch (error) {
        if (!isCode(error, 'EROFS')) throw error;
      }
    },
  };
}
