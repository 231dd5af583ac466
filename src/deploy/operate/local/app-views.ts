/** This node's apps as operators see them. */

import { ownSources } from '../../../node/operator/own-values.ts';
import {
  formatTimestamp,
  groupedBy,
  type Refusal,
  type Result,
  refusalOf,
} from '../../../node/protocol/index.ts';
import { windowSigns } from '../../apps/actors/app-windows.ts';
import { markOf } from '../../apps/index.ts';
import { awaitedApp } from '../../apps/ports/app-notes.ts';
import { type AppStatus, appStatus, healthCheckName, storedSigns } from '../../apps/rules/index.ts';
import type { DeployView } from '../../method.ts';
import type {
  AppRow,
  CheckResult,
  DeployStore,
  MappingRow,
  OperationKind,
  OperationRow,
} from '../../ports.ts';
import type {
  AppParamView,
  AppSummary,
  AppView,
  MappingState,
  MappingView,
  OperationView,
  OverwrittenView,
} from '../contract/app-results.ts';

/** Operations that are read back for one app. */
const operationsMax = 64;

const nothingKept: NonNullable<DeployView['kept']> = { list: async () => [], read: async () => null };

/** Ascending by name. */
export function listApps({ system, store: { apps } }: DeployView): readonly AppSummary[] {
  const bound = groupedBy(apps.mappings(), ({ app }) => app);
  const running = apps.running();
  const [windows, fetches] = [system.windows.all(), system.fetches.all()];
  return apps.apps().map((row) => {
    const app = row.definition.name;
    const waits = { ...windowSigns(windows.get(app)), fetch: fetches.get(app) };
    return {
      app,
      state: appStatus({ ...storedSigns(row, running.get(app)), ...waits }).show,
      generation: row.generation,
      params_count: row.definition.params.length,
      bound_count: bound.get(app)?.length ?? 0,
      last_error: row.lastError,
      health: system.healthRecords.healthOf(app),
    };
  });
}

export function showApp(node: DeployView, app: string): Result<AppView, Refusal> {
  const row = node.store.apps.app(app);
  return row === null ? refusalOf('no-app', app) : { ok: true, value: viewOf(node, row) };
}

/** Newest first. */
export async function overwrittenFiles(
  { store, machine, kept = nothingKept }: DeployView,
  app: string,
): Promise<Result<readonly OverwrittenView[], Refusal>> {
  const definition = store.apps.app(app)?.definition;
  if (definition === undefined) return refusalOf('no-app', app);
  const refused = machine?.refuseKept(definition);
  if (refused) return refused;
  const files = await kept.list(app);
  const value = files.map(({ mark, ...file }) => ({
    ...file,
    target: file.target ?? definition.render.find(({ target }) => markOf(target) === mark)?.target ?? null,
  }));
  return { ok: true, value };
}

/** Without the values of secrets. */
export async function overwrittenText(
  { system, store, machine, kept = nothingKept }: DeployView,
  app: string,
  name: string,
): Promise<Result<{ readonly text: string }, Refusal>> {
  const row = store.apps.app(app);
  if (row === null) return refusalOf('no-app', app);
  const refused = machine?.refuseKept(row.definition);
  if (refused) return refused;
  const bytes = await kept.read(app, name);
  if (bytes !== null)
    return { ok: true, value: { text: system.survey.withoutSecrets(row, bytes.toString()) } };
  const withheld = (await kept.list(app)).find((file) => file.name === name);
  const message = withheld
    ? `that copy is binary or has more than 8 MiB and may hold secrets: read ${withheld.path} on the machine`
    : `nothing of that name is kept for ${app}: see \`apps overwritten ${app}\``;
  return { ok: false, reason: { code: 'not_found', message, details: { app, name } } };
}

function viewOf(node: DeployView, row: AppRow): AppView {
  const { apps } = node.store;
  const { survey, windows, fetches, healthRecords } = node.system;
  const { definition, generation, attempts, lastError, difference, createdAt } = row;
  const app = definition.name;
  const [window, fetch] = [windows.all().get(app), fetches.all().get(app)];
  const [sources, runsWith] = [ownSources(node), survey.runsWith(row)];
  const values = new Map(apps.values(app).map(({ name, value }) => [name, value]));
  const bound = new Map(apps.mappingsOf(app).map(({ appParam, groveParam }) => [appParam, groveParam]));
  const operations = apps.operations(app, operationsMax);
  const running = operations[0]?.state === 'running' ? operations[0].kind : undefined;
  const waits = { ...windowSigns(window), fetch, awaitedApp: awaitedApp(node.store, app) ? {} : undefined };
  const state = appStatus({ ...storedSigns(row, running), ...waits }).show;
  const since = sinceOf(state, row, operations);
  const record = healthRecords.recordOf(app);
  return {
    definition,
    // g[impl apps.secret-hidden]
    params: definition.params.map((param): AppParamView => {
      const value = values.get(param.name) ?? null;
      return {
        ...param,
        value: param.secret ? null : (value ?? param.default_value),
        ...(Object.hasOwn(runsWith, param.name) ? { runs_with: runsWith[param.name] ?? null } : {}),
        is_set: value !== null,
        grove_param: bound.get(param.name) ?? null,
        ...sources.get(bound.get(param.name) ?? ''),
      };
    }),
    state,
    ...(since !== undefined && { since }),
    ...(window?.state.is === 'closed' && { window_opens_at: window.state.opensAt }),
    ...(fetch?.fetch && { fetch_progress: fetch.fetch }),
    generation,
    created_at: createdAt,
    failures: attempts,
    last_error: lastError,
    difference,
    ...(row.hold === null ? {} : { hold: { until: row.hold.until } }),
    operations: operationViews(operations),
    health: healthRecords.healthOf(app),
    ...(record?.isWatched === true && { health_since: formatTimestamp(record.sinceMs) }),
  };
}

/** `operations`: newest first. Undefined for a hold that an earlier release has stored. */
function sinceOf(
  state: AppView['state'],
  { hold, attempts, createdAt }: AppRow,
  operations: readonly OperationRow[],
): string | undefined {
  if (state === 'waiting') return undefined;
  if (state === 'held' && hold !== null) return hold.since;
  const operation = state === 'retrying' ? operations.slice(0, attempts || 1).at(-1) : operations[0];
  return operation === undefined ? createdAt : (operation.finishedAt ?? operation.startedAt);
}

/** An app's operations as `/apps/show` lists them. `rows`: newest first. */
function operationViews(rows: readonly OperationRow[]): readonly OperationView[] {
  return rows.map((row, index) => ({
    id: row.id,
    kind: row.kind,
    reason: row.reason,
    attempt: row.attempt,
    generation: row.generation,
    seq: row.groveSeq,
    changes: row.changes,
    actor: row.actor,
    state: row.state,
    started_at: row.startedAt,
    finished_at: row.finishedAt,
    duration_ms: row.durationMs,
    exit_code: row.exitCode,
    signal: row.signal,
    detail: row.detail,
    ...outputOf(row, rows[index + 1]),
    ...(row.checks === undefined ? {} : { checks: row.checks.map(checkView) }),
  }));
}

/**
 * Scripts search `output` for the text of checks, so it has everything in the order in which it was printed:
 * the health check that caused an undo, the checks that passed, and the stored output, which has that of a
 * failed check.
 */
function outputOf(
  { reason, checks = [], output }: OperationRow,
  previous: OperationRow | undefined,
): Pick<OperationView, 'output' | 'own_output'> {
  const isOfHealth = ({ name }: CheckResult) => name === healthCheckName;
  const causes = reason === 'undo' && previous?.reason !== 'undo' ? (previous?.checks ?? []) : [];
  const earlier = [
    ...causes.filter((check) => isOfHealth(check) && !check.passed),
    ...checks.filter((check) => !isOfHealth(check) && check.passed),
  ]
    .map((check) => check.output)
    .join('');
  return earlier === '' ? { output } : { output: earlier + (output ?? ''), own_output: output };
}

function checkView({ name, passed, exitCode, output }: CheckResult) {
  return { name, state: passed ? 'passed' : 'failed', exit_code: exitCode, output: output || null } as const;
}

/** Answers `grove mappings`: whether the value of each followed param has reached its app. */
export function listMappings(node: DeployView): Result<readonly MappingView[], Refusal> {
  const { apps } = node.store;
  if (apps.groveId() === null) return refusalOf('no-grove');
  const sources = ownSources(node);
  const known = new Map<string, MappedApp | null>();
  const running = apps.running();
  const value = apps.mappings().map((mapping) => {
    const mappedApp = known.getOrInsertComputed(mapping.app, (name) =>
      mappedAppOf(apps, name, running.get(name)),
    );
    const { app, appParam, groveParam, appliedSeq } = mapping;
    const names = { app, app_param: appParam, grove_param: groveParam, applied_seq: appliedSeq };
    return { ...names, ...stateOfMapping(mapping, mappedApp), ...sources.get(groveParam) };
  });
  return { ok: true, value };
}

interface MappedApp extends AppRow {
  /** The app's word for a value that it has not run with. */
  readonly undelivered: AppStatus['mapping'];
  /** The generation at which each param last changed. */
  readonly generations: ReadonlyMap<string, number>;
}

function mappedAppOf(
  apps: DeployStore['apps'],
  app: string,
  running: OperationKind | undefined,
): MappedApp | null {
  const row = apps.app(app);
  if (row === null) return null;
  return {
    ...row,
    undelivered: appStatus(storedSigns(row, running)).mapping,
    generations: new Map(apps.values(app).map(({ name, generation }) => [name, generation])),
  };
}

// g[impl mapping.states]
/**
 * The state of a mapping, derived from its waiting change, its last refusal and the values that the app
 * received.
 */
function stateOfMapping(
  { app, appParam, groveParam, appliedSeq, pendingSeq, misfit }: MappingRow,
  mappedApp: MappedApp | null,
): { readonly state: MappingState; readonly last_error: string | null } {
  if (mappedApp === null) return { state: 'pending', last_error: `there is no app ${app} on this node` };
  const { lastError } = mappedApp;
  if (pendingSeq !== null) return { state: 'pending', last_error: lastError };
  if (misfit !== null) return { state: 'incompatible', last_error: misfit };
  if (appliedSeq === null)
    return { state: 'pending', last_error: `the grove has no param ${groveParam}: the app keeps its value` };
  const isDelivered = (mappedApp.generations.get(appParam) ?? 0) <= mappedApp.appliedGeneration;
  // An app that is not installed receives every value with its installation.
  if (!mappedApp.installed) return { state: 'in-sync', last_error: null };
  if (isDelivered && mappedApp.pendingRun === null) return filesOf(mappedApp);
  return mappedApp.undelivered === 'held'
    ? { state: 'pending', last_error: `${app} is held: \`apps resume ${app}\` ends that` }
    : { state: mappedApp.undelivered, last_error: lastError };
}

/** A mapping is in sync only when the app's files were compared with its definition and values, and match. */
function filesOf({ definition, filesState, difference }: AppRow): ReturnType<typeof stateOfMapping> {
  // An app without files has none to compare.
  if (filesState === 'same' || (filesState === 'unseen' && definition.render.length === 0))
    return { state: 'in-sync', last_error: null };
  const unseen = 'the files of the app were not looked at yet';
  return { state: 'pending', last_error: filesState === 'unseen' ? unseen : difference };
}
