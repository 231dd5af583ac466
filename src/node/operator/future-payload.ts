/** Finds the stored payload that waits because it is dated later than this node's clock allows. */

import { whenStoreFails } from '../../../actors/index.ts';
import type { ParkedPayload } from '../ports/index.ts';
import type { NodeView } from './node-view.ts';

/**
 * The newest payload that is dated in the future of this node's clock, and waits for its time. Null if there
 * is none, and also if the store is unreadable, which is reported as a problem of its own.
 */
export function futurePayload({ store }: Pick<NodeView, 'store'>): ParkedPayload | null {
  const parked = whenStoreFails(
    () => store.parked(),
    () => [],
  );
  const waiting = parked.filter(({ reason }) => reason === 'created_in_future');
  return waiting.toSorted((left, right) => right.seq - left.seq)[0] ?? null;
}
