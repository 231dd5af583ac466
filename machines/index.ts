/** The door of the machines: what actors provide and run. */

export { applierName, peerName, reportsName, treeName } from './actor-of-node.ts';
export { actuatorMachine } from './actuator-machine.ts';
export { appMachine } from './app-machine.ts';
export { appliedOf, storeInput, verifiedOf, verifyInput } from './applier-context.ts';
export { applierMachine } from './applier-machine.ts';
export { appDelays } from './delays.ts';
export { dialAttemptMachine } from './dial-attempt-machine.ts';
export { dialMachine } from './dial-machine.ts';
export * from './ordinary-payload.ts';
export { peerMachine } from './peer-machine.ts';
export { publishedOf, publisherMachine } from './publisher-machine.ts';
export { reportsMachine } from './reports-machine.ts';
export { supervisorMachine } from './supervisor-machine.ts';
export { verifiedOfPublished } from './supervisor-payloads.ts';
export { treeMachine } from './tree-machine.ts';
