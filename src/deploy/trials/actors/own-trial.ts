/** On a member of a trial: which params it tries, and which of its apps follow them. */

import { allValues, appOfParam, triedNames } from '../../../protocol/index.ts';
import type { Payload } from '../../../protocol/types.ts';
import {
  type AppPhase,
  causeIn,
  isAwaited,
  isTemporary,
  isUnderWay,
  undoneIn,
} from '../../apps/rules/index.ts';
import type { AppRow, AppStore, MappingRow } from '../../ports.ts';

/** The part of a trial that concerns one member. */
export interface OwnTrial {
  readonly id: number;
  /** Number of the payload that asked after the bake time; null before that. */
  readonly asked: number | null;
  /** Number of the payload that this was read from. */
  readonly seq: number;
  /** Params whose value the trial changes for this member. */
  readonly names: ReadonlySet<string>;
  /** Signed apps that the trial adds, changes or removes for this member. Absent: none. */
  readonly apps?: readonly string[];
  readonly bakeMs?: number;
}

/** Null without a trial, and for a member outside it. */
export function ownTrialIn(payload: Payload, fingerprint: string): OwnTrial | null {
  const { trial, seq } = payload;
  if (trial === undefined || !trial.members.includes(fingerprint)) return null;
  const names = triedNames(payload, fingerprint);
  const isOfKindApp = (name: string) =>
    [...allValues(payload), ...trial.set].some((value) => value.name === name && value.kind === 'app');
  const apps = names.flatMap((name) => {
    const app = appOfParam(name);
    return app !== null && isOfKindApp(name) ? [app] : [];
  });
  return {
    id: trial.id,
    asked: trial.asked ?? null,
    seq,
    names: new Set(names),
    bakeMs: trial.bake_secs * 1_000,
    ...(apps.length > 0 && { apps }),
  };
}

/** The mappings that follow a tried param, by app. An app with a tried definition has an entry, with all its mappings. */
export function triedMappings(
  apps: AppStore,
  { names, apps: redefined = [] }: OwnTrial,
): ReadonlyMap<string, readonly MappingRow[]> {
  const byApp = new Map<string, MappingRow[]>(redefined.map((app) => [app, []]));
  for (const mapping of apps.mappings())
    if (names.has(mapping.groveParam) || redefined.includes(mapping.app))
      byApp.set(mapping.app, [...(byApp.get(mapping.app) ?? []), mapping]);
  return byApp;
}

// g[impl trial.own-failures]
/** False for an app that the trial does not change, and while the tried change waits for a window, a rest or a spread. */
export function runsTried(apps: AppStore, row: AppRow, { names, apps: redefined = [] }: OwnTrial): boolean {
  const { definition, generation, toldGeneration: appliedGeneration, owed: pendingRun } = row;
  const mappings = apps.mappingsOf(definition.name).filter(({ groveParam }) => names.has(groveParam));
  if (appliedGeneration < generation || mappings.some(({ pendingSeq }) => pendingSeq !== null)) return false;
  if (!redefined.includes(definition.name)) return mappings.length > 0;
  return pendingRun !== 'definition' && !isAwaited(apps.assignments.of(definition.name));
}

/** Whether the app retries this failure automatically. Its cause is often a package mirror or a lock, and not the tried change. */
export function isSetback(
  failure: { readonly step?: string; readonly exitCode: number | null },
  phase: AppPhase | undefined,
): boolean {
  // A package that breaks is no passing trouble.
  const bad = phase?.is === 'undoing' && phase.isBad ? phase : phase && undoneIn(phase);
  if (failure.step === 'prepare') return bad?.cause.step !== 'prepare';
  if (failure.step !== 'undo') return isTemporary(failure);
  // A command that downloads at every run exits with 75 during the undo too.
  const cause = phase === undefined ? null : causeIn(phase);
  return isTemporary(cause) && failure.exitCode === cause?.exitCode;
}

/** The app has run well with its present values, and nothing is left to run. */
export function isAtRest({
  installed,
  generation,
  toldGeneration: appliedGeneration,
  owed: pendingRun,
  lastError,
  phase,
  hold,
}: AppRow): boolean {
  const isSafe = !isUnderWay(phase) && hold === null;
  return installed && isSafe && appliedGeneration >= generation && pendingRun === null && lastError === null;
}
