/** The problems of this node's apps, for `status`. */
import { ownPayload, type Problem } from '../../../node/operator/index.ts';
import { isSealed, problemOf, valuesOf } from '../../../node/protocol/index.ts';
import { awaitsPeer } from '../../apps/actors/absence.ts';
import { failureCode, isPutOff, isTriedAgain } from '../../apps/rules/index.ts';
import type { DeployView } from '../../method.ts';

/** Of each sort; more say no more. */
const appProblemsMax = 10;

// g[impl actuation.problems]
export function appProblems(parts: DeployView): readonly Problem[] {
  const { apps } = parts.store;
  const failed = apps.failingApps();
  const undone = new Set(
    (failed.length === 0 ? [] : apps.safety()).flatMap((one) => (one.undone ? [one.app] : [])),
  );
  const failing = failed.flatMap(({ app, installed, held, attempts, lastError, step }): Problem | [] => {
    const failure = { app, error: lastError };
    const code = failureCode({ isStopped: held, isUndone: undone.has(app), installed, step });
    const row = code === 'app-rolled-back' ? apps.app(app) : null;
    if (row !== null && isPutOff(row.phase)) return [];
    if (row !== null)
      return problemOf('app-rolled-back', {
        ...failure,
        triesLater: isTriedAgain(row),
        hasWorked: row.hasGoodValues,
        isRestored: row.restored !== undefined,
        isRelease:
          row.definition.signed !== undefined &&
          (!row.hasGoodValues || (row.lastGood ?? row).revision < row.revision),
      });
    return code === 'app-failing' ? problemOf(code, failure, attempts) : problemOf(code, failure);
  });
  const misfits = apps
    .misfits()
    .slice(0, appProblemsMax)
    .map((mapping) =>
      problemOf(
        'mapping-incompatible',
        mapping,
        mapping.misfit ?? '',
        isUnreadableSecret(parts, mapping.groveParam),
      ),
    );
  const rows = apps.appsCount() === 0 ? [] : apps.apps();
  const holds = rows.flatMap(({ definition: { name }, hold }) =>
    hold === null ? [] : [problemOf('app-held', { app: name, until: hold.until })],
  );
  const restored = rows.flatMap((row) =>
    // After a move, an app that has nothing to do is no problem.
    row.hold === null &&
    (row.restored !== undefined || row.pendingRun !== null) &&
    awaitsPeer(parts.store, row)
      ? [problemOf('app-awaits-peer', row.definition.name)]
      : [],
  );
  const refused = apps.assignments
    .all()
    .flatMap((one) =>
      one.is === 'refused' ? [problemOf(one.refusal.code, { app: one.app, error: one.refusal.message })] : [],
    );
  const unhealthy = parts.system.healthRecords
    .unhealthy()
    .map(({ app, message }) => problemOf('app-unhealthy', { app, error: message }));
  const windows = [...parts.system.windows.all()].flatMap(([app, { param, state, wait }]): Problem[] => {
    if (state.is === 'unreadable') return [problemOf('window-unreadable', app, param, state.reason)];
    return wait === 'overdue' ? [problemOf('window-overdue', app, param)] : [];
  });
  const fetches = [...parts.system.fetches.all()].flatMap(([app, { code, fetch }]) =>
    code === 'fetching' ? [] : [problemOf(code, app, fetch)],
  );
  // Files that differ. Apps that are repairing them or have failed are reported elsewhere.
  const differing = rows
    .filter((row) => row.filesState === 'differs' && row.pendingRun === null && row.lastError === null)
    .map((row) => problemOf('file-differs', { app: row.definition.name, difference: row.difference ?? '' }));
  return [
    refused,
    failing,
    unhealthy,
    holds,
    restored,
    windows,
    fetches,
    misfits,
    differing,
    parts.system.survey.shared(rows).map((file) => problemOf('file-shared', file)),
  ].flatMap((some) => some.slice(0, appProblemsMax));
}

function isUnreadableSecret(parts: DeployView, name: string): boolean {
  const payload = ownPayload(parts);
  if (payload === null) return false;
  const value = valuesOf(payload, parts.ownFingerprint).find((own) => own.name === name);
  return value !== undefined && isSealed(value) && parts.system.openSecret(payload, value) === null;
}
