/** What the actors take from `src/released`. */

export { type AppSafety, phaseOfSafety } from '../src/released/app-trial.ts';
export { completePorts, completeStore } from '../src/released/complete-ports.ts';
