/** Holds back the first values of a program that has crashed in a trial. */

import { type GroveSystem, noteOf } from '../../../../actors/index.ts';
import type { GroveStore } from '../../../node/ports/index.ts';
import { setbacksMax } from '../../apps/rules/index.ts';
import { trialsNote } from '../ports/trial-notes.ts';
import { watchedWave } from '../rules/trial-notes.ts';
import { trialName } from './trial-state.ts';

export function holdAfterCrash(system: GroveSystem, store: GroveStore) {
  return { actor: system.supervisor.system.get(trialName), lasts: () => reportsCrash(system, store) };
}

// g[impl trial.watchers]
/**
 * The value on trial may have caused the last crash, and may crash the program again at the first call. So a
 * member waits the full time, in which its report can reach the leader and an abort can arrive. A leader that
 * tries the value waits until it has counted its crash.
 */
function reportsCrash({ membership, reporter, supervisor }: GroveSystem, store: GroveStore): boolean {
  const trial = membership?.trial;
  if (trial === undefined || (reporter.crashSeq ?? 0) < trial.id || reporter.ownTrial() === null)
    return false;
  const setbacks = watchedWave(noteOf(store, trialsNote), trial)?.setbacks ?? [];
  const ownBoot = supervisor.getSnapshot().context.input.boot;
  return setbacks.length >= setbacksMax || !setbacks.some(({ boot }) => boot === ownBoot);
}
