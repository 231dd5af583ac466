/**
 * `oi.address`: where commands on this machine find the node. A full disk may have no block for it, so a node
 * that stops keeps the file under a spare name. Without that file a full disk delays `oi.address`, but the
 * node still runs.
 */

import { constants, existsSync, ftruncateSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { addressFileName, type Problem } from '../node/operator/index.ts';
import type { Clock, NodeLog } from '../node/ports/index.ts';
import { errorText, problemOf } from '../node/protocol/index.ts';
import { isCode, isDiskFull, replaceFileDurably, withOpenFile } from '../support/files/index.ts';

/** Delay before a failed write is tried again. */
export const addressFileRetryMs = 5_000;

const spareName = 'reserve.address';

interface AddressFileOptions {
  readonly dataDir: string;
  readonly listening: readonly string[];
  readonly clock: Clock;
  readonly log: NodeLog;
}

/** Writes the file at once. If that fails, it reports a problem and retries. */
export function writeAddressFile({ dataDir, listening, clock, log }: AddressFileOptions) {
  const path = join(dataDir, addressFileName);
  const spare = join(dataDir, spareName);
  const bytes = Buffer.from(`${listening.join('\n')}\n`);
  let problem: Problem | null = null;
  let retry: unknown = null;

  function attempt(): void {
    try {
      replaceOrReuse(path, spare, bytes);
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
    /** The problem to report while the file cannot be written. */
    problems: (): readonly Problem[] => (problem === null ? [] : [problem]),
    /** Stops writing the file and renames it to the spare, which keeps its block for the next start. */
    remove: () => {
      clock.clearTimeout(retry);
      // After a failed write, a file with this name was written by somebody else and stays.
      if (problem !== null) return;
      try {
        renameSync(path, spare);
      } catch (error) {
        if (isDiskFull(error)) rmSync(path);
        else if (!isCode(error, 'EROFS', 'ENOENT')) throw error;
      }
    },
  };
}

function replaceOrReuse(path: string, spare: string, bytes: Buffer): void {
  try {
    replaceFileDurably(path, bytes, 0o600);
  } catch (error) {
    // A killed node did not rename its file to the spare name.
    if (isDiskFull(error) && existsSync(path)) renameSync(path, spare);
    if (!isDiskFull(error) || !existsSync(spare)) throw error;
    withOpenFile(spare, constants.O_WRONLY | constants.O_NOFOLLOW, (file) => {
      writeFileSync(file, bytes);
      ftruncateSync(file, bytes.length);
    });
    renameSync(spare, path);
  }
}
