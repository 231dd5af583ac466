/** Tells from an app's stored state whether it works with the newest version, or with its detour. */
import {
  causeIn,
  effectiveValues,
  hasGoodStateInPlace,
  isFirstRollback,
  isOnProbation,
  isPutOff,
  isRollingBack,
  missingValues,
} from '../../src/apps/rules/index.ts';
import type { AppRow, CompleteAppStore } from '../../src/ports/index.ts';
import { readApp } from '../apps/app-values.ts';
import { assignmentOf, keepsValuesWaiting } from '../apps/assigned-change.ts';
import { awaitedSecrets } from '../apps/grove-value.ts';
import { redefineApp } from '../apps/redefine-app.ts';
import type { Needs } from '../node-resources.ts';
import { isAtRest, isSetback } from '../trial/own-trial.ts';
import { isSameState } from './choose-detour.ts';
import type { Detour, FollowedState } from './detours.ts';

type ProgressNeeds = Needs<never, 'store' | 'clock' | 'signer' | 'secrets' | 'actions'>;

/** For this long an app may retry a detour after temporary failures. It is twice the longest back-off. */
const setbacksMsMax = 10 * 60_000;

/** `stuck`: the app will not reach that state soon. */
export type Progress = 'under-way' | 'works' | 'stuck';

/** The state of an app's operation, window and fetch, which `AppRow` lacks. */
export interface Circumstances {
  readonly isRunning: boolean;
  readonly awaitsWindow: boolean;
  /** The fetch of its files has met an obstacle. */
  readonly lacksFiles: boolean;
}

// g[impl catch-up.lagging]
export function progressOfNewest(needs: ProgressNeeds, row: AppRow, seen: Circumstances): Progress {
  const { apps } = needs.ports.store;
  if (isBusy(row, seen)) return 'under-way';
  const assignment = assignmentOf(apps, row);
  const mappings = apps.mappingsOf(row.definition.name);
  const isBlocked = seen.awaitsWindow || seen.lacksFiles;
  const isPending = keepsValuesWaiting(assignment) || mappings.some(({ pendingSeq }) => pendingSeq !== null);
  if (isPending && !isBlocked) return 'under-way';
  const isRefused = assignment?.is === 'refused' || mappings.some(({ misfit }) => misfit !== null);
  // The last good state of an app in a trial is still the backup's, so the app lags until the trial has ended.
  if (row.phase.is === 'baking' && !isRefused) return 'under-way';
  // g[impl mapping.secret-awaited]
  if (isRefused && awaitedSecrets(needs, readApp(needs, row), { map: null, progress: [] }).length > 0)
    return 'under-way';
  if (isAtRest(row)) return isRefused || isBlocked ? 'stuck' : 'works';
  if (seen.lacksFiles || lacksValue(needs, row)) return 'stuck';
  // Without an undo, an app whose steps have failed has the newest values in place, and goes on trying them.
  const isOnOlder =
    isRefused ||
    row.definition.confirm !== undefined ||
    isRollingBack(row.phase) ||
    hasGoodStateInPlace(row, row.phase);
  return row.lastError !== null && isOnOlder ? 'stuck' : 'under-way';
}

export function progressOfDetour(
  needs: ProgressNeeds,
  row: AppRow,
  detour: Detour,
  seen: Circumstances,
): Progress {
  if (isBusy(row, seen)) return 'under-way';
  if (seen.lacksFiles) return 'stuck';
  if (!isSameState(detour, wantedState(needs, row))) {
    const isRefused =
      detour.definition.signed !== undefined && !redefineApp(needs, row, detour.definition).ok;
    return isRefused ? 'stuck' : 'under-way';
  }
  if (isAtRest(row)) return 'works';
  if (row.lastError === null) return lacksValue(needs, row) ? 'stuck' : 'under-way';
  const isPatient = needs.ports.clock.monotonicMs() - detour.begunMs < setbacksMsMax;
  return isPatient && hasSetback(needs, row) ? 'under-way' : 'stuck';
}

/** Whether the grove or an operator has changed what the app follows since its detour began. */
export function isOutdated(apps: CompleteAppStore, row: AppRow, { definition, fromSeq }: Detour): boolean {
  const assignment = assignmentOf(apps, row);
  if (assignment?.is === 'withdrawn' || (assignment?.seq ?? 0) > fromSeq) return true;
  if (apps.mappingsOf(definition.name).some(({ pendingSeq }) => (pendingSeq ?? 0) > fromSeq)) return true;
  const isLocal = definition.signed === undefined || row.definition.signed === undefined;
  return isLocal && JSON.stringify(definition) !== JSON.stringify(withMappings(apps, row));
}

/** The app's definition. That of a local app gets the mappings that an operator has made as its `follow`. */
export function withMappings(apps: CompleteAppStore, { definition }: AppRow): AppRow['definition'] {
  if (definition.signed !== undefined) return definition;
  const follows = apps.mappingsOf(definition.name).map(({ appParam, groveParam }) => [appParam, groveParam]);
  return { ...definition, follow: Object.fromEntries(follows) };
}

export function wantedState(needs: ProgressNeeds, row: AppRow): FollowedState {
  const { definition, values } = readApp(needs, row);
  return { definition, values: effectiveValues(definition, values) };
}

/** Whether a change or the first try of its undo is still running. An app that is not installed waits for its operator. */
function isBusy(row: AppRow, { isRunning }: Circumstances): boolean {
  const { phase, installed } = row;
  const isOpen = phase.is === 'changing' || phase.is === 'promoted';
  return isRunning || !installed || isOpen || isOnProbation(row) || isFirstRollback(phase);
}

/** Whether the last failure is of a kind that passes, such as a busy package manager. */
function hasSetback({ ports }: ProgressNeeds, { definition, phase, failedStep }: AppRow): boolean {
  const [last] = ports.store.apps.operations(definition.name, 1);
  const failure = causeIn(phase) ?? { step: failedStep ?? '', exitCode: last?.exitCode ?? null };
  return !isPutOff(phase) && isSetback(failure, phase);
}

function lacksValue(needs: ProgressNeeds, row: AppRow): boolean {
  return missingValues(row.definition, readApp(needs, row).values).length > 0;
}
