/** Describes the failure of a node's supervisor as a problem for operators. */

import { failureOf, type GroveSystem } from '../../../actors/index.ts';
import { problemOf } from '../protocol/index.ts';
import type { Problem } from './served-node.ts';

/**
 * The problem of a node that has given up, or null while it works. It does not read the database, whose
 * failure may be why the node gave up.
 */
export function nodeFailed({ supervisor }: GroveSystem): Problem | null {
  const snapshot = supervisor.getSnapshot();
  const failure = failureOf(snapshot);
  const beginsAgain = snapshot.status === 'active' && snapshot.context.input.beginsAgain === true;
  return failure === null ? null : problemOf('node-failed', failure, beginsAgain);
}
