/** What the store takes from `src/released`. */
export { phaseOfSafety, safetyOfPhase } from '../released/app-trial.ts';
