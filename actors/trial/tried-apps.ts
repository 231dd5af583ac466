/** On a member of a trial: summarises the state of only those apps whose values the trial changes. */

import type { AppRow, CompleteAppStore, MappingRow } from '../../src/ports/index.ts';
import { type AppTrouble, type TriedApps, troubleParamsMax } from '../../src/protocol/index.ts';
import { failedApps, lacksOwnValue } from '../apps/app-summary.ts';
import { isAwaited } from '../apps/assigned-change.ts';
import { refusedApps } from '../apps/assigned-summary.ts';
import { groveValueOf } from '../apps/grove-value.ts';
import type { Needs } from '../node-resources.ts';
import { isAtRest, type OwnTrial, type TriedStanding, triedMappings } from './own-trial.ts';

type TriedNeeds = Needs<'health', 'store' | 'signer'>;

/** Codes of waiting apps that need an operator of the member come first, so that the leader hears of them. */
const isPassing = ({ code }: AppTrouble) =>
  code === 'changing' || code === 'on-probation' || code === 'health-awaited';

// g[impl trial.report]
export function triedApps(needs: TriedNeeds, trial: OwnTrial): TriedApps {
  const { apps } = needs.ports.store;
  const failures = new Map(failedApps(apps, apps.safety()).map((trouble) => [trouble.app, trouble]));
  const standings = [...triedMappings(apps, trial)].flatMap(([app, mappings]) => {
    const ofDefinition = trial.apps?.includes(app)
      ? progressOfDefinition(apps, app, failures.get(app))
      : null;
    if (ofDefinition !== null) return [ofDefinition];
    const row = apps.app(app);
    return row === null ? [] : [standingOf(needs, trial, { row, mappings, failure: failures.get(app) })];
  });
  const failing = standings.flatMap((standing) => (standing.is === 'failing' ? [standing.trouble] : []));
  const waiting = standings.flatMap((standing) => (standing.is === 'waiting' ? [standing.trouble] : []));
  const trouble = failing[0] ?? waiting.find((one) => !isPassing(one)) ?? waiting[0];
  const failedChecks = needs.health.failuresIn(trial.id);
  return {
    id: trial.id,
    followed: standings.length - failing.length - waiting.length,
    waiting: waiting.length,
    failing: failing.length,
    ...(failedChecks === 0 ? {} : { failures: failedChecks }),
    ...(trouble === undefined ? {} : { trouble }),
  };
}

// g[impl signed.tried]
/** Null when the app has taken the tried definition and has not failed, so that it is judged like any other. */
function progressOfDefinition(
  apps: CompleteAppStore,
  app: string,
  failure: AppTrouble | undefined,
): TriedStanding | null {
  const assignment = apps.assignments.of(app);
  // The trial removes the app, and it has ended.
  if (assignment === null) return { is: 'followed' };
  if (isAwaited(assignment))
    return { is: 'waiting', trouble: { app, code: apps.app(app)?.hold ? 'on-hold' : 'changing' } };
  const missing = apps.missingFollows().find((mapping) => mapping.app === app);
  const trouble =
    refusedApps([assignment])[0] ??
    failure ??
    (missing && { app, code: 'param-missing', params: [missing.groveParam] });
  return trouble === undefined ? null : { is: 'failing', trouble };
}

interface TriedApp {
  readonly row: AppRow;
  readonly mappings: readonly MappingRow[];
  /** The app's last failure, which may be older than the tried values. */
  readonly failure: AppTrouble | undefined;
}

function standingOf(needs: TriedNeeds, trial: OwnTrial, { row, mappings, failure }: TriedApp): TriedStanding {
  const { apps } = needs.ports.store;
  const app = row.definition.name;
  const waits = (code: string): TriedStanding => ({ is: 'waiting', trouble: { app, code } });
  const isTaken = mappings.every(({ pendingSeq }) => pendingSeq === null);
  const misfit = isTaken ? misfitOf(needs, mappings) : null;
  if (misfit !== null) return misfit;
  if (isTaken && failure !== undefined && hasRunWith(apps, app, mappings))
    return { is: 'failing', trouble: failure };
  if (row.hold !== null) return waits('on-hold');
  if (!row.installed) return waits('not-installed');
  if (!isTaken) return waits('changing');
  if (row.phase.is === 'probation') return waits('on-probation');
  if (!isAtRest(row)) return waits(lacksOwnValue(apps, app) ? 'value-missing' : 'changing');
  return needs.health.standingOf(row, trial);
}

/** A secret that does not open yet is no failure: the leader publishes its key by itself. */
function misfitOf(needs: TriedNeeds, mappings: readonly MappingRow[]): TriedStanding | null {
  const misfits = mappings.filter(({ misfit }) => misfit !== null);
  const [first] = misfits;
  if (first === undefined) return null;
  const unfit = misfits.filter(({ groveParam }) => {
    const row = needs.ports.store.apps.groveParam(groveParam);
    return row === null || groveValueOf(needs, row).isKeyAwaited !== true;
  });
  const about = (some: readonly MappingRow[]) => ({
    app: first.app,
    params: [...new Set(some.map(({ groveParam }) => groveParam))].slice(0, troubleParamsMax),
  });
  return unfit.length > 0
    ? { is: 'failing', trouble: { ...about(unfit), code: 'mapping-incompatible' } }
    : { is: 'waiting', trouble: { ...about(misfits), code: 'key-awaited' } };
}

/** One operation may run, and a few before it may have been cut short by restarts. */
const operationsLooked = 8;

/** Whether the last finished operation ran with the tried values. An earlier failure does not count against the trial. */
function hasRunWith(apps: CompleteAppStore, app: string, mappings: readonly MappingRow[]): boolean {
  const tried = apps.values(app).filter(({ name }) => mappings.some(({ appParam }) => appParam === name));
  const ended = apps
    .operations(app, operationsLooked)
    .find(({ state }) => state === 'failed' || state === 'succeeded');
  return ended !== undefined && tried.every(({ generation }) => generation <= ended.generation);
}
