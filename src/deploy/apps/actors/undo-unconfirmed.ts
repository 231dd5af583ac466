/**
 * Undoes an unconfirmed change of a healed member from its recovery file, in the two cases where the apps
 * actor cannot do it.
 *
 * The version cannot arrive through a firewall that the change has closed, and the app's machine does not run
 * without the version. And a signed app that the grove withdraws before the app is back never gets a machine
 * again. In both cases the change gets its usual time, and is then undone. An app that does come back runs
 * and judges the change again.
 *
 * The undo uses the ordinary charts and rules, with the last good `prepare` and a probation. Only their
 * actors differ, because the app may have no row. They read the recovery file, and keep the app's facts in
 * memory.
 *
 * What must always hold: only a change in the note `unconfirmedApps` is undone here. It leaves the note when
 * it is undone, when the app's machine takes over, and when the node leaves its grove.
 */

import { type AnyActorRef, createActor } from 'xstate';
import { callbackActor, whenStoreFails } from '../../../../actors/index.ts';
import { stopWithOrphans } from '../../../../machines/index.ts';
import { rejoinRouteNote } from '../../../node/ports/index.ts';
import type { Needs } from '../../actors/resources.ts';
import type { ChangeHandler, ChangeOutcome, DeployStore, RunningTask } from '../../ports.ts';
import type { AppSeed, CheckerToHealth, ToChecker } from '../machine/app-events.ts';
import type {
  ChangeDone,
  RecordDone,
  RunDone,
  VerdictDone,
  VerdictInput,
} from '../machine/worker-context.ts';
import type { RecordedApp, UnconfirmedChange } from '../ports/recorded-app.ts';
import { lostAppsNote, unconfirmedAppsNote } from '../ports/recorded-app.ts';
import {
  type AppFacts,
  type AppRunKind,
  type AppValues,
  afterFailing,
  afterPassing,
  afterRestore,
  afterRun,
  effectiveValues,
  firstRun,
  isRollingBack,
  nextRollbackRun,
  type PhaseChange,
  prepareMark,
  settledPhase,
  undoing,
} from '../rules/index.ts';
import { forgetJournal } from './change-actor.ts';
import { ChangePace } from './change-pace.ts';
import { filesOfOthers } from './file-owners.ts';
import { lateFailure } from './health-check.ts';
import { storeApp } from './phase-writer.ts';
import { noteProbe } from './probation-notes.ts';
import { provideApp, type UndoActors } from './provide-apps.ts';

export type UndoNeeds = Needs<'log', 'store' | 'clock' | 'signer' | 'changes' | 'secrets'>;

/** Nobody can hold or fix a withdrawn app, so its undo is given up after so many failures. */
const withdrawnFailuresMax = 3;
const freshSeed = {
  installed: true,
  attempts: 0,
  work: true,
  installAgain: false,
  failed: false,
  leftovers: [],
};
const noRoutineChecks = { waitMs: null, lapseMs: null, isInDoubt: false };

/**
 * Starts an app's actor for each unconfirmed change, as a child of `parent`. Returns the function that stops
 * them.
 */
export function undoUnconfirmed(needs: UndoNeeds, parent: AnyActorRef): () => void {
  const undos = (needs.ports.store.note(unconfirmedAppsNote) ?? []).flatMap((app) => {
    if (!app.unconfirmed) return [];
    const seed: AppSeed = { ...freshSeed, app: app.name, phase: 'undoing' };
    const actors = actorsOnRecoveryFile(needs, app, app.unconfirmed, () => stopWithOrphans(undo));
    const undo: AnyActorRef = createActor(provideApp(actors), {
      id: `undo.${app.name}`,
      parent,
      input: seed,
    });
    return [undo];
  });
  for (const undo of undos) undo.start();
  return () => {
    for (const undo of undos) stopWithOrphans(undo);
  };
}

// g[impl healing.cut-off] g[impl healing.withdrawn]
function situationOf(store: DeployStore, name: string, { link }: UnconfirmedChange) {
  const rejoinRoute = store.note(rejoinRouteNote);
  const unconfirmedApps = store.note(unconfirmedAppsNote);
  if (!unconfirmedApps?.some((app) => app.name === name)) return 'over';
  if (rejoinRoute !== null) return link === null ? 'waits' : 'may-cut-off';
  const { apps, care } = store;
  // `filesOfOthers` knows only apps with a row, so the undo waits until the helper has verified each new
  // definition.
  const isVerifying = apps.assignments
    .all()
    .some(({ app, is }) => is === 'offered' && apps.app(app) === null);
  // A store in memory would forget the undo.
  const canUndo = !isVerifying && care.condition().unwritable === null;
  return canUndo && apps.assignments.of(name) === null ? 'withdrawn' : 'waits';
}

function actorsOnRecoveryFile(
  needs: UndoNeeds,
  app: RecordedApp,
  change: UnconfirmedChange,
  end: () => void,
): UndoActors {
  const { ports, log } = needs;
  const { store, clock, changes } = ports;
  const { withinMs, definition, isEarlierDefinition } = change;
  const { name, hasWorked } = app;
  const omitsCommand = app.restored?.isOutdated;
  const task = { id: 'unconfirmed', definition, isEarlierDefinition };
  const pace = new ChangePace(ports);
  let facts = factsOf(store, app, change);
  let decided: { readonly run: AppRunKind; readonly start: (handler: ChangeHandler) => RunningTask };
  let outcome: ChangeOutcome;
  /** The version gets the time of a probation to arrive, before the first try and after each failure. */
  let isWaitDue = true;
  let isWithdrawn = false;
  let withdrawnFailures = 0;
  /**
   * Set when the change leaves `unconfirmedApps`. That precedes the probation, or an undo that reboots would
   * repeat at every start.
   */
  let isPutBack = false;

  function situationNow(): ReturnType<typeof situationOf> {
    return isPutBack && store.note(rejoinRouteNote) ? 'may-cut-off' : situationOf(store, name, change);
  }

  /** Returns null when the undo needs no further step. */
  function decide(): ChangeDone | null {
    const situation = situationNow();
    const { phase } = facts;
    if (situation === 'over') return null;
    isWithdrawn = situation === 'withdrawn';
    if (!isRollingBack(phase) || withdrawnFailures >= withdrawnFailuresMax) {
      forget();
      return null;
    }
    if (isWaitDue || situation === 'waits') {
      isWaitDue = false;
      return { type: 'change.postponed', waitMs: withinMs, events: [] };
    }
    const made = { type: 'change.made', attempts: phase.failures + 1, value: {}, events: [] } as const;
    const run = nextRollbackRun(facts, phase);
    if (run === null) {
      if (!isWithdrawn) forget();
      isPutBack = true;
      return { ...made, operation: null, timedPhase: pace.timedPhaseOf(facts) };
    }
    decided = { run, start: beforeRun(run) };
    return {
      ...made,
      operation: { id: 0, kind: 'on_change', isUndo: run === 'undo', isPrepare: run === 'prepare' },
    };
  }

  /**
   * Resets the app's stored phase, and for a `prepare` its prepared mark, which the run invalidates. Returns
   * the function that starts the run.
   */
  function beforeRun(run: AppRunKind): (handler: ChangeHandler) => RunningTask {
    const row = store.apps.app(name);
    // End the probation: it would check the restored files, and confirm the undone change.
    if (row !== null)
      storeApp(store.apps, {
        row,
        next: { phase: afterRestore(row).phase, ...(run === 'prepare' && { prepared: null }) },
      });
    if (run === 'prepare') {
      const unprepared = (lost: RecordedApp) => (lost.name === name ? { ...lost, isPrepared: false } : lost);
      store.keepNotes(lostAppsNote.of(store.note(lostAppsNote)?.map(unprepared) ?? null));
      return (handler) => changes.prepare({ ...task, isGoodPrepare: true }, handler);
    }
    const why = isWithdrawn ? 'the grove has withdrawn its app' : 'it may keep this node from its grove';
    log.warn(`an unconfirmed change is undone, because ${why}`, { app: name });
    const news = {
      reason: 'undo',
      groveSeq: null,
      changes: [],
      stamp: null,
      hasWorked,
      omitsCommand,
    } as const;
    const request = { ...task, ...news, ...filesOfOthers(store.apps, definition) };
    return (handler) => changes.undo({ ...request, values: goodValues(needs, app, change) }, handler);
  }

  function record({ phase, prepared = facts.prepared, failure }: PhaseChange) {
    if (isRollingBack(phase) && isRollingBack(facts.phase) && phase.failures > facts.phase.failures) {
      isWaitDue = true;
      if (isWithdrawn) withdrawnFailures += 1;
      warn(failure?.message ?? '');
    }
    facts = { ...facts, phase, prepared };
    return { timedPhase: pace.timedPhaseOf(facts), events: [] };
  }

  function warn(detail: string): void {
    const message =
      withdrawnFailures < withdrawnFailuresMax
        ? 'an unconfirmed change could not be undone, and is tried again'
        : 'the change of a withdrawn app could not be undone, and stays';
    log.warn(message, { app: name, detail });
  }

  function forget(): void {
    const unconfirmedApps = store.note(unconfirmedAppsNote);
    const lostApps = store.note(lostAppsNote);
    const isOther = (other: RecordedApp) => other.name !== name;
    store.keepNotes(
      unconfirmedAppsNote.of(unconfirmedApps?.filter(isOther) ?? null),
      isWithdrawn ? lostAppsNote.of(lostApps?.filter(isOther) ?? null) : {},
    );
    if (isWithdrawn) forgetJournal(needs, definition);
  }

  return {
    changeApp: callbackActor(({ sendBack }) => {
      const done = whenStoreFails(decide, (detail): ChangeDone => {
        warn(detail);
        return { type: 'change.postponed', waitMs: withinMs, events: [] };
      });
      if (done === null) end();
      else sendBack(done);
    }),
    runOperation: callbackActor(({ sendBack, inbox }) => {
      const done = inbox.callback('task.ended', (ended: ChangeOutcome) => {
        outcome = ended;
        sendBack({ type: 'operation.ended', succeeded: ended.failure === null } satisfies RunDone);
      });
      return decided.start({ done }).cancel;
    }),
    recordOperation: callbackActor(({ sendBack }) => {
      const failure = failureOf(outcome);
      const next = afterRun(facts, { ...outcome, run: decided.run, attempt: 1, failure, isCancelled: false });
      sendBack({
        type: 'operation.recorded',
        succeeded: failure === null,
        ...record(next),
      } satisfies RecordDone);
    }),
    recordVerdict: callbackActor<{ type: string }, VerdictInput>(({ input, sendBack }) => {
      const isGood = input.verdict === 'good';
      const next = isGood
        ? afterPassing(facts)
        : afterFailing(facts, pace.of(name).probation?.failure ?? lateFailure(facts));
      sendBack({ type: 'verdict.recorded', isGood, ...record(next) } satisfies VerdictDone);
    }),
    checker: callbackActor<ToChecker>(({ receive, sendBack, inbox }) => {
      const tell: (event: CheckerToHealth) => void = sendBack;
      let probe: RunningTask | undefined;
      const done = inbox.callback('command.ended', (ended: ChangeOutcome) => {
        const { probation } = pace.of(name);
        if (probation === undefined) return;
        const nowMs = clock.monotonicMs();
        const pauseMs = noteProbe(probation, definition.confirm ?? null, failureOf(ended), nowMs);
        tell(pauseMs === null ? { type: 'probes.passed' } : { type: 'probe.ended', pauseMs });
      });
      receive(({ type }) => {
        if (type === 'check.plan') tell({ type: 'check.planned', plan: noRoutineChecks, isOutdated: false });
        else if (type === 'check.cancel') probe?.cancel();
        else if (type === 'probe.start') {
          if (whenStoreFails(situationNow, () => 'waits') === 'over') return end();
          const values = goodValues(needs, app, change) ?? effectiveValues(definition, {});
          probe = changes.confirm({ ...task, values, step: 'probe' }, { done });
        }
      });
      return () => probe?.cancel();
    }),
  };
}

/**
 * Builds `AppFacts` from the node's recovery file, with the last good definition as the current definition.
 */
function factsOf(
  { apps }: DeployStore,
  app: RecordedApp,
  { definition, isEarlierDefinition }: UnconfirmedChange,
): AppFacts {
  // The recovery file does not say whether a newer definition had another `prepare`.
  const isPrepared = !app.hasWorked || (app.isPrepared && !isEarlierDefinition);
  const facts: AppFacts = {
    definition,
    hasGoodValues: app.hasWorked,
    installed: app.installed,
    prepared: isPrepared ? prepareMark(definition) : (apps.app(app.name)?.prepared ?? null),
    ...firstRun,
    phase: settledPhase,
    revision: 1,
    triedParams: [],
    ...{ hold: null, pendingRun: null, failedStep: null, lastGood: null },
  };
  return {
    ...facts,
    phase: undoing(facts, { step: 'confirm', message: 'the change was not confirmed', exitCode: null }),
  };
}

function failureOf({ failure, exitCode }: ChangeOutcome) {
  return failure && { ...failure, exitCode };
}

/**
 * The app's last good values. Null if the recovery file lacks any of them; the undo then restores the files
 * from the journal.
 */
function goodValues(
  { ports }: UndoNeeds,
  app: RecordedApp,
  { definition }: UnconfirmedChange,
): AppValues | null {
  if (!app.hasWorked) return null;
  const values: { [name: string]: { value: string } } = {};
  for (const { name, isSecret, kept } of app.values) {
    if (typeof kept === 'string') return null;
    if (kept.good === null) continue;
    const opened = isSecret ? ports.secrets.open(kept.good, { app: app.name, param: name }) : null;
    if (opened?.ok === false) return null;
    values[name] = { value: opened?.value ?? kept.good };
  }
  return effectiveValues(definition, values);
}
