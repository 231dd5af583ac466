/** Runs an operation of an app through the port for changes: a change, an undo, `prepare` or `install`. */

import type { EventObject } from 'xstate';
import { callbackActor, type Inbox } from '../../../../actors/inbox.ts';
import { storeFailureOf, whenStoreFails } from '../../../../actors/store-failure.ts';
import { assert } from '../../../node/protocol/index.ts';
import type { Needs } from '../../actors/resources.ts';
import type {
  AnnouncedStep,
  AppRow,
  ChangeHandler,
  ChangeOutcome,
  OperationRow,
  RunningTask,
  UndoRequest,
} from '../../ports.ts';
import type {
  LeftoversGone,
  LeftoversInput,
  OperationCancel,
  OperationKept,
  OperationReview,
  PrepareDone,
  RunDone,
  RunInput,
} from '../machine/worker-context.ts';
import {
  type AppFailure,
  type AppRunKind,
  beforeChange,
  cancelledDetail,
  definitionText,
  type HookNews,
  hasSameSignedContent,
  isAbout,
  isGoodPrepare,
  isRollingBack,
  type LinkTarget,
  mendsBesidePrepare,
  migratesInUndo,
  migrationOf,
  nothingRun,
  prepareTakesMs,
  putsOff,
  remembersConfirmed,
  targetDefinition,
} from '../rules/index.ts';
import type { OperationOutcome } from './app-resources.ts';
import {
  goodStampOf,
  knownSecrets,
  lostSecret,
  newsOfOperation,
  readApp,
  stampOf,
  storedApp,
} from './app-values.ts';
import { assignmentOf } from './assigned-change.ts';
import { filesOfOthers } from './file-owners.ts';
import { isLastGood, undoTargetOf } from './last-good.ts';
import { hasNewerData, noteMigrated } from './migrated-releases.ts';
import { proposeStep } from './phase-writer.ts';
import { type LogReading, stepsWithServiceLog } from './service-logs.ts';
import { Slots } from './slots.ts';

type RunNeeds = Needs<
  'asks' | 'outcomes' | 'pace' | 'probes' | 'log' | 'windows' | 'fetches' | 'serviceLogs',
  'store' | 'clock' | 'changes' | 'actions' | 'secrets'
>;

/** Operations that run at once on this node; more wait for their turn. */
const operationsAtOnceMax = 32;

/**
 * A shutdown may terminate a command before it stops the node. So the result of a terminated command waits
 * this long for the node's stop.
 */
const ownStopWithinMs = 5_000;
/** A quicker placing is not worth two reports. */
const placingShownAfterMs = 10_000;
/** A disk that hangs must not keep `--wait` waiting for ever. */
const placingShownMsMax = 3_600_000;
/** The exit code of a shell whose child SIGTERM has ended. */
const terminatedExitCode = 143;

export function runKindOf({ kind, reason }: OperationRow): AppRunKind {
  if (reason === 'undo' || reason === 'prepare') return reason;
  return kind === 'install' ? kind : 'change';
}

export function taskId(operation: number): string {
  return `op-${operation}`;
}

/**
 * Before a change with `check` or `confirm`: waits for the app's turn, probes the link, and tells the app
 * that the change begins.
 */
export function prepareOperationActor({ ports, outcomes, pace, probes }: RunNeeds) {
  return callbackActor<OperationCancel, RunInput>(
    ({ input: { app, operation }, sendBack, receive, self, inbox }) => {
      const row = storedApp(ports, app);
      const { definition, phase } = row;
      const isRepair = isLastGood({ ports }, row, readApp({ ports }, row));
      let isOver = false;
      let cancelProbe = () => {};
      const end = (outcome: OperationOutcome | null) => {
        if (isOver) return;
        isOver = true;
        if (outcome !== null) outcomes.set(operation.id, outcome);
        const done: PrepareDone =
          outcome === null ? { type: 'operation.prepared' } : { type: 'operation.ended', succeeded: false };
        sendBack(done);
      };
      const begin = (link: LinkTarget | null) =>
        proposeStep(self, { row, next: beforeChange(row, link, isRepair) }, (answer) =>
          end(answer.ok ? null : notRun({ step: 'render', message: answer.reason, exitCode: null })),
        );
      const granted = inbox.callback('turn.granted', () => {
        const inherited = 'change' in phase && phase.is !== 'undone' ? phase.change.link : null;
        if (isOver) return;
        if (definition.confirm === undefined || operation.kind === 'install' || operation.isUndo) end(null);
        else if (!definition.confirm.link) begin(null);
        // Reuse the earlier target: a change that a crash interrupted may be applied, so a new probe would
        // give no baseline.
        else if (phase.is === 'changing' && inherited !== null && isAbout(phase.change, row))
          begin(inherited);
        else {
          // g[impl change.link-before]
          cancelProbe = probes.findTarget(self, inherited, (found) => {
            if (found.ok) begin(found.value);
            // A repair needs no working link: the edited file may be the reason why the node is cut off.
            else if (isRepair) begin(null);
            else end(notRun({ ...found.reason, message: `the change waits: ${found.reason.message}` }));
          });
        }
      });
      pace.takeTurn(definition, granted);
      receive(() => end(cancelled(operation)));
      return () => {
        isOver = true;
        cancelProbe();
      };
    },
  );
}

// g[impl actuation.bounded]
export function runOperationActor(needs: RunNeeds) {
  const slots = new Slots(operationsAtOnceMax);
  // g[impl apps.prepare]
  // Package managers refuse to run twice at once.
  const prepareSlot = new Slots(1);
  return callbackActor<OperationCancel | OperationReview, RunInput>(
    ({ input, sendBack, receive, self, inbox }) => {
      let task: RunningTask | null = null;
      let isSuperseded = false;
      let release = () => {};
      let cancelProbe = () => {};
      let reading: LogReading | undefined;
      const readLog = (row: AppRow, failure: AppFailure | null) => {
        if (failure !== null && stepsWithServiceLog.includes(failure.step))
          reading ??= needs.serviceLogs.read(row, inbox);
      };
      // The leader keeps the first reason that it hears in a trial, so the end waits for the log. The steps
      // do not.
      const end = (outcome: OperationOutcome) =>
        reading ? reading.after(() => tell(outcome)) : tell(outcome);
      const tell = (outcome: OperationOutcome) => {
        needs.outcomes.set(input.operation.id, isSuperseded ? superseded(outcome) : outcome);
        sendBack({ type: 'operation.ended', succeeded: outcome.failure === null } satisfies RunDone);
      };
      const ran = (outcome: OperationOutcome, row: AppRow) => {
        const { phase } = row;
        release();
        if (!input.operation.isUndo && !input.operation.isPrepare)
          needs.serviceLogs.changeEnded(input.app, input.operation.id, outcome.restartNote);
        if (row.definition.confirm === undefined) readLog(row, outcome.failure);
        if (outcome.failure !== null || phase.is !== 'undoing' || !input.operation.isUndo)
          return end(outcome);
        const [{ link }, { direction }] = [phase.change, phase.cause];
        if (direction === undefined || link === null) return end(outcome);
        // g[impl change.unknown]
        cancelProbe = needs.probes.probeAny(self, link, direction, (passes) =>
          end({ ...outcome, isLinkDown: !passes }),
        );
      };
      const begin = () => {
        release = (input.operation.isPrepare ? prepareSlot : slots).take(
          inbox.callback('slot.granted', () => {
            const row = input.operation.isUndo ? storedApp(needs.ports, input.app) : null;
            if (row?.phase.is === 'undoing' && row.phase.failures === 0 && row.phase.steps === undefined)
              readLog(row, row.phase.cause);
            needs.serviceLogs.operationBegins(input.app);
            task = beginOperation(needs, input, inbox, ran);
          }),
        );
      };
      // g[impl healing.before-files]
      const recording = needs.ports.store.care.saveRecoveryFile();
      if (recording === null) begin();
      else void recording.then(inbox.callback('store.recorded', begin));
      // g[impl apps.cancel]
      receive((event) => {
        if (event.type === 'operation.review' && !supersedes(needs, input.app, event)) {
          if (event.requestId !== null) sendBack({ type: 'operation.kept' } satisfies OperationKept);
          return;
        }
        isSuperseded = event.type === 'operation.review';
        if (task === null) end(cancelled(input.operation));
        else task.stop();
      });
      return () => {
        task?.cancel();
        reading?.cancel();
        cancelProbe();
        release();
      };
    },
  );
}

// g[impl apps.prepare-superseded]
/**
 * Whether a newer definition or a retry has come. A `prepare` may hang for an hour, and those of all other
 * apps wait for it.
 */
function supersedes(
  { ports, asks, fetches }: RunNeeds,
  app: string,
  { requestId }: OperationReview,
): boolean {
  const look = () => {
    const row = storedApp(ports, app);
    const ask = requestId === null ? undefined : asks.get(requestId)?.ask;
    if (ask?.what === 'apply') return definitionText(ask.definition) !== definitionText(row.definition);
    if (ask !== undefined) return ask.what === 'retry';
    if (row.isRetryDue === true) return true;
    const assignment = assignmentOf(ports.store.apps, row);
    if (fetches.holdsDefinition(row, assignment)) return false;
    // The grove often takes a bad definition back while the undo is installing the good program, which must
    // go on.
    if (assignment?.is === 'accepted')
      return !hasSameSignedContent(assignment.definition, targetDefinition(row));
    return assignment?.is === 'withdrawn' && !isRollingBack(row.phase);
  };
  return whenStoreFails(look, () => false);
}

function superseded(outcome: OperationOutcome): OperationOutcome {
  const failure = outcome.failure && {
    ...outcome.failure,
    message: 'ended for a newer definition or a retry',
  };
  return { ...outcome, failure, isCancelled: false, isSuperseded: true };
}

/** Cleans up the running commands and half-written files that a previous process of this node left. */
export function stopLeftoversActor({ ports, log }: Needs<'log', 'store' | 'changes'>) {
  return callbackActor<EventObject, LeftoversInput>(({ input: { app, leftovers }, sendBack, inbox }) => {
    const { definition } = storedApp(ports, app);
    let left = leftovers.length;
    const done = ({ failure, remarks }: ChangeOutcome) => {
      for (const detail of failure === null ? remarks : [failure.message, ...remarks])
        log.warn('cleared up after an interrupted operation', { app, detail });
      left -= 1;
      if (left === 0) sendBack({ type: 'leftovers.gone' } satisfies LeftoversGone);
    };
    const tasks = leftovers.map((id) =>
      ports.changes.recover({ id, definition }, { done: inbox.callback('leftover.ended', done) }),
    );
    return () => {
      for (const task of tasks) task.cancel();
    };
  });
}

function notRun(failure: AppFailure, isCancelled = false): OperationOutcome {
  return { ...nothingRun, failure, isCancelled, durationMs: 0 };
}

function cancelled({ kind, isPrepare }: RunInput['operation']): OperationOutcome {
  return notRun({ step: isPrepare ? 'prepare' : kind, message: cancelledDetail, exitCode: null }, true);
}

function beginOperation(
  needs: RunNeeds,
  { app, operation }: RunInput,
  inbox: Inbox,
  ended: (outcome: OperationOutcome, row: AppRow) => void,
): RunningTask | null {
  const { store, clock, actions } = needs.ports;
  const startedMs = clock.monotonicMs();
  const row = storedApp(needs.ports, app);
  const window = windowNews(needs, row);
  // Without this note, a unit that restarts the node itself would be restarted for ever.
  const noteRestart = () => storeFailureOf(() => store.apps.noteRestart(operation.id));
  const noteExit = () =>
    storeFailureOf(() => store.apps.noteExit(operation.id, endsWithCommand(needs, row, operation)));
  let hasExitedWell = false;
  let step: AnnouncedStep | null = null;
  let stepBegunMs = startedMs;
  let isCancelled = false;
  // Noted before the next step, which may end the node.
  const passStep = () => {
    const detail =
      step === 'migrate' ? storeFailureOf(() => noteMigrated(store, targetDefinition(row))) : null;
    if (detail !== null) needs.log.warn('a migration could not be noted', { app, detail });
  };
  const isRestartingNode = () =>
    step === 'command' && actions.restartsNode(commandOf(needs, row, operation)?.command ?? []);
  const stepTimeoutMs = () => {
    if (operation.isPrepare) return prepareTakesMs(targetDefinition(row));
    if (step === 'migrate') return targetDefinition(row).migrate?.timeout_ms;
    return step === 'command' ? commandOf(needs, row, operation)?.timeout_ms : undefined;
  };
  const isEndedEarly = () => clock.monotonicMs() - stepBegunMs < (stepTimeoutMs() ?? 0);
  const finish: ChangeHandler['done'] = ({ failure, ...outcome }) => {
    step = null;
    hasExitedWell = false;
    const message = isCancelled ? cancelledDetail : (failure?.message ?? '');
    // A check that passed says nothing about the step that failed after it.
    const exitCode = outcome.exitCode === 0 ? null : outcome.exitCode;
    const cause = failure && { step: failure.step, message, exitCode };
    const hasClosed = window.window === 'closed' || clock.now() / 1_000 >= (window.windowEnd ?? Infinity);
    const isPutOff = hasClosed && !isCancelled && putsOff(row, cause);
    ended(
      {
        ...outcome,
        failure: cause && { ...cause, ...(isPutOff && { isPutOff }) },
        isCancelled: isCancelled && failure !== null,
        durationMs: Math.round(clock.monotonicMs() - startedMs),
      },
      row,
    );
  };
  const endPlacing = operation.isPrepare ? undefined : watchPlacing(needs, row, inbox);
  const task = askPort(needs, row, operation.id, window, {
    begins: (next) => {
      endPlacing?.();
      inbox.readNow(passStep);
      step = next;
      if (next !== 'restart') hasExitedWell = false;
      stepBegunMs = clock.monotonicMs();
      return next === 'restart' ? inbox.readNow(noteRestart) : null;
    },
    commandSucceeded: inbox.callback('command.succeeded', () => {
      hasExitedWell = true;
    }),
    done: inbox.callback('task.ended', (outcome) => {
      endPlacing?.();
      if (outcome.failure === null || ['signal', 'restart'].includes(outcome.failure.step)) passStep();
      // The shutdown is the likely cause, so the run counts as interrupted.
      if (outcome.failure !== null && needs.pace.isNodeStopping && !isCancelled) return;
      if (outcome.failure?.step === 'restart') step = null;
      // g[impl actuation.held]
      // A shutdown ends the node and its commands at once, and the node may see the command end first.
      const isTerminated = outcome.signal === 'SIGTERM' || outcome.exitCode === terminatedExitCode;
      // The shutdown may also have ended the flush, the helper or the process to signal, and systemd then
      // refuses a restart.
      const mayBeShutdown = hasExitedWell
        ? outcome.failure !== null
        : isTerminated && (isRestartingNode() || isEndedEarly());
      if (mayBeShutdown && !isCancelled)
        inbox.timer(clock, 'own-stop.due').set(ownStopWithinMs, () => finish(outcome));
      else finish(outcome);
    }),
  });
  if (typeof task === 'string') {
    ended(notRun({ step: 'render', message: task, exitCode: null }), row);
    return null;
  }
  return {
    stop: () => {
      isCancelled = true;
      task.stop();
    },
    // g[impl actuation.own-restart] g[impl actuation.exited]
    // The node stops during a command that asked for its restart, or after one that has succeeded, so the
    // command counts as done.
    cancel: () => {
      endPlacing?.();
      const detail =
        hasExitedWell && step !== 'restart' ? noteExit() : isRestartingNode() ? noteRestart() : null;
      if (detail !== null) needs.log.warn('a restart by an app could not be noted', { detail });
      task.cancel();
    },
  };
}

// g[impl fetch.wait]
/**
 * Reports a slow placing of a release's files as progress, so that `--wait` and a trial go on waiting.
 * Returns how to end that report.
 */
function watchPlacing({ ports, fetches }: RunNeeds, row: AppRow, inbox: Inbox): (() => void) | undefined {
  const { name, sources } = row.definition;
  const isRelease = row.pendingRun === 'definition' || !row.hasGoodValues;
  if (sources === undefined || !isRelease) return undefined;
  const timer = inbox.timer(ports.clock, 'placing.due');
  const end = () => {
    timer.clear();
    fetches.noteSlowPlacing(name, false);
  };
  timer.set(placingShownAfterMs, () => {
    fetches.noteSlowPlacing(name, true);
    timer.set(placingShownMsMax, end);
  });
  return end;
}

type WindowNews = Pick<HookNews, 'window' | 'windowEnd'>;

// g[impl window.told]
function windowNews({ windows, pace }: RunNeeds, { definition }: AppRow): WindowNews {
  const state = windows.of(definition)?.state;
  if (state === undefined) return {};
  if (state.is === 'open') return { window: 'open', windowEnd: Math.floor(state.untilMs / 1_000) };
  return { window: pace.of(definition.name).skipsWindow ? 'skipped' : 'closed' };
}

/** Whether the command is the last step of the operation. */
function endsWithCommand(
  needs: RunNeeds,
  row: AppRow,
  { kind, isUndo, isPrepare }: RunInput['operation'],
): boolean {
  if (kind === 'install') return row.definition.migrate === undefined;
  if (isPrepare || (isUndo && !row.hasGoodValues && row.definition.on_first_undo)) return true;
  const { signal, restart, user, confirm } = ((isUndo && undoTargetOf(needs, row)) || row).definition;
  // Without a probation, the helper notes the last good definition only at the end of a change.
  return signal === null && restart === null && (user === undefined || confirm !== undefined);
}

function commandOf(needs: RunNeeds, row: AppRow, { kind, isUndo, isPrepare }: RunInput['operation']) {
  const { definition } = row;
  if (isPrepare) return targetDefinition(row).prepare;
  if (!isUndo) return definition[kind];
  const good = undoTargetOf(needs, row);
  const first = row.hasGoodValues ? undefined : definition.on_first_undo;
  return good === null ? (first ?? definition.on_change) : good.definition.on_change;
}

/** Returns the reason when nothing can be run, as when a secret of the app cannot be read. */
function askPort(
  { ports, pace }: RunNeeds,
  row: AppRow,
  id: number,
  window: WindowNews,
  handler: ChangeHandler,
): RunningTask | string {
  const { definition } = row;
  const [newest, before] = ports.store.apps.operations(definition.name, 2);
  assert(newest?.id === id, 'an operation runs after it was stored');
  const held = readApp({ ports }, row);
  const task = {
    id: taskId(id),
    definition,
    knownSecrets: knownSecrets({ ports }, held),
    ...filesOfOthers(ports.store.apps, definition),
  };
  if (newest.reason === 'prepare') {
    const target = targetDefinition(row);
    return ports.changes.prepare(
      {
        ...task,
        definition: target,
        isEarlierDefinition: target !== definition,
        ...(isGoodPrepare(row) && { isGoodPrepare: true }),
      },
      handler,
    );
  }
  // g[impl apps.prepare]
  // `prepare` may have installed another program, so every step runs although no file differs.
  const isAfterPrepare = before?.reason === 'prepare' && !mendsBesidePrepare(row);
  const lost = lostSecret(held);
  if (lost !== null) return lost;
  // g[impl actuation.exited]
  const isCommandDone =
    before?.state === 'interrupted' &&
    before.exitCode === 0 &&
    runKindOf(before) === runKindOf(newest) &&
    newest.reason !== 'run' &&
    pace.of(definition.name).interruptedStamp === stampOf(row);
  const skipsSteps = row.lastGood?.isInForce;
  const news = {
    ...newsOfOperation(held, newest),
    ...task,
    ...window,
    skipsSteps,
    ...(isCommandDone && { isCommandDone }),
  };
  if (newest.reason === 'undo')
    return ports.changes.undo(undoRequest(ports, row, news, isAfterPrepare), handler);
  // g[impl signed.every-step]
  const isNewlySigned = definition.signed !== undefined && row.pendingRun === 'definition';
  const isAfterFailure =
    newest.attempt > 1 || isAfterPrepare || (before !== undefined && before.state !== 'succeeded');
  const isReturn =
    row.phase.is === 'repairing' && (row.pendingRun === 'definition' || news.changes.length > 0);
  return ports.changes.change(
    {
      ...news,
      operation: newest.kind,
      stamp: stampOf(row),
      isAfterFailure,
      ...(isNewlySigned && { isNewlySigned }),
      ...(isReturn && { isReturn }),
      ...(hasNewerData(ports.store, row) && { hasNewerData: true }),
      ...(remembersConfirmed(definition) && migrationOf(row, isLastGood({ ports }, row, held))),
    },
    handler,
  );
}

function undoRequest(
  ports: RunNeeds['ports'],
  row: AppRow,
  news: Omit<UndoRequest, 'stamp'>,
  isAfterPrepare: boolean,
): UndoRequest {
  const { phase } = row;
  // g[impl change.last-good]
  const good = undoTargetOf({ ports }, row) ?? {
    values: null,
    stamp: goodStampOf(row),
    hasWorked: row.hasGoodValues,
    // g[impl restore.failed]
    omitsCommand: row.restored?.isOutdated,
  };
  const changes = news.changes.map(({ name, old_value, new_value }) => ({
    name,
    old_value: new_value,
    new_value: good.values === null ? old_value : (good.values[name] ?? null),
  }));
  const reason = phase.is === 'mending' && phase.failures === 0 && !isAfterPrepare ? 'drift' : 'undo';
  return { ...news, ...good, reason, changes, ...(migratesInUndo(row) && { migrates: true }) };
}
