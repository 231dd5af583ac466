/**
 * An app starts no steps while an earlier app runs its own. This orders the runs that `app-order.ts` lets
 * pass: those after a boot or a restore, repairs, restarts, and values that the earlier app does not get.
 *
 * What must always hold: the wait ends by itself. So no app waits for an earlier app that is held, has failed
 * or is on probation. An earlier app whose work is still pending gets only a few seconds to begin it.
 */
import type { Needs } from '../../actors/resources.ts';
import type { AppRow, AppStore } from '../../ports.ts';
import { type AppDefinition, isAtRest, isAwaited } from '../rules/index.ts';
import { earlierApps } from './earlier-apps.ts';

type StepNeeds = Needs<'pace' | 'files', 'store' | 'clock'>;

/**
 * How long to wait for an earlier app to begin its pending work. If it takes longer, it is blocked by
 * something else, such as its window.
 */
const beginsWithinMs = 5_000;

// g[impl order.steps]
/** Ask again until it is false. */
export function awaitsEarlierSteps(needs: StepNeeds, definition: AppDefinition): boolean {
  const { ports, pace, files } = needs;
  const { apps } = ports.store;
  const notes = pace.of(definition.name);
  const nowMs = ports.clock.monotonicMs();
  const able = ableEarlierApps(needs, definition);
  // An earlier app may itself be waiting for another app. Its `beginsWithinMs` then count from the end of
  // that wait.
  const isAhead = (app: string) => isRunning(apps, app) || nowMs < (pace.of(app).givesWayUntilMs ?? 0);
  if ([...able.keys()].some(isAhead)) notes.givesWayUntilMs = nowMs + beginsWithinMs;
  else if ([...able].some(([app, row]) => files.willLookAt(app) || hasWork(apps, row)))
    notes.givesWayUntilMs ??= nowMs + beginsWithinMs;
  else notes.givesWayUntilMs = undefined;
  if (nowMs >= (notes.givesWayUntilMs ?? 0)) notes.givesWayUntilMs = undefined;
  return notes.givesWayUntilMs !== undefined;
}

/** The earlier apps whose steps run now. */
export function runningEarlierApps(needs: StepNeeds, definition: AppDefinition): readonly string[] {
  return [...ableEarlierApps(needs, definition).keys()].filter((app) =>
    isRunning(needs.ports.store.apps, app),
  );
}

function ableEarlierApps({ ports }: StepNeeds, definition: AppDefinition): ReadonlyMap<string, AppRow> {
  const { apps } = ports.store;
  return new Map(
    earlierApps(apps, definition).earlier.flatMap((app) => {
      const row = apps.app(app);
      return row?.hold === null && row.lastError === null ? [[app, row] as const] : [];
    }),
  );
}

function isRunning(apps: AppStore, app: string): boolean {
  return apps.operations(app, 1)[0]?.state === 'running';
}

function hasWork(apps: AppStore, row: AppRow): boolean {
  const app = row.definition.name;
  const hasNews = apps.pendingOf(app).length > 0 || isAwaited(apps.assignments.of(app));
  return hasNews || row.isRestartDue === true || (!isAtRest(row) && row.phase.is !== 'probation');
}
