/**
 * A signed definition in which only `confirm` differs is a change without steps: its probation judges the
 * service as it runs.
 *
 * Its undo, the abort of its trial and a further such definition need no steps either. They all rest on one
 * stored fact, `isInForce` of the last good copy: the machine still has the files and the process of that
 * state. The fact is set when such a definition reaches an app at rest, and is cleared in the transaction
 * that stores any run with steps.
 */
import { type AppFacts, type AppPhase, type AppRunKind, resumed } from './app-phase.ts';
import type { AppDefinition } from './app-types.ts';
import { isSameButForConfirm } from './definition-change.ts';

/** A run that is about to be stored. */
export interface NextRun {
  /** Null: the definition is stored without a run. */
  readonly run: AppRunKind | null;
  readonly phase: AppPhase;
  /** The definition that is stored with the run; null when the definition is unchanged. */
  readonly brought: AppDefinition | null;
  /** The wanted values are the last good ones. */
  readonly hasSameValues: boolean;
  /** An operator wants every step. */
  readonly isRunAsked: boolean;
}

// g[impl signed.only-confirm]
/** `app`: as it is stored before the run. */
export function skipsSteps(app: AppFacts, next: NextRun): boolean {
  const { run, phase, brought } = next;
  const wanted = brought ?? app.definition;
  const good = (app.lastGood ?? app).definition;
  if (wanted.signed === undefined || next.isRunAsked || needsRepair(app)) return false;
  const isInForce = app.lastGood?.isInForce === true;
  // A service that fails the earlier check too gets its restart at the second try.
  if (run === 'undo') return isInForce && phase.is === 'undoing' && phase.failures === 0;
  if (run !== 'change' || !next.hasSameValues || !isSameButForConfirm(good, wanted)) return false;
  if (brought !== null) return isInForce || (isSettled(app) && isSameButForConfirm(good, app.definition));
  // The change was cut short, or has waited for a link. A retry after any other failure has steps.
  return isInForce && (app.lastError === null || app.failedStep === 'link');
}

function isSettled({ phase, pendingRun, lastError, generation, appliedGeneration }: AppFacts): boolean {
  return (
    phase.is === 'settled' && pendingRun === null && lastError === null && appliedGeneration >= generation
  );
}

function needsRepair({ phase, pendingRun }: AppFacts): boolean {
  return resumed(phase).is === 'mending' || (pendingRun !== null && pendingRun !== 'definition');
}
