/** How the apps of a node stand, as names, numbers and codes that every member may read: never a value or an output. */
import { missingValues } from '../../src/apps/rules/index.ts';
import type { AppRow, AppStore, GroveStore, MappingRow } from '../../src/ports/index.ts';
import {
  type AppTrouble,
  type OwnDetails,
  reportProblemsMax,
  troubleParamsMax,
  troublesMax,
} from '../../src/protocol/index.ts';
import type { ReportFacts } from '../../src/protocol/types.ts';

export type AppsSummary = Pick<ReportFacts, 'apps' | 'problems'> &
  Pick<OwnDetails, 'troubles' | 'follows' | 'takesSeconds'>;

export const withoutApps: AppsSummary = {
  apps: { followed: 0, waiting: 0, failing: 0 },
  problems: [],
  troubles: [],
  follows: [],
  takesSeconds: 0,
};

/** An operator on site holds the app. Among the problems it is `app-held`, which every released leader knows. */
const onHold = 'on-hold';

// g[impl report.apps]
export function reportedApps({ apps, parked }: Pick<GroveStore, 'apps' | 'parked'>): AppsSummary {
  const setAside = parked().map(({ reason }) => (reason === 'seq_jump' ? 'seq-jump' : 'created-in-future'));
  if (apps.appsCount() === 0) return { ...withoutApps, problems: unique(setAside) };
  const rows = new Map(apps.apps().map((row) => [row.definition.name, row]));
  const mappings = apps.mappings().filter(({ app }) => rows.has(app));
  const following = new Set(mappings.map(({ app }) => app));
  const safety = apps.safety();
  const failures = [
    ...safety.flatMap(({ app, isHeldByOperator }) => (isHeldByOperator ? [{ app, code: onHold }] : [])),
    ...byApp('param-missing', missingFollows(apps, mappings)),
    ...failedApps(apps, safety),
    ...byApp('mapping-incompatible', apps.misfits()),
  ];
  const failing = new Set(failures.map(({ app }) => app));
  const untold = new Set([...apps.pending().map(({ app }) => app), ...apps.untoldApps()]);
  const differing: AppTrouble[] = [];
  const unready: AppTrouble[] = [];
  for (const [app, row] of rows) {
    if (failing.has(app)) continue;
    if (row.filesState === 'differs' && row.owed === null) differing.push({ app, code: 'file-differs' });
    if (!row.installed && following.has(app)) unready.push({ app, code: 'not-installed' });
    else if (untold.has(app) && lacksOwnValue(apps, row)) unready.push({ app, code: 'value-missing' });
  }
  for (const { app, isOnProbation } of safety)
    if (isOnProbation && !failing.has(app)) unready.push({ app, code: 'on-probation' });
  const waiting = new Set([...untold, ...unready.map(({ app }) => app)].filter((app) => !failing.has(app)));
  const followed = [...following].filter((app) => !failing.has(app) && !waiting.has(app)).length;
  return {
    apps: { followed, waiting: waiting.size, failing: failing.size },
    problems: unique([
      ...setAside,
      ...[...failures, ...differing].map(({ code }) => (code === onHold ? 'app-held' : code)),
    ]),
    troubles: [...failures, ...differing, ...unready].slice(0, troublesMax),
    follows: [...new Set(mappings.map(({ groveParam }) => groveParam))],
    takesSeconds: Math.ceil(
      Math.max(0, ...safety.filter(({ app }) => following.has(app)).map(({ takesMs }) => takesMs)) / 1_000,
    ),
  };
}

// g[impl report.missing]
/** The mappings whose grove param does not exist: its name is misspelt, or it was unset. None outside a grove. */
export function missingFollows(apps: AppStore, mappings: readonly MappingRow[]): readonly MappingRow[] {
  if (mappings.length === 0 || apps.groveId() === null) return [];
  const names = [...new Set(mappings.map(({ groveParam }) => groveParam))];
  const missing = new Set(names.filter((name) => apps.groveParam(name) === null));
  return mappings.filter(({ groveParam }) => missing.has(groveParam));
}

function byApp(code: string, mappings: readonly MappingRow[]): readonly AppTrouble[] {
  const names = new Map<string, Set<string>>();
  for (const { app, groveParam } of mappings) names.set(app, (names.get(app) ?? new Set()).add(groveParam));
  return [...names].map(([app, params]) => ({ app, code, params: [...params].slice(0, troubleParamsMax) }));
}

// g[impl report.undone]
function failedApps(apps: AppStore, safety: ReturnType<AppStore['safety']>): readonly AppTrouble[] {
  const undoneOf = new Map(safety.map(({ app, undone }) => [app, undone]));
  const running = apps.running();
  return apps.failingApps().map(({ app, held, installed, attempts, step, exitCode }): AppTrouble => {
    const how = { app, ...(step === null ? {} : { step }), ...(exitCode === null ? {} : { exit: exitCode }) };
    const undone = undoneOf.get(app) ?? null;
    if (held) return { ...how, code: 'app-held' };
    if (undone !== null)
      return {
        ...how,
        code: 'app-rolled-back',
        step: undone.step,
        params: undone.params.slice(0, troubleParamsMax),
      };
    // An attempt that runs now has not failed yet.
    const count = Math.max(1, attempts - Number(running.has(app)));
    return { ...how, code: installed ? 'app-failing' : 'install-failed', count };
  });
}

/** Nothing runs for an app while a required param has no value. A followed param gets its value by itself. */
function lacksOwnValue(apps: AppStore, { definition }: AppRow): boolean {
  const { name: app, params } = definition;
  if (!params.some(({ name, required }) => required && definition.follow?.[name] === undefined)) return false;
  const values = Object.fromEntries(apps.values(app).map((row) => [row.name, row]));
  const mapped = apps.mappingsOf(app).map(({ appParam }) => appParam);
  return missingValues(definition, values).some((name) => !mapped.includes(name));
}

function unique(codes: readonly string[]): readonly string[] {
  return [...new Set(codes)].slice(0, reportProblemsMax);
}
