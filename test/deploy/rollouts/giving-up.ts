/** Whether one wait gives up, answer by answer. */
import { fullPatience, patienceAfter } from '../../../src/deploy/rollouts/rules/patience.ts';

type Seen = Parameters<typeof patienceAfter>[2];

export function givingUp(timeout?: number) {
  let patience = fullPatience;
  return (awaited: Seen['awaited'], prospect: Seen['prospect'], waitedMs: number): boolean => {
    patience = patienceAfter(patience, { timeout }, { awaited, prospect, waitedMs });
    return patience.end !== null;
  };
}
