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

// g[impl report.apps]
export function reportedApps({ apps, parked }: Pick<GroveStore, 'apps' | 'parked'>): AppsSummary {
  const setAside = parked().map(({ reason }) => (reason === 'seq_jump' ? 'seq-jump' : 'created-in-future'));
  if (apps.appsCount() === 0) return { ...withoutApps, problems: unique(setAside) };
  const rows = new Map(apps.apps().map((row) => [row.definition.name, row]));
  const mappings = apps.mappings().filter(({ app }) => rows.has(app));
  const following = new Set(mappings.map(({ app }) => app));
  const failures = [
    ...byApp('param-missing', missingFollows(apps, mappings)),
    ...apps.failingApps().map((row, index) => failureOf(apps, row, index < troublesMax)),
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
  const waiting = new Set([...untold, ...unready.map(({ app }) => app)].filter((app) => !failing.has(app)));
  const followed = [...following].filter((app) => !failing.has(app) && !waiting.has(app)).length;
  return {
    apps: { followed, waiting: waiting.size, failing: failing.size },
    problems: unique([...setAside, ...[...failures, ...differing].map(({ code }) => code)]),
    troubles: [...failures, ...differing, ...unready].slice(0, troublesMax),
    follows: [...new Set(mappings.map(({ groveParam }) => groveParam))],
    takesSeconds: 0,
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

function failureOf(
  apps: AppStore,
  { app, held, installed, attempts }: ReturnType<AppStore['failingApps']>[number],
  isNamed: boolean,
): AppTrouble {
  const code = held ? 'app-held' : installed ? 'app-failing' : 'install-failed';
  if (!isNamed) return { app, code };
  const [newest, before] = apps.operations(app, 2);
  const isRunning = newest?.state === 'running';
  const failed = isRunning ? before : newest;
  const exit = failed?.state === 'failed' ? (failed.exitCode ?? 0) : 0;
  const count = Math.max(1, attempts - Number(isRunning));
  return failed !== undefined && exit > 0
    ? { app, code, count, exit, step: failed.kind }
    : { app, code, count };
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
