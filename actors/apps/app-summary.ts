/** How the apps of a node stand, as names, numbers and codes that every member may read. A reason is sealed for the leader. */

import { missingValues } from '../../src/apps/rules/index.ts';
import type { CompleteAppStore, CompleteStore, MappingRow } from '../../src/ports/index.ts';
import {
  type AppTrouble,
  type ListedApps,
  type OwnDetails,
  paramOfApp,
  reportProblemsMax,
  troubleParamsMax,
  troublesMax,
} from '../../src/protocol/index.ts';
import type { ReportFacts } from '../../src/protocol/types.ts';
import { type LiveApps, listApps, type RefusedFile } from './app-list.ts';
import { isAwaited, isMoveDue } from './assigned-change.ts';
import { checkedAssignments, refusedApps, takesMsOf } from './assigned-summary.ts';

export type AppsSummary = Pick<ReportFacts, 'apps' | 'problems'> &
  Pick<
    OwnDetails,
    'troubles' | 'follows' | 'checked' | 'required' | 'failingFollows' | 'waitingFollows' | 'takesSeconds'
  > & { readonly list?: Omit<ListedApps, 'hostname'> };

export const withoutApps: AppsSummary = {
  apps: { followed: 0, waiting: 0, failing: 0 },
  problems: [],
  troubles: [],
  follows: [],
  takesSeconds: 0,
};

/** An operator on site holds the app. Among the problems it is `app-held`, which every released leader knows. */
const onHold = 'on-hold';

// g[impl report.apps] g[impl actuation.touched-only]
/** Runs after every payload, so it reads the definitions of waiting apps only. */
export function reportedApps(
  { apps, parked }: Pick<CompleteStore, 'apps' | 'parked'>,
  live?: LiveApps,
): AppsSummary {
  const refusedFiles = live?.refusedFiles ?? [];
  const setAside = parked().map(({ reason }) => (reason === 'seq_jump' ? 'seq-jump' : 'created-in-future'));
  if (apps.appsCount() === 0 && !apps.assignments.hasAssigned() && refusedFiles.length === 0)
    return { ...withoutApps, problems: unique(setAside) };
  const followers = apps.followingApps();
  const assigned = apps.assignments.all();
  const following = new Set([...followers, ...assigned].map(({ app }) => app));
  // g[impl signed.waiting]
  const awaited = assigned
    .filter((one) => isAwaited(one) || isMoveDue(one, live?.tried))
    .map(({ app }) => app);
  const safety = apps.safety();
  const failures = [
    ...safety.flatMap(({ app, isHeldByOperator }) => (isHeldByOperator ? [{ app, code: onHold }] : [])),
    ...refusedApps(assigned),
    ...refusedFiles.map(({ app }) => ({ app, code: 'definition-refused' })),
    ...byApp(
      'param-missing',
      apps.missingFollows().filter(({ app }) => following.has(app) && !awaited.includes(app)),
    ),
    ...failedApps(apps, safety),
    ...byApp(
      'mapping-incompatible',
      apps.misfits().filter(({ app }) => !awaited.includes(app)),
    ),
    ...(live?.checks.unhealthy() ?? []).map(({ app }) => ({ app, code: 'app-unhealthy' })),
  ];
  const failing = new Set(failures.map(({ app }) => app));
  const untold = new Set([...apps.pending().map(({ app }) => app), ...apps.untoldApps(), ...awaited]);
  const differing = apps
    .differingApps()
    .flatMap((app): AppTrouble[] => (failing.has(app) ? [] : [{ app, code: 'file-differs' }]));
  const uninstalled = new Set(followers.flatMap(({ app, installed }) => (installed ? [] : [app])));
  const mayLackValue = apps.listing.needingOwnValues([...untold]);
  const unready: AppTrouble[] = [];
  const changing: string[] = [];
  for (const app of [...new Set([...uninstalled, ...untold])].sort()) {
    if (failing.has(app)) continue;
    if (uninstalled.has(app)) unready.push({ app, code: 'not-installed' });
    else if (mayLackValue.has(app) && !awaited.includes(app) && lacksOwnValue(apps, app))
      unready.push({ app, code: 'value-missing' });
    else changing.push(app);
  }
  for (const { app, isOnProbation } of safety)
    if (isOnProbation && !failing.has(app)) unready.push({ app, code: 'on-probation' });
  const waiting = new Set([...untold, ...unready.map(({ app }) => app)].filter((app) => !failing.has(app)));
  const followed = [...following].filter((app) => !failing.has(app) && !waiting.has(app)).length;
  const troubled = [...failing, ...differing.map(({ app }) => app)];
  const checked = [...apps.checkedParams(), ...checkedAssignments(apps, assigned)];
  const required = apps.requiredParams();
  const troubles = [...failures, ...differing, ...unready];
  const waitsMs = Math.max(
    takesMsOf(apps, assigned),
    ...safety.filter(({ app }) => following.has(app)).map(({ takesMs }) => takesMs),
  );
  return {
    apps: { followed, waiting: waiting.size, failing: failing.size },
    problems: unique([
      ...setAside,
      ...[...failures, ...differing].map(({ code }) => (code === onHold ? 'app-held' : code)),
    ]),
    troubles: troubles.slice(0, troublesMax),
    ...(live && { list: listApps(apps, { troubles, waiting: untold, assigned }, live) }),
    follows: [...assigned.map(({ app }) => paramOfApp(app)), ...apps.followedParams()],
    ...(checked.length === 0 ? {} : { checked }),
    ...(required.length > 0 && { required }),
    ...(troubled.length > 0 && failingFollows(apps, troubled, refusedFiles)),
    ...(waiting.size > 0 && { waitingFollows: followedBy(apps, [...waiting]) }),
    takesSeconds: Math.ceil((waitsMs + apps.listing.slowStepsMs(changing)) / 1_000),
  };
}

// g[impl report.refused-file]
/** The params that failing apps follow. Without this list, the leader assumes that they follow every param. */
function failingFollows(
  apps: CompleteAppStore,
  troubled: readonly string[],
  files: readonly RefusedFile[],
): Pick<AppsSummary, 'failingFollows'> {
  if (files.some(({ words }) => words === null)) return {};
  const named = [...new Set(files.flatMap(({ words }) => words ?? []))].filter(
    (word) => apps.groveParam(word) !== null,
  );
  return { failingFollows: [...new Set([...followedBy(apps, troubled), ...named])] };
}

function followedBy(apps: CompleteAppStore, names: readonly string[]): readonly string[] {
  const assigned = apps.assignments.all().filter(({ app }) => names.includes(app));
  return [
    ...new Set([
      ...names.flatMap((app) => apps.mappingsOf(app)).map(({ groveParam }) => groveParam),
      ...assigned.flatMap((one) => [
        paramOfApp(one.app),
        ...Object.values(one.is === 'accepted' ? (one.definition.follow ?? {}) : {}),
      ]),
    ]),
  ].sort();
}

/** The grove params whose current values the app has not yet applied successfully, the longest waiting first. */
function untoldParams(apps: CompleteAppStore, app: string): Pick<AppTrouble, 'params'> {
  const followed = new Map(apps.mappingsOf(app).map(({ appParam, groveParam }) => [appParam, groveParam]));
  const params = apps
    .values(app)
    .filter(({ value, toldValue }) => value !== toldValue)
    .sort((left, right) => left.generation - right.generation)
    .flatMap(({ name }) => followed.get(name) ?? []);
  const named = withDefinition(apps, app, params);
  return named.length === 0 ? {} : { params: named };
}

/** The params for a trouble. A signed definition that has not worked yet comes first. */
function withDefinition(apps: CompleteAppStore, app: string, params: readonly string[]): readonly string[] {
  const row = apps.assignments.of(app)?.is === 'taken' ? apps.app(app) : null;
  const isUntold =
    row !== null &&
    (row.owed === 'definition' || !row.hasGoodValues || (row.lastGood ?? row).revision < row.revision);
  return [...(isUntold ? [paramOfApp(app)] : []), ...params].slice(0, troubleParamsMax);
}

function byApp(code: string, mappings: readonly MappingRow[]): readonly AppTrouble[] {
  const names = new Map<string, Set<string>>();
  for (const { app, groveParam } of mappings) names.set(app, (names.get(app) ?? new Set()).add(groveParam));
  return [...names].map(([app, params]) => ({ app, code, params: [...params].slice(0, troubleParamsMax) }));
}

// g[impl report.undone]
export function failedApps(
  apps: CompleteAppStore,
  safety: ReturnType<CompleteAppStore['safety']>,
): readonly AppTrouble[] {
  // A failure says nothing about the signed definition that is about to replace the failed one.
  const failed = apps
    .failingApps()
    .filter(({ app, step }) => step === 'undo' || !isAwaited(apps.assignments.of(app)));
  if (failed.length === 0) return [];
  const undoneOf = new Map(safety.map(({ app, undone }) => [app, undone]));
  const running = apps.running();
  return failed.map(({ app, held, installed, attempts, step, exitCode }): AppTrouble => {
    const how = { app, ...(step === null ? {} : { step }), ...(exitCode === null ? {} : { exit: exitCode }) };
    const undone = undoneOf.get(app) ?? null;
    if (held) return { ...how, code: 'app-held' };
    if (undone !== null)
      return {
        ...how,
        code: 'app-rolled-back',
        step: undone.step,
        params: withDefinition(apps, app, undone.params),
      };
    // An attempt that runs now has not failed yet.
    const count = Math.max(1, attempts - Number(running.has(app)));
    return {
      ...how,
      code: installed || step === 'prepare' ? 'app-failing' : 'install-failed',
      count,
      ...untoldParams(apps, app),
    };
  });
}

/** Nothing runs for an app while a required param has no value. A followed param gets its value by itself. */
export function lacksOwnValue(apps: CompleteAppStore, app: string): boolean {
  const definition = apps.app(app)?.definition;
  if (definition === undefined) return false;
  const { params } = definition;
  if (!params.some(({ name, required }) => required && definition.follow?.[name] === undefined)) return false;
  const values = Object.fromEntries(apps.values(app).map((row) => [row.name, row]));
  const mapped = apps.mappingsOf(app).map(({ appParam }) => appParam);
  return missingValues(definition, values).some((name) => !mapped.includes(name));
}

function unique(codes: readonly string[]): readonly string[] {
  return [...new Set(codes)].slice(0, reportProblemsMax);
}
