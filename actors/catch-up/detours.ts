/**
 * The detours of a node's apps. On a detour an app decides as if the grove had an earlier version, and without its window.
 *
 * Detours are kept only in memory. In the store the grove's newest values and definition stay pending, so the app is never reported as
 * up to date, and takes them again when the detour or the process ends.
 */
import {
  type AppDefinition,
  type AppPlan,
  type AppValues,
  type HeldApp,
  hasSameSignedContent,
} from '../../src/apps/rules/index.ts';
import type {
  AppChange,
  AppRow,
  Assignment,
  CompleteAppStore,
  PendingMapping,
} from '../../src/ports/index.ts';
import { assignmentOf } from '../apps/assigned-change.ts';

/** A definition, and the values of its params that follow the grove. */
export interface FollowedState {
  readonly definition: AppDefinition;
  readonly values: AppValues;
}

export interface Detour extends FollowedState {
  /** The version that had this state. */
  readonly seq: number;
  /** The version in force when the detour began. */
  readonly fromSeq: number;
  /** By the monotonic clock. */
  readonly begunMs: number;
}

/** By app. */
export type Detours = Map<string, Detour>;

/** The assignment that an app follows: that of its detour, or else the grove's. */
export function followedAssignment(
  apps: CompleteAppStore,
  row: AppRow,
  detours: Detours | undefined,
): Assignment | null {
  const app = row.definition.name;
  const detour = detours?.get(app);
  if (detour?.definition.signed === undefined || row.definition.signed === undefined)
    return assignmentOf(apps, row);
  const { definition, seq } = detour;
  const text = { app, value: detour.definition.signed.value, seq };
  return hasSameSignedContent(row.definition, definition)
    ? { ...text, is: 'taken' }
    : { ...text, is: 'accepted', definition };
}

/** The detour's values in the place of the pending ones. They were chosen to fit, so their kind no longer matters. */
export function valuesOnDetour(
  { definition, mappings }: HeldApp,
  { values, seq }: Detour,
): readonly PendingMapping[] {
  return mappings.flatMap((mapping) => {
    const value = values[mapping.appParam];
    if (value === undefined) return [];
    const groveValue = value === null ? null : { name: mapping.groveParam, kind: 'text' as const, value };
    return [{ ...mapping, app: definition.name, pendingSeq: seq, misfit: null, groveValue }];
  });
}

/** The progress to store on a detour: each mapping goes on waiting for the grove's newest value. */
export function progressOnDetour(
  apps: CompleteAppStore,
  { definition, mappings }: HeldApp,
  { progress }: AppPlan,
  { fromSeq }: Detour,
): AppChange['progress'] {
  const followed = new Map(mappings.map(({ appParam, groveParam }) => [appParam, groveParam]));
  // An unset param has no row with its version.
  const pending = new Map(
    apps.pendingOf(definition.name).map(({ appParam, pendingSeq }) => [appParam, pendingSeq]),
  );
  return progress.map((taken) => ({
    ...taken,
    pendingSeq:
      apps.groveParam(followed.get(taken.appParam) ?? '')?.seq ?? pending.get(taken.appParam) ?? fromSeq,
  }));
}
