/**
 * Refuses changes while an upgrade of Grove can still be rolled back.
 *
 * A failed upgrade restores the data that it saved beforehand. That would lose every change that the node has
 * acknowledged since, such as a revocation, a withdrawn token or a recovery key. So the upgrade keeps a file
 * in the data directory for as long as it may roll back, and the node accepts no change while that file
 * exists.
 *
 * The file holds the time at which the upgrade expects to finish. That time is only shown to the operator,
 * because an upgrade that takes longer can still roll back.
 */
import { existsSync, lstatSync } from 'node:fs';
import { join } from 'node:path';
import { isCode, readTextFile } from '../../support/files/index.ts';
import { formatTimestamp, parseTimestamp, problemOf, type Refused, refuse } from '../protocol/index.ts';
import type { NodeView } from './node-view.ts';
import type { Problem } from './served-node.ts';

const fileName = 'may-go-back';
const bytesMax = 256;

/** Whether an upgrade is in progress that may still restore this data directory to its earlier state. */
export function mayGoBack(dataDir: string): boolean {
  return existsSync(join(dataDir, fileName));
}

/**
 * Returns the problem `may-go-back` while an upgrade may still restore the node's earlier data, and null
 * otherwise.
 */
export function downgradeWindowProblem({ dataDir }: NodeView): Problem | null {
  if (dataDir === undefined) return null;
  const path = join(dataDir, fileName);
  const problem = (untilMs: number | null) =>
    problemOf('may-go-back', { path, until: untilMs === null ? null : formatTimestamp(untilMs) });
  try {
    if (lstatSync(path, { throwIfNoEntry: false }))
      return problem(parseTimestamp(readTextFile(path, bytesMax).trim()));
  } catch (error) {
    // The upgrade's marker file exists but cannot be read. Report the problem anyway, without the time at
    // which the upgrade expects to finish.
    if (!isCode((error as Error).cause, 'ENOENT')) return problem(null);
  }
  return null;
}

/** Refuses every change while an upgrade may still restore the node's earlier data. */
export function refuseInDowngradeWindow(node: NodeView): Refused | null {
  const problem = downgradeWindowProblem(node);
  return problem && refuse('operation_in_progress', problem.message, { problem_code: problem.code });
}
