/** On a member of a trial: which params it tries, and which of its apps follow them. */
import { isUnderWay } from '../../src/apps/rules/index.ts';
import type { AppRow, AppStore, MappingRow } from '../../src/ports/index.ts';
import { type AppTrouble, triedNames } from '../../src/protocol/index.ts';
import type { Payload } from '../../src/protocol/types.ts';

/** The part of a trial that concerns one member. */
export interface OwnTrial {
  readonly id: number;
  /** Number of the payload that asked after the bake time; null before that. */
  readonly asked: number | null;
  /** Number of the payload that this was read from. */
  readonly seq: number;
  /** Params whose value the trial changes for this member. */
  readonly names: ReadonlySet<string>;
}

/** Null without a trial, and for a member outside it. */
export function ownTrialIn(payload: Payload, fingerprint: string): OwnTrial | null {
  const { trial, seq } = payload;
  if (trial === undefined || !trial.members.includes(fingerprint)) return null;
  return { id: trial.id, asked: trial.asked ?? null, seq, names: new Set(triedNames(payload, fingerprint)) };
}

/** The mappings that follow a tried param, by app. */
export function triedMappings(
  apps: AppStore,
  { names }: OwnTrial,
): ReadonlyMap<string, readonly MappingRow[]> {
  const byApp = new Map<string, MappingRow[]>();
  for (const mapping of apps.mappings())
    if (names.has(mapping.groveParam)) byApp.set(mapping.app, [...(byApp.get(mapping.app) ?? []), mapping]);
  return byApp;
}

/** How one app stands towards the tried values. */
export type TriedStanding =
  | { readonly is: 'followed' }
  | { readonly is: 'waiting' | 'failing'; readonly trouble: AppTrouble };

/** The app has run well with its present values, and nothing is left to run. */
export function isAtRest({
  installed,
  generation,
  toldGeneration,
  owed,
  lastError,
  phase,
  hold,
}: AppRow): boolean {
  const isSafe = !isUnderWay(phase) && hold === null;
  return installed && isSafe && toldGeneration >= generation && owed === null && lastError === null;
}
