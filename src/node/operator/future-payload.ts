/**
 * Finds a payload that this node has stored but not applied, because its date is too far ahead of the node's
 * clock.
 */

import { whenStoreFails } from '../../../actors/index.ts';
import type { ParkedPayload } from '../ports/index.ts';
import type { NodeView } from './node-view.ts';

/**
 * Returns the newest payload that waits because its date is in the future, or null if there is none. Also
 * returns null if the store is unreadable, which is reported as a problem of its own.
 */
export function futurePayload({ store }: Pick<NodeView, 'store'>): ParkedPayload | null {
  const parked = whenStoreFails(
    () => store.parked(),
    () => [],
  );
  const waiting = parked.filter(({ reason }) => reason === 'created_in_future');
  return waiting.toSorted((left, right) => right.seq - left.seq)[0] ?? null;
}
