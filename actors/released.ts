/** What the actors take from `src/released`. */

export { type AppSafety, phaseOfSafety } from '../src/released/app-trial.ts';
export { completeSystem } from '../src/released/complete-node.ts';
export { completePorts, completeStore } from '../src/released/complete-ports.ts';
export { historyActor } from '../src/released/history-actor.ts';
