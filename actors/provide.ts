/** Provides the machines with their actors and actions. No other file does. */
import {
  actuatorMachine,
  applierMachine,
  appMachine,
  dialAttemptMachine,
  dialMachine,
  joinMachine,
  peerMachine,
  publisherMachine,
  reportsMachine,
  supervisorMachine,
  treeMachine,
} from '../machines/index.ts';
import { changeAppActor, removeAppActor } from './apps/change-actor.ts';
import { recordOperationActor, runOperationActor, stopLeftoversActor } from './apps/operation-actor.ts';
import { registryActor } from './apps/registry-actor.ts';
import { withDirectSteps } from './direct-steps/index.ts';
import { makeReport, saveReports, sendReports, verifyReports } from './gossip/signed-reports.ts';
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
import { actorWithParts, actWithParts, answerWithParts } from './per-node.ts';

/** Provides the supervisor machine and all its child machines. All nodes of a process share it; see `bindParts`. */
export const providedSupervisor = withDirectSteps(provideSupervisor());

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
  const reports = reportsMachine.provide({
    actions: {
      verifyReports: answerWithParts(verifyReports),
      makeReport: answerWithParts(makeReport),
      sendReports: actWithParts(sendReports),
      saveReports: actWithParts(saveReports),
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
          runOperation: actorWithParts(runOperationActor),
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
      departGrove: actorWithParts(departGroveActor),
      join: joinMachine.provide({ actors: { dialAttempt } }),
      dialLoop: withDirectSteps(dialLoop),
      peer: withDirectSteps(peer),
      applier: withDirectSteps(applier),
      tree: withDirectSteps(treeMachine),
      reports: withDirectSteps(reports),
      publisher: withDirectSteps(publisher),
      paramActuator: withDirectSteps(paramActuator),
    },
  });
}
