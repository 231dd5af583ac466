/** Answers `grove mappings`: whether the value of each followed param has reached its app. */

import type { Sources } from '../../../operator/own-values.ts';
import { type AppStatus, appStatus, storedSigns } from '../../apps/rules/index.ts';
import type { AppRow, DeployStore, MappingRow, OperationKind } from '../../ports.ts';
import type { MappingState, MappingView } from '../contract/app-results.ts';

export function mappingViews(apps: DeployStore['apps'], sources: Sources): readonly MappingView[] {
  const known = new Map<string, MappedApp | null>();
  const running = apps.running();
  return apps.mappings().map((mapping) => {
    const mappedApp = known.getOrInsertComputed(mapping.app, (name) =>
      mappedAppOf(apps, name, running.get(name)),
    );
    const { app, appParam, groveParam, appliedSeq } = mapping;
    const names = { app, app_param: appParam, grove_param: groveParam, applied_seq: appliedSeq };
    return { ...names, ...stateOfMapping(mapping, mappedApp), ...sources.get(groveParam) };
  });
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
/** The state of a mapping, derived from its waiting change, its last refusal and the values that the app received. */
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
