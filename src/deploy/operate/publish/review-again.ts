/**
 * A change is published only on top of the version against which it was reviewed. If another change came first, it is reviewed again.
 *
 * The first review waits for no other change, so the publisher's queue sees each request, and can hold, refuse or withdraw it. Later
 * reviews take turns, and new changes line up behind them. Otherwise fifty changes at once would need over a thousand reviews.
 */

import type { Refusal, Result } from '../../../protocol/types.ts';
import type { DeployNode } from '../../method.ts';

/** In its turn, a change is overtaken only by those that take no turn, such as enrolments. */
const reviewsMax = 64;

/** For each node with changes that take turns: resolves when the last of them has ended. */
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
