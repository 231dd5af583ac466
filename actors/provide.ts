/** Provides the machines with their actors and actions. No other file does. */
import type { AnyActorLogic } from 'xstate';
import {
  actuatorMachine,
  applierMachine,
  appMachine,
  dialAttemptMachine,
  dialMachine,
  joinMachine,
  peerMachine,
  publisherMachine,
  supervisorMachine,
} from '../machines/index.ts';
import { changeAppActor, removeAppActor } from './apps/change-actor.ts';
import { prepareOperationActor, runOperationActor, stopLeftoversActor } from './apps/operation-actor.ts';
import { awaitLinkActor, probeChangeActor, recordVerdictActor } from './apps/probation-actor.ts';
import { probesActor } from './apps/probes-actor.ts';
import { recordOperationActor } from './apps/record-actor.ts';
import { registryActor } from './apps/registry-actor.ts';
import { reportsActor } from './gossip/reports-actor.ts';
import { treeActor } from './gossip/tree-actor.ts';
import { arrivalActor } from './links/arrival-watch.ts';
import { dialerActor } from './links/dialer-actor.ts';
import { listenerActor } from './links/listener-actor.ts';
import { wireActor } from './links/wire-actor.ts';
import { publishChange } from './payloads/publish-change.ts';
import {
  bookkeeperActor,
  departGroveActor,
  keepAsideActor,
  readParkedActor,
  storePayload,
} from './payloads/store-actor.ts';
import { verifyCandidate } from './payloads/verify-candidate.ts';
import { actorWithParts, answerWithParts } from './per-node.ts';
import { replacedActor } from './replaced/replaced-actor.ts';

/** Provides the supervisor machine and all its child machines. All nodes of a process share it; see `bindParts`. */
export const providedSupervisor = provideSupervisor();

function provideSupervisor() {
  const dialAttempt = dialAttemptMachine.provide({ actors: { dialAddress: actorWithParts(dialerActor) } });
  const dialLoop = dialMachine.provide({ actors: { dialAttempt } });
  const peer = peerMachine.provide({ actors: { wire: actorWithParts(wireActor) } });
  const applier = applierMachine.provide({
    actions: {
      verifyCandidate: answerWithParts(verifyCandidate),
      storePayload: answerWithParts(storePayload),
    },
    actors: {
      keepAside: actorWithParts(keepAsideActor),
      readParked: actorWithParts(readParkedActor),
    },
  });
  const publisher = publisherMachine.provide({ actions: { publishChange: answerWithParts(publishChange) } });
  const paramActuator = actuatorMachine.provide({
    actors: {
      registry: actorWithParts(registryActor),
      app: appMachine.provide({
        actors: {
          stopLeftovers: actorWithParts(stopLeftoversActor),
          changeApp: actorWithParts(changeAppActor),
          prepareOperation: actorWithParts(prepareOperationActor),
          runOperation: actorWithParts(runOperationActor),
          probeChange: actorWithParts(probeChangeActor),
          recordVerdict: actorWithParts(recordVerdictActor),
          awaitLink: actorWithParts(awaitLinkActor),
          recordOperation: actorWithParts(recordOperationActor),
          removeApp: actorWithParts(removeAppActor),
        },
      }),
    },
  });
  return supervisorMachine.provide({
    actors: {
      endpoint: actorWithParts(listenerActor),
      bookkeeper: actorWithParts(bookkeeperActor),
      replaced: actorWithParts(replacedActor),
      probes: actorWithParts(probesActor),
      departGrove: actorWithParts(departGroveActor),
      join: joinMachine.provide({ actors: { dialAttempt, arrival: actorWithParts(arrivalActor) } }),
      dialLoop,
      peer,
      applier,
      tree: treeActor as AnyActorLogic,
      reports: reportsActor as AnyActorLogic,
      publisher,
      paramActuator,
    },
  });
}
