/** Provides the machines of apps with their actors and actions. */
import type { AnyActorLogic } from 'xstate';
import { logFailure } from '../../../../actors/log-failure.ts';
import { oncePerNode } from '../../../../actors/per-node.ts';
import { deployActor, deploying } from '../../actors/resources.ts';
import { appsMachine } from '../machine/apps-machine.ts';
import { healthMachine } from '../machine/health-machine.ts';
import { phaseMachine } from '../machine/phase-machine.ts';
import { workerMachine } from '../machine/worker-machine.ts';
import { decideChangeActor, removeAppActor } from './change-actor.ts';
import { checkerActor } from './checker-actor.ts';
import { offerDefinitionsActor } from './offers-actor.ts';
import { prepareOperationActor, runOperationActor, stopLeftoversActor } from './operation-actor.ts';
import { phaseActions } from './phase-writer.ts';
import { awaitRetryActor, verdictActor } from './probation-actor.ts';
import { recordRunActor } from './record-actor.ts';
import { appRegistryActor } from './registry-actor.ts';
import { recordStartActor } from './start-actor.ts';

/**
 * The actors that are replaced when an app is undone from the node's recovery file instead of its database.
 */
export type UndoActors = {
  readonly [Name in
    | 'changeApp'
    | 'runOperation'
    | 'recordOperation'
    | 'recordVerdict'
    | 'checker']: AnyActorLogic;
};

export function provideApps() {
  return appsMachine.provide({
    actions: { logFailure },
    actors: {
      registry: deployActor(appRegistryActor),
      offerDefinitions: deployActor(offerDefinitionsActor),
      app: provideApp(),
    },
  });
}

/**
 * The three charts of an app. An app that is undone from the node's recovery file brings some actors of its
 * own.
 */
export function provideApp({ checker = deployActor(checkerActor), ...ofWorker }: Partial<UndoActors> = {}) {
  const worker = workerMachine.provide({
    actors: {
      recordStart: deployActor(recordStartActor),
      stopLeftovers: deployActor(stopLeftoversActor),
      changeApp: deployActor(decideChangeActor),
      prepareOperation: deployActor(prepareOperationActor),
      runOperation: deployActor(runOperationActor),
      recordOperation: deployActor(recordRunActor),
      recordVerdict: deployActor(verdictActor),
      removeApp: deployActor(removeAppActor),
      ...ofWorker,
    },
  });
  const health = healthMachine.provide({ actors: { checker } });
  return phaseMachine.provide({
    actions: {
      ...phaseActions(oncePerNode(deploying(({ ports, log }) => ({ apps: ports.store.apps, log })))),
      logFailure,
    },
    actors: { worker, health, awaitRetry: deployActor(awaitRetryActor) },
  });
}
