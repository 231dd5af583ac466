/**
 * Undoes an unconfirmed change of a healed member from its record, in the two cases where the app's machine cannot do it.
 *
 * The version cannot arrive through a firewall that the change has closed, and the app's machine does not run without the version. And a
 * signed app that the grove withdraws before the app is back never gets a machine again. In both cases the change gets its usual time, and
 * is then undone. An app that does come back runs and judges the change again.
 *
 * The app may have no row, so its facts are kept in memory. The rules of every undo say what runs next and what follows from it: the
 * steps, the last good `prepare`, the steps again, and the probation.
 *
 * What must always hold: only a change in the note `unconfirmedApps` is undone here. It leaves the note when it is undone, when the
 * app's machine takes over, and when the node leaves its grove.
 */

import { retryDelay } from '../../machines/index.ts';
import {
  type AppFacts,
  type AppRunKind,
  type AppValues,
  afterFailing,
  afterPassing,
  afterRestore,
  afterRun,
  effectiveValues,
  isGoingBack,
  nextRunBack,
  type PhaseChange,
  prepareMark,
  settledPhase,
  undoing,
} from '../../src/apps/rules/index.ts';
import type { ChangeOutcome, CompleteStore, RunningTask } from '../../src/ports/index.ts';
import type { RecordedApp, UnconfirmedChange } from '../../src/ports/store-care.ts';
import { beginProbation, noteProbe } from '../apps/change-pace.ts';
import { filesOfOthers } from '../apps/file-owners.ts';
import { storeApp } from '../apps/phase-writer.ts';
import type { Inbox } from '../inbox.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';

export type UndoNeeds = Needs<'log', 'store' | 'clock' | 'changes' | 'secrets'>;

/** Nobody can hold or mend a withdrawn app, so its undo is given up after so many failures. */
const withdrawnFailuresMax = 3;

/** Returns the function that stops it. */
export function undoUnconfirmed(needs: UndoNeeds, inbox: Inbox): () => void {
  const apps = needs.ports.store.notes().unconfirmedApps ?? [];
  const stops = apps.map((app) => app.unconfirmed && undoLater(needs, inbox, app, app.unconfirmed));
  return () => {
    for (const stop of stops) stop?.();
  };
}

// g[impl healing.cut-off] g[impl healing.withdrawn]
function standingOf(store: CompleteStore, name: string, { link }: UnconfirmedChange) {
  const { wayBack = null, unconfirmedApps } = store.notes();
  if (!unconfirmedApps?.some((app) => app.name === name)) return 'over';
  if (wayBack !== null) return link === null ? 'waits' : 'may-cut-off';
  const { apps, care } = store;
  // `filesOfOthers` knows only apps with a row, so the undo waits until the helper has verified each new definition.
  const isVerifying = apps.assignments
    .all()
    .some(({ app, is }) => is === 'offered' && apps.app(app) === null);
  // A store in memory would forget the undo.
  const canUndo = !isVerifying && care.condition().unwritable === null;
  return canUndo && apps.assignments.of(name) === null ? 'withdrawn' : 'waits';
}

function undoLater(needs: UndoNeeds, inbox: Inbox, app: RecordedApp, change: UnconfirmedChange): () => void {
  const { ports, log } = needs;
  const { store, clock, changes } = ports;
  const { withinMs, definition, isEarlierDefinition } = change;
  const { name, hasWorked } = app;
  const task = { id: 'unconfirmed', definition, isEarlierDefinition };
  const timer = inbox.timer(clock, 'undo.due');
  let facts = factsOf(store, app, change);
  let running: RunningTask | null = null;
  let withdrawnFailures = 0;
  /** The note ends before the probation, or an undo that reboots the machine would be repeated at every start. */
  let isPutBack = false;

  function standing(): ReturnType<typeof standingOf> {
    return isPutBack && store.notes().wayBack ? 'may-cut-off' : standingOf(store, name, change);
  }

  /** Only this step is repeated when the store fails, so that a full disk does not repeat the undo. */
  function attempt(step: () => void): void {
    whenStoreFails(step, (detail) => tryAgain(step, detail));
  }

  function later(step: () => void, delayMs = withinMs): void {
    timer.set(delayMs, () => attempt(step));
  }

  function tryAgain(step: () => void, detail: string, delayMs = withinMs): void {
    log.warn('an unconfirmed change could not be undone, and is tried again', { app: name, detail });
    later(step, delayMs);
  }

  function look(): void {
    const [now, { phase }] = [standing(), facts];
    if (now === 'over') return;
    if (!isGoingBack(phase)) forget();
    else if (now === 'waits') later(look);
    else {
      const run = nextRunBack(facts, phase);
      if (run === null) probe(phase.failures + 1);
      else
        begin(
          run,
          now === 'withdrawn' ? 'the grove has withdrawn its app' : 'it may keep this node from its grove',
        );
    }
  }

  function begin(run: AppRunKind, why: string): void {
    const row = store.apps.app(name);
    // A probation that went on would take the last good files for those of the change.
    if (row !== null)
      storeApp(store.apps, {
        row,
        next: { phase: afterRestore(row).phase, ...(run === 'prepare' && { prepared: null }) },
      });
    const done = inbox.callback('undo.ended', (outcome: ChangeOutcome) =>
      take(afterRun(facts, { ...outcome, run, attempt: 1, failure: failureOf(outcome), isCancelled: false })),
    );
    if (run === 'prepare') {
      // An app that comes back no longer finds what its own `prepare` had installed.
      const unprepared = (lost: RecordedApp) => (lost.name === name ? { ...lost, isPrepared: false } : lost);
      store.keepNotes({ lostApps: store.notes().lostApps?.map(unprepared) ?? null });
      running = changes.prepare(task, { done });
      return;
    }
    log.warn(`an unconfirmed change is undone, because ${why}`, { app: name });
    const news = { reason: 'undo', groveSeq: null, changes: [], stamp: null, hasWorked } as const;
    running = changes.undo(
      { ...task, ...news, ...filesOfOthers(store.apps, definition), values: goodValues(needs, app, change) },
      { done },
    );
  }

  function probe(tries: number): void {
    if (standing() === 'may-cut-off') forget();
    isPutBack = true;
    const probation = beginProbation(definition, tries, clock.monotonicMs());
    const values = goodValues(needs, app, change) ?? effectiveValues(definition, {});
    const done = inbox.callback('probe.ended', (outcome: ChangeOutcome) => {
      const pauseMs = noteProbe(
        probation,
        definition.confirm ?? null,
        failureOf(outcome),
        clock.monotonicMs(),
      );
      if (pauseMs === null) take(afterPassing(facts));
      else if (probation.failure === null || clock.monotonicMs() < probation.endsMs) later(next, pauseMs);
      else take(afterFailing(facts, probation.failure));
    });
    const next = (): void => {
      if (standing() !== 'over') running = changes.confirm({ ...task, values, step: 'probe' }, { done });
    };
    next();
  }

  function take({ phase, prepared = facts.prepared, failure }: PhaseChange): void {
    const failures = isGoingBack(phase) ? phase.failures : 0;
    const hasFailed = isGoingBack(facts.phase) && failures > facts.phase.failures;
    facts = { ...facts, phase, prepared };
    attempt(hasFailed ? () => fail(failure?.message ?? '', failures) : look);
  }

  function fail(detail: string, failures: number): void {
    if (standing() === 'withdrawn') withdrawnFailures += 1;
    if (withdrawnFailures < withdrawnFailuresMax)
      tryAgain(look, detail, Math.max(withinMs, retryDelay(failures)));
    else {
      log.warn('the change of a withdrawn app could not be undone, and stays', { app: name, detail });
      attempt(forget);
    }
  }

  function forget(): void {
    const isWithdrawn = standingOf(store, name, change) === 'withdrawn';
    const { unconfirmedApps, lostApps } = store.notes();
    const isOther = (other: RecordedApp) => other.name !== name;
    store.keepNotes({
      unconfirmedApps: unconfirmedApps?.filter(isOther) ?? null,
      ...(isWithdrawn && { lostApps: lostApps?.filter(isOther) ?? null }),
    });
    if (!isWithdrawn) return;
    changes.forget(
      { id: 'forget', definition },
      {
        done: ({ failure }) =>
          failure && log.warn('the journal of a removed app stays', { app: name, detail: failure.message }),
      },
    );
  }

  later(look);
  return () => running?.cancel();
}

/** The app as the rules see it: its last good definition is its only one. */
function factsOf(
  { apps }: CompleteStore,
  app: RecordedApp,
  { definition, isEarlierDefinition }: UnconfirmedChange,
): AppFacts {
  // The record does not say whether a newer definition had another `prepare`.
  const isPrepared = !app.hasWorked || (app.isPrepared && !isEarlierDefinition);
  const facts: AppFacts = {
    definition,
    hasGoodValues: app.hasWorked,
    installed: app.installed,
    prepared: isPrepared ? prepareMark(definition) : (apps.app(app.name)?.prepared ?? null),
    ...{ phase: settledPhase, revision: 1, generation: 1, toldGeneration: 1, attempts: 0, triedParams: [] },
    ...{ hold: null, owed: null, lastError: null, failedStep: null, lastGood: null },
  };
  return {
    ...facts,
    phase: undoing(facts, { step: 'confirm', message: 'the change was not confirmed', exitCode: null }),
  };
}

function failureOf({ failure, exitCode }: ChangeOutcome) {
  return failure && { ...failure, exitCode };
}

/** Null unless the record has them all. The undo then takes the files of the journal. */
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
