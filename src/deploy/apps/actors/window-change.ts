/**
 * What an app's maintenance window means for one decision. `src/deploy/apps/rules/windows/window-gate.ts` has
 * the rule.
 */

import { healingNote } from '../../../node/ports/index.ts';
import type { Needs } from '../../actors/resources.ts';
import type { DeployEvent } from '../../machine/deploy-events.ts';
import type { AppRow } from '../../ports.ts';
import { restoreNote, windowWaitsNote } from '../ports/app-notes.ts';
import { isHurried, replacesTried, type Trigger, type WindowGate, windowGate } from '../rules/index.ts';
import { readApp } from './app-values.ts';
import { type WindowState, windowLookMs } from './app-windows.ts';
import { isLastGood } from './last-good.ts';
import { paramDeferred } from './operator-events.ts';
import type { BegunChange } from './redefine-app.ts';
import { areFirstValues } from './urgent-values.ts';

type WindowNeeds = Needs<'windows' | 'pace', 'store' | 'clock' | 'signer' | 'secrets'>;

export interface ChangeWindow {
  readonly param: string;
  readonly state: WindowState;
  readonly gate: WindowGate | null;
  /** An operator has asked for the change outside the window. */
  readonly isSkipped?: boolean;
}

/**
 * Null for an app without a window. `begun` and `trigger` must include all pending changes from the grove.
 */
export function windowOf(
  parts: WindowNeeds,
  row: AppRow,
  begun: BegunChange,
  trigger: Trigger,
): ChangeWindow | null {
  const { apps } = parts.ports.store;
  const app = row.definition.name;
  const window = parts.windows.of(begun.held.definition);
  if (window === null) return null;
  parts.windows.watch();
  const { param, state } = window;
  // Gate a held app even in an open window, because the hold may end after the window closes.
  if (state.is === 'open' && row.hold === null) return { param, state, gate: null };
  const [last] = apps.operations(app, 1);
  const isPrepared = last?.reason === 'prepare' && last.state === 'succeeded';
  if (isHurried(row, trigger)) return { param, state, gate: null, isSkipped: trigger.isRestart !== true };
  if (row.hold === null && mayHaveRun(parts, row, trigger)) return { param, state, gate: null };
  const healing = parts.ports.store.note(healingNote);
  const restore = parts.ports.store.note(restoreNote);
  const windowWaits = parts.ports.store.note(windowWaitsNote);
  // The first values from the grove skip the window, even if the app ran with its defaults before the join. A
  // revived app also lacks a history, but its values are not the first, so it waits, also after the notice of
  // its healing is dismissed.
  if (
    healing == null &&
    restore?.hasRecord !== true &&
    !windowWaits.some((wait) => wait.app === app) &&
    !trigger.bringsDefinition &&
    apps.listing.rows([app], 1)[0]?.runsSeq === null &&
    areFirstValues(parts, begun)
  )
    return { param, state, gate: null };
  const gate = windowGate(row, trigger, {
    isLastGood: isLastGood(parts, row, readApp(parts, row)),
    isHalfDone: last?.state === 'interrupted' || isPrepared,
  });
  return { param, state, gate, isSkipped: isPrepared && parts.pace.of(app).skipsWindow === true };
}

// g[impl window.restored]
/**
 * A restore without a recovery file has put the service back to its backup, so what the service may have run
 * since must not wait for a window again.
 */
function mayHaveRun({ ports: { store }, windows }: WindowNeeds, row: AppRow, trigger: Trigger): boolean {
  const app = row.definition.name;
  const assignment = trigger.bringsDefinition ? store.apps.assignments.of(app) : null;
  // If the newer values failed or belonged to a trial, the last good state still has the backup's values.
  const isStillBehind =
    (row.lastError !== null && row.generation > row.appliedGeneration) || replacesTried(row, trigger);
  const { seq: restoredSeq = 0, copiedApps } = store.note(restoreNote) ?? {};
  // A copy whose files match has only moved.
  if (copiedApps !== undefined && row.restored === undefined) return false;
  return store.apps
    .pendingOf(app)
    .filter(({ appParam }) => trigger.plan.values.some(({ name }) => name === appParam))
    .map(({ pendingSeq, appliedSeq, misfit }) =>
      (isStillBehind || misfit !== null) && appliedSeq !== null && appliedSeq > restoredSeq
        ? appliedSeq
        : pendingSeq,
    )
    .concat(assignment?.is === 'accepted' ? assignment.seq : [])
    .some((seq) => windows.absence.mayHaveRun(seq, () => windows.firstOpeningMs(app)));
}

/**
 * The change without the values that wait for the window. A mapping that an operator adds on site still gets
 * its first value.
 */
export function behindGate(begun: BegunChange): BegunChange {
  const taken = (begun.redefinition?.mapped ?? []).map(({ appParam }) => appParam);
  return { ...begun, waiting: begun.waiting.filter(({ appParam }) => taken.includes(appParam)) };
}

// g[impl window.spread]
/** The spread ends a minute before the window does, because a timer may be late. */
export function spreadMsMax({ ports }: WindowNeeds, window: ChangeWindow | null): number | undefined {
  return window?.state.is === 'open'
    ? Math.max(0, window.state.untilMs - ports.clock.now() - windowLookMs)
    : undefined;
}

/**
 * Begins, continues or ends the app's wait. Returns the events of its beginning. `leavesNews`: a later
 * decision judges the grove's news.
 */
export function noteWindow(
  { ports, pace, windows }: WindowNeeds,
  app: string,
  window: ChangeWindow | null,
  leavesNews: boolean,
): readonly DeployEvent[] {
  const { store, clock } = ports;
  const notes = pace.of(app);
  const wasWaiting = notes.windowMs !== undefined;
  notes.windowMs = undefined;
  notes.skipsWindow = window?.isSkipped === true;
  if (!window?.gate) {
    if (!leavesNews) windows.noteWait(app, null);
    return [];
  }
  const { param, state } = window;
  windows.noteWait(app, param);
  const leftMs = state.is === 'closed' ? state.untilMs - clock.now() : windowLookMs;
  notes.windowMs = Math.max(0, Math.min(windowLookMs, Math.ceil(leftMs)));
  const reason = `waiting: for the window ${param}`;
  const pending = wasWaiting ? [] : store.apps.pendingOf(app);
  return pending.map(({ appParam }) => paramDeferred(app, appParam, reason));
}
