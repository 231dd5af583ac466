/** What the actors take from `src/released`. */

export { AppPace } from '../src/released/app-pace.ts';
export { type AppSafety, phaseOfSafety } from '../src/released/app-trial.ts';
export { completeHealthListener, completeSystem } from '../src/released/complete-node.ts';
export { completePorts, completeStore } from '../src/released/complete-ports.ts';
export { storingFindings } from '../src/released/file-findings.ts';
export { historyActor } from '../src/released/history-actor.ts';
