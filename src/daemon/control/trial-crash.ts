/** Holds back the first values of a program that has crashed in a trial. */

import { setbacksMax } from '../../deploy/apps/rules/index.ts';
import { watchedWave } from '../../deploy/rules.ts';
import type { DeployNodeStore } from '../../deploy/store/index.ts';
import type { DeploySystem } from '../../deploy/system.ts';
import { trialName } from '../../deploy/trials/actors/trial-state.ts';
import { trialsNote } from '../../deploy/trials/ports/trial-notes.ts';
import type { StartHold } from '../library/start-wait.ts';
import { noteOf } from '../stored-note.ts';

export function holdAfterCrash(system: DeploySystem, store: DeployNodeStore): StartHold {
  return { actor: system.supervisor.system.get(trialName), lasts: () => reportsCrash(system, store) };
}

// g[impl trial.watchers]
/**
 * The value on trial may have caused the last crash, and may crash the program again at the first call. So a member waits the full time,
 * in which its report can reach the leader and an abort can arrive. A leader that tries the value waits until it has counted its crash.
 */
function reportsCrash({ membership, reporter, supervisor }: DeploySystem, store: DeployNodeStore): boolean {
  const trial = membership?.trial;
  if (trial === undefined || (reporter.crashSeq ?? 0) < trial.id || reporter.ownTrial() === null)
    return false;
  const setbacks = watchedWave(noteOf(store, trialsNote), trial)?.setbacks ?? [];
  const ownBoot = supervisor.getSnapshot().context.input.boot;
  return setbacks.length >= setbacksMax || !setbacks.some(({ boot }) => boot === ownBoot);
}
