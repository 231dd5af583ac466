/** Wraps the keys of secrets in turns, before the leader widens or promotes a trial by itself. */
import type { TrialJudgement } from '../../src/protocol/index.ts';
import type { Change, Payload } from '../../src/protocol/types.ts';
import { type KeyNeeds, type KeyWork, keyWork } from '../payloads/prepare-keys.ts';
import type { Timer } from '../timers.ts';

// g[impl secret.prepared]
/**
 * Returns a function that says whether a judgement has to wait for the keys of the step that it causes. `ready` ends that wait.
 * `held` gives the payload in force.
 */
export function stepKeys(needs: KeyNeeds, held: () => Payload | null, timer: Timer, ready: () => void) {
  let preparedSeq: number | undefined;

  function takeTurn(work: KeyWork): boolean {
    if (work.next().done) {
      preparedSeq = held()?.seq;
      return false;
    }
    timer.set(0, () => {
      if (!takeTurn(work)) ready();
    });
    return true;
  }

  return (judgement: TrialJudgement): boolean => {
    const [payload, change] = [held(), stepAfter(judgement)];
    if (payload?.trial?.asked === undefined || change === null || payload.seq === preparedSeq) return false;
    return timer.isSet || takeTurn(keyWork(needs, held, change));
  };
}

function stepAfter({ id, verdict, bake, widening, promotes }: TrialJudgement): Change | null {
  if (verdict !== 'confirmed' || bake?.phase !== 'over') return null;
  if (widening !== undefined) return { kind: 'trial', id, step: 'widen', widening };
  return promotes === true ? { kind: 'trial', id, step: 'promote' } : null;
}
