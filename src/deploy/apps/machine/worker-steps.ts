/**
 * The steps of an app's worker: pure functions that turn context and event into a new context and messages.
 */

import { type ChartStep, changing, sending } from '../../../../machines/step.ts';
import type { Refusal } from '../../../node/protocol/types.ts';
import type { DeployEvent } from '../../machine/deploy-events.ts';
import { retryDelay } from './app-delays.ts';
import type { AppRequest, AppSettled, AppToApps, AppWork, TimedPhase } from './app-events.ts';
import type {
  AppContext,
  ChangeDone,
  RecordDone,
  RemoveDone,
  StartRecorded,
  VerdictDone,
} from './worker-context.ts';

type AppStep = ChartStep<AppContext, AppToApps>;
type Of<Union, Type> = Extract<Union, { type: Type }>;

/** After a failure, an undo or an interrupted installation waits for its back-off first. */
export function hasWork({ work, request, waitMs, installAgain, timedPhase, failed }: AppContext): boolean {
  return work || request !== null || waitMs !== null || ((installAgain || isUndoDue(timedPhase)) && !failed);
}

// g[impl actuation.retry] g[impl change.rest] g[impl change.spread] g[impl apps.hold]
/** The time until the next decision; null when only an event causes one. */
export function pauseMs({ waitMs, timedPhase, failed, attempts }: AppContext): number | null {
  if (waitMs !== null || isProbing(timedPhase)) return waitMs;
  if (failed) return retryDelay(attempts);
  return timedPhase?.holdMs ?? null;
}

export function isProbing(timedPhase: TimedPhase | null): boolean {
  return timedPhase?.probationMs !== undefined;
}

/** The app's phase, or null while probes or a hold block the worker. */
export function activePhase(timedPhase: TimedPhase | null): TimedPhase['phase'] | null {
  return isProbing(timedPhase) || timedPhase?.holdMs !== undefined ? null : (timedPhase?.phase ?? 'settled');
}

/** Whether the worker must restore the last good state. */
export function isUndoDue(timedPhase: TimedPhase | null): boolean {
  const phase = activePhase(timedPhase);
  return phase === 'undoing' || phase === 'mending';
}

export function noteStart({ work }: AppContext, { type: _type, events, ...due }: StartRecorded): AppStep {
  return { changes: { ...due, work: work || due.work, unfinished: null }, effects: happened(events) };
}

// g[impl apps.busy]
export function refuseBusy({ app }: AppContext, request: AppRequest | null): AppStep {
  const reason: Refusal = {
    code: 'operation_in_progress',
    message: `an operation is in progress on ${app}: try again when it has ended`,
    details: { app },
  };
  return sending(...settled(request, { ok: false, reason }));
}

export function refuseWaitingRequest(context: AppContext): AppStep {
  return { ...refuseBusy(context, context.request), changes: { request: null } };
}

export function noteWork({ heard }: AppContext, { params }: AppWork): AppStep {
  return changing({ work: true, heard: withChanges(heard, params) });
}

// g[impl apps.cancel]
/** The operation receives a stop signal, and its result is then stored as cancelled. */
export function acceptCancel(_context: AppContext, request: AppRequest): AppStep {
  return sending(...settled(request, { ok: true, value: {} }));
}

// g[impl actuation.deferral]
/**
 * The app is busy, so changed grove params wait. Only the newest value of each param will be used. Each
 * change is reported once; a lower number is a change too, because another grove starts its numbers anew.
 */
export function deferWork({ app, heard }: AppContext, { params }: AppWork): AppStep {
  const fresh = params.filter(({ appParam, seq }) => heard[appParam] !== seq);
  const events = fresh.map(({ appParam }): DeployEvent => {
    return { type: 'grove.param-deferred', app, app_param: appParam, reason: 'operation_in_progress' };
  });
  return { changes: { work: true, heard: withChanges(heard, fresh) }, effects: happened(events) };
}

export function noteChanged({ request }: AppContext, done: Of<ChangeDone, 'change.made'>): AppStep {
  const { operation, attempts, value, events, timedPhase = null } = done;
  return {
    changes: {
      request: null,
      operation,
      attempts,
      installAgain: done.leavesInstall === true,
      failed: false,
      timedPhase,
      waitMs: null,
      ...(done.leavesWork && { work: true }),
    },
    effects: [...happened(events), ...settled(request, { ok: true, value })],
  };
}

export function notePostponed(_context: AppContext, done: Of<ChangeDone, 'change.postponed'>): AppStep {
  const { waitMs, events, timedPhase = null } = done;
  return { changes: { waitMs, timedPhase, failed: false }, effects: happened(events) };
}

/**
 * A refused request leaves the waiting work as it was. Without a request, the refusal concerns an
 * installation that cannot run.
 */
export function noteRefused(
  { request, timedPhase: before }: AppContext,
  done: Of<ChangeDone, 'change.refused'>,
): AppStep {
  const { timedPhase = before } = done;
  if (request === null) return changing({ installAgain: false, timedPhase, waitMs: null });
  return {
    changes: { request: null, timedPhase },
    effects: settled(request, { ok: false, reason: done.refusal }),
  };
}

// g[impl actuation.full-disk]
/** A full disk cannot store the retry count, so count in memory to keep the back-off growing. */
export function noteChangeFailed(
  { request, attempts: before, timedPhase: known }: AppContext,
  done: Of<ChangeDone, 'change.failed'>,
): AppStep {
  const { refusal, events, timedPhase = known } = done;
  const attempts = Math.max(done.attempts, before + 1);
  return {
    changes: { request: null, attempts, failed: true, timedPhase, waitMs: null },
    effects: [...happened(events), ...settled(request, { ok: false, reason: refusal })],
  };
}

export function noteRecorded(
  { operation, attempts }: AppContext,
  { succeeded, held = false, timedPhase = null, events }: Of<RecordDone, 'operation.recorded'>,
): AppStep {
  const over = { operation: null, timedPhase, failed: false };
  const effects = happened(events);
  // g[impl change.undo-retried]
  // An undo and `prepare` take no new values, so look for pending ones next, or after the back-off.
  if (operation?.isUndo === true || operation?.isPrepare === true) {
    const isUndoNext = isUndoDue(timedPhase) && timedPhase?.isRetried !== true;
    const goesOn = (succeeded && !awaitsPrepare(timedPhase)) || held || isUndoNext;
    return { changes: { ...over, ...(goesOn ? { work: true } : { failed: true }) }, effects };
  }
  if (succeeded)
    return { changes: { ...over, attempts: isOver(timedPhase) ? 0 : attempts, installed: true }, effects };
  // No back-off for a failed installation, which only an operator repeats, or before an undo, which starts at
  // once.
  return {
    changes: { ...over, failed: operation?.kind !== 'install' && !held && isOver(timedPhase) },
    effects,
  };
}

export function noteVerdict(
  { attempts, work, failed, timedPhase: before }: AppContext,
  { isGood, timedPhase, events }: Of<VerdictDone, 'verdict.recorded'>,
): AppStep {
  const isOfUndo = isProbing(before) && before?.phase !== 'probation';
  return {
    changes: {
      verdict: null,
      timedPhase,
      attempts: isGood && !isOfUndo ? 0 : attempts,
      // Values that arrived with a promotion or during an undo have waited for this verdict.
      work: work || before?.phase === 'promoted' || (isOfUndo && isGood && !awaitsPrepare(timedPhase)),
      // A bad verdict that begins no undo is about the last good state, which is retried.
      failed:
        failed ||
        awaitsPrepare(timedPhase) ||
        (!isGood && (isOver(timedPhase) || timedPhase?.isRetried === true)),
    },
    effects: happened(events),
  };
}

export function noteRemoved(
  { app, request }: AppContext,
  { events }: Of<RemoveDone, 'app.removed'>,
): AppStep {
  const answer = settled(request, { ok: true, value: {} });
  // The operator who removed the app is answered first. Other waiting requests are refused, because the app
  // is removed.
  return sending(...happened(events), ...answer, { type: 'app.gone', app });
}

export function noteRemoveFailed(
  { request }: AppContext,
  { refusal }: Of<RemoveDone, 'remove.failed'>,
): AppStep {
  return { changes: { request: null }, effects: settled(request, { ok: false, reason: refusal }) };
}

// g[impl change.beside-prepare]
/**
 * A failing `prepare` keeps its back-off after a repair. If `prepare` itself stops the service, an immediate
 * retry would cause a loop of repairs.
 */
function awaitsPrepare(timedPhase: TimedPhase | null): boolean {
  return activePhase(timedPhase) === 'settled' && timedPhase?.isRetried === true;
}

/** Neither a probation nor an undo follows the run. */
function isOver(timedPhase: TimedPhase | null): boolean {
  const phase = activePhase(timedPhase);
  if (phase === 'undone') return timedPhase?.isRetried === true;
  return phase !== null && phase !== 'promoted' && !isUndoDue(timedPhase);
}

function withChanges(heard: AppContext['heard'], params: AppWork['params']): AppContext['heard'] {
  return { ...heard, ...Object.fromEntries(params.map(({ appParam, seq }) => [appParam, seq])) };
}

/** No request gets no answer. */
function settled(request: AppRequest | null, verdict: AppSettled['verdict']): AppToApps[] {
  return request === null ? [] : [{ type: 'app.settled', requestId: request.requestId, verdict }];
}

/** An empty list of events sends no message. */
function happened(events: readonly DeployEvent[]): AppToApps[] {
  return events.length === 0 ? [] : [{ type: 'app.happened', events }];
}
