/** Describes the failure of a node's supervisor as a problem for operators. */

import { failureOf, type GroveSystem } from '../../../actors/index.ts';
import { problemOf } from '../protocol/index.ts';
import type { Problem } from './served-node.ts';

/**
 * Returns the problem `node-failed` if the node's supervisor has given up after a failure, and null
 * otherwise. It does not read the database, because a failing database may be the cause.
 */
export function nodeFailed({ supervisor }: GroveSystem): Problem | null {
  const snapshot = supervisor.getSnapshot();
  const failure = failureOf(snapshot);
  const beginsAgain = snapshot.status === 'active' && snapshot.context.input.beginsAgain === true;
  return failure === null ? null : problemOf('node-failed', failure, beginsAgain);
}
