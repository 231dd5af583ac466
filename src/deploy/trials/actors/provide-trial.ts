/** Provides the trial's machine with its watch and its actions. */
import { answeringAction, oncePerNode } from '../../../../actors/per-node.ts';
import { deployActor, deploying } from '../../actors/resources.ts';
import { trialMachine } from '../machine/trial-machine.ts';
import { watchTrialActor } from './trial-watch.ts';
import { keepPause, recallPause } from './watched-wave.ts';

export function provideTrial() {
  const keepPauseOf = oncePerNode(deploying(keepPause));
  return trialMachine.provide({
    actions: {
      recallPause: answeringAction(deploying(recallPause)),
      keepPause: ({ system }, pause) => keepPauseOf(system)(pause),
    },
    actors: { watchTrial: deployActor(watchTrialActor) },
  });
}
