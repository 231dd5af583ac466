/**
 * What waits while an app's maintenance window is closed.
 *
 * A wait lasts for days, and meanwhile the app has to be repaired, undone and promoted as ever. So the grove's newer values and
 * definition are withheld: they stay pending in the store, where later ones replace them, and the app decides as if they had not come.
 *
 * What must always hold: without an operator, a service that works gets another state only inside its window.
 */
import { bringsNews, type Occasion, replacesTried } from './app-decisions.ts';
import { type AppFacts, type AppPhase, definitionParam } from './app-phase.ts';

export interface WindowGate {
  /** The params whose pending values the app takes all the same. */
  readonly passing: readonly string[];
  /** The values and the definition that the app has taken already do not run either. */
  readonly defersRun: boolean;
}

/** The app without the grove's news. */
export interface StoredState {
  readonly isLastGood: boolean;
  /** Its `prepare` has just succeeded, or its steps were cut short. */
  readonly isHalfDone: boolean;
}

/** These steps come before anything that touches the service. */
const earlySteps: readonly AppFacts['failedStep'][] = ['prepare', 'link', 'render', 'check'];

// g[impl window.waits] g[impl window.never-waits]
/** `occasion` has all the grove's news. Null: nothing waits. */
export function windowGate(app: AppFacts, occasion: Occasion, stored: StoredState): WindowGate | null {
  const { ask, plan, isSameAgain, isUnhealthy, bringsDefinition } = occasion;
  if (!app.hasGoodValues || isHurried(app, occasion) || plan.told) return null;
  const isIntact = hasGoodStateInPlace(app, app.phase);
  if (replacesTried(app, occasion) && (!isIntact || occasion.isLastGood)) {
    const isAllTried = bringsDefinition
      ? app.triedParams.includes(definitionParam)
      : plan.values.every(({ name }) => app.triedParams.includes(name));
    return isAllTried ? null : { passing: app.triedParams, defersRun: false };
  }
  const isOwnChange = ask !== null && ask !== 'resume' && !isSameAgain;
  // A `prepare` that has failed halfway may have stopped the service.
  const mustGoOn = stored.isHalfDone || (isUnhealthy === true && app.failedStep === 'prepare');
  const defersRun = isIntact && isDueAgain(app) && !stored.isLastGood && !isOwnChange && !mustGoOn;
  return defersRun || bringsNews(occasion) ? { passing: [], defersRun } : null;
}

function isHurried({ isRetryDue }: AppFacts, { ask }: Occasion): boolean {
  return ask === 'run' || ask === 'retry' || (ask === null && isRetryDue === true);
}

/** False while a change is in force without a verdict, and after a failure that may have left the service broken. */
export function hasGoodStateInPlace(app: AppFacts, phase: AppPhase): boolean {
  if ('resumes' in phase) return hasGoodStateInPlace(app, phase.resumes);
  if (phase.is !== 'settled') return phase.is === 'undone';
  return (
    app.definition.confirm !== undefined || app.lastError === null || earlySteps.includes(app.failedStep)
  );
}

/** The app has taken a change that it would try by itself. */
function isDueAgain({ phase, generation, toldGeneration, owed, attempts }: AppFacts): boolean {
  const resting = phase.is === 'mending' ? phase.resumes : phase;
  if (resting.is !== 'settled') return resting.is === 'undone' && resting.retry === 'now';
  return generation > toldGeneration || owed === 'definition' || (owed === 'template' && attempts > 0);
}
