/**
 * What waits while an app's maintenance window is closed.
 *
 * A wait lasts for days, and meanwhile the app has to be repaired, undone and promoted as ever. So the
 * grove's newer values and definition are withheld: they stay pending in the store, where later ones replace
 * them, and the app decides as if they had not come.
 *
 * What must always hold: without an operator, a service that works gets another state only inside its window.
 */
import { bringsNews, replacesTried, type Trigger } from '../app-decisions.ts';
import {
  type AppFacts,
  type AppFailure,
  type AppPhase,
  isPutOff,
  isTemporary,
  isUnjudged,
} from '../app-phase.ts';

/**
 * `withhold`: the grove's new values wait. `defer`: the app's pending change waits too. `roll-back`: the new
 * version has ended a trial, so the app waits with its last good state.
 */
export type WindowGate = 'withhold' | 'defer' | 'roll-back';

/** The app without the grove's news. */
interface StoredState {
  readonly isLastGood: boolean;
  /** Its `prepare` has just succeeded, or its steps were cut short. */
  readonly isHalfDone: boolean;
}

/**
 * These steps come before anything that touches the service. A settled app names `undo` after one that has
 * succeeded.
 */
const harmlessSteps: readonly AppFacts['failedStep'][] = ['prepare', 'link', 'render', 'check', 'undo'];

// g[impl window.waits] g[impl window.never-waits]
/** `trigger` has all the grove's news. Null: nothing waits. */
export function windowGate(app: AppFacts, trigger: Trigger, stored: StoredState): WindowGate | null {
  const { ask, plan, isSameAgain, isUnhealthy } = trigger;
  if ((!app.hasGoodValues && !isPutOff(app.phase)) || plan.isApplied) return null;
  const isIntact = hasGoodStateInPlace(app, app.phase);
  if (replacesTried(app, trigger)) {
    if (trigger.isLastGood) return null;
    const canRollBack =
      ask === null && app.hold === null && (app.phase.is === 'baking' || isUnjudged(app.phase));
    if (!isIntact && app.phase.is !== 'undoing') return canRollBack ? 'roll-back' : null;
  }
  const isOwnChange = ask !== null && ask !== 'resume' && !isSameAgain;
  // A `prepare` that has failed halfway may have stopped the service.
  const mustGoOn = stored.isHalfDone || (isUnhealthy === true && app.failedStep === 'prepare');
  const mayRest = (isIntact && !mustGoOn) || app.phase.is === 'undoing';
  if (mayRest && isDueAgain(app) && !stored.isLastGood && !isOwnChange) return 'defer';
  return bringsNews(trigger) ? 'withhold' : null;
}

// g[impl window.never-waits]
/** Whether an operator has asked for the run, so that no gate applies. */
export function isHurried({ isRetryDue }: AppFacts, { ask }: Trigger): boolean {
  return ask === 'run' || ask === 'retry' || (ask === null && isRetryDue === true);
}

// g[impl window.told]
/**
 * Whether a command that has failed under a closed window wants to wait for it. Other commands exit with 75
 * for a lock or a slow line, and a new machine must not go without its service until the night for that.
 */
export function putsOff({ definition, hasGoodValues }: AppFacts, failure: AppFailure | null): boolean {
  const failed = failure?.step === 'migrate' ? definition.migrate : definition.on_change;
  const readsWindow = failed?.command.some((word) => /\bWINDOW(_END)?\b/.test(word)) === true;
  return isTemporary(failure) && (hasGoodValues || readsWindow);
}

/**
 * False while a change is in force without a verdict, and after a failure that may have left the service
 * broken.
 */
export function hasGoodStateInPlace(app: AppFacts, phase: AppPhase): boolean {
  if ('resumes' in phase) return hasGoodStateInPlace(app, phase.resumes);
  if (phase.is !== 'settled') return phase.is === 'undone';
  return (
    app.definition.confirm !== undefined || app.lastError === null || harmlessSteps.includes(app.failedStep)
  );
}

/** Whether the app has a pending change that would run without an operator. */
function isDueAgain({ phase, generation, appliedGeneration, pendingRun, attempts }: AppFacts): boolean {
  const resting = phase.is === 'mending' ? phase.resumes : phase;
  if (resting.is === 'undoing') return !resting.isBad;
  if (resting.is !== 'settled') return resting.is === 'undone' && resting.retry === 'now';
  return (
    generation > appliedGeneration ||
    pendingRun === 'definition' ||
    (pendingRun === 'template' && attempts > 0)
  );
}
