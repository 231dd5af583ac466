/** What the store takes from `src/released`. */
export { phaseOfSafety, safetyOfPhase } from '../released/app-trial.ts';
export {
  canRecoverLost,
  completedFrom,
  followedValue,
  hasOpenLoss,
  recoverLost,
  withLosses,
  withoutLostApp,
} from '../released/lost-apps.ts';
