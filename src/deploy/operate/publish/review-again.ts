/**
 * A change is published only on top of the version against which it was reviewed. If another change came
 * first, it is reviewed again.
 *
 * The first review waits for no other change, so the publisher's queue sees each request, and can hold,
 * refuse or withdraw it. Later reviews run one at a time, and new changes queue behind them. Otherwise fifty
 * changes at once would need over a thousand reviews.
 */

import type { Refusal, Result } from '../../../node/protocol/types.ts';
import type { DeployNode } from '../../method.ts';

/**
 * The limit on reviews of one change. At the head of the queue, only changes that bypass the queue can
 * overtake it, such as enrolments.
 */
const reviewsMax = 64;

/**
 * Each node's queue of changes to review again, as a promise that resolves when the last queued change has
 * ended.
 */
const lines = new WeakMap<DeployNode['system'], Promise<unknown>>();

// g[impl leader.reviews-again]
/** `submit` reviews the change against the version in force, and sends it to the publisher. */
export async function untilReviewed<Value>(
  { system }: DeployNode,
  submit: () => Promise<Result<Value, Refusal>>,
): Promise<Result<Value, Refusal>> {
  const first = lines.has(system) ? null : await submit();
  if (first !== null && !needsReview(first)) return first;
  const earlier = lines.get(system);
  const turn = Promise.withResolvers<void>();
  lines.set(system, turn.promise);
  try {
    await earlier;
    for (let reviews = 1; ; reviews += 1) {
      const outcome = await submit();
      if (!needsReview(outcome) || reviews === reviewsMax) return outcome;
    }
  } finally {
    if (lines.get(system) === turn.promise) lines.delete(system);
    turn.resolve();
  }
}

function needsReview(outcome: Result<unknown, Refusal>): boolean {
  return !outcome.ok && outcome.reason.details?.needs_review === true;
}
