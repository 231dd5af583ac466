/** Released exports of `src/apps/rules/index.ts`, which Grove no longer uses. */

import { cancelledDetail, undoing } from '../../apps/rules/app-outcomes.ts';
import type { AppFacts, AppFailure, PhaseChange } from '../../apps/rules/app-phase.ts';
import { isRollingBack, settledPhase, stopped } from '../../apps/rules/app-phase.ts';

/** The probes have passed for long enough, or the tried values were promoted. */
export function afterProbationPassed({ phase, triedParams }: AppFacts): PhaseChange {
  if (phase.is === 'promoted') return { phase: settledPhase, isLastGood: true };
  return triedParams.length > 0
    ? { phase: { is: 'baking' }, runsWith: 'wanted' }
    : { phase: settledPhase, runsWith: 'wanted', isLastGood: true };
}

/** The probation has run out or was cancelled, or the health checks of tried values have failed. */
export function afterProbationFailed(app: AppFacts, cause: AppFailure, isCancelled = false): PhaseChange {
  const { phase } = app;
  if (phase.is !== 'probation' || !phase.isRepair) return { phase: undoing(app, cause) };
  const repairing = { is: 'repairing', change: phase.change } as const;
  return { phase: isCancelled ? stopped(repairing, cancelledDetail) : repairing, failure: cause };
}

/** The node died repeatedly during one run, so the app is stopped. An undo or a repair goes on, because it restores the last good state. */
export function afterDeadlyRun({ phase }: AppFacts, why: string): PhaseChange {
  const failure = { step: null, message: why, exitCode: null };
  return { phase: isRollingBack(phase) || phase.is === 'repairing' ? phase : stopped(phase, why), failure };
}
