/** What the store takes from `src/released`. */
export {
  canRecoverLost,
  completedFrom,
  followedValue,
  hasOpenLoss,
  recoverLost,
  withLosses,
  withoutLostApp,
} from '../released/lost-apps.ts';
