/** Runs an operation of an app step by step (files, command, then signal or restart) and stores its result. */

import { fromCallback } from 'xstate';
import type {
  LeftoversGone,
  LeftoversInput,
  OperationCancel,
  RecordDone,
  RunDone,
  RunInput,
} from '../../machines/apps/app-context.ts';
import type { GroveEvent } from '../../machines/grove-events.ts';
import type { AppCommand, AppRender, HookReason } from '../../src/apps/rules/app-types.ts';
import {
  type HeldApp,
  type HookNews,
  hookEnvironment,
  hookInput,
  isStepDue,
  type OperationStep,
  operationSteps,
} from '../../src/apps/rules/index.ts';
import type { AppFileRow, AppRow, HookEnd, OperationRow, UnitStanding } from '../../src/ports/index.ts';
import { assert, formatTimestamp, printable } from '../../src/protocol/index.ts';
import type { NodeResources, OperationOutcome } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';
import { lostSecret, newsOf, readApp, renderRequest, runningRow, unitRequest } from './app-values.ts';
import { operationFinished } from './operator-events.ts';
import { Slots } from './slots.ts';

type NoEvent = { type: string };

/** Operations that run at once on this node; more wait for their turn. */
export const operationsAtOnceMax = 32;
/** Largest part of an operation's output that is stored, taken from its end. */
const outputCharactersMax = 4_096;
const detailCharactersMax = 512;

/** Why nothing more is run for an app whose operation an operator ended. */
export const cancelledDetail = 'cancelled by an operator';

/** The runs of an operation: of its command, and of what restarts a unit. */
export function runIds(operation: number): string[] {
  return [`op-${operation}`, `op-${operation}-restart`];
}

// g[impl actuation.bounded]
export function runOperationActor(parts: NodeResources) {
  const { outcomes } = parts;
  const slots = new Slots(operationsAtOnceMax);
  return fromCallback<OperationCancel, RunInput>(({ input, sendBack, receive }) => {
    let cancel = () => {};
    let run: OperationRun | null = null;
    let release = () => {};
    const end = (outcome: OperationOutcome) => {
      release();
      outcomes.set(input.operation.id, outcome);
      sendBack({ type: 'operation.ended', succeeded: outcome.succeeded } satisfies RunDone);
    };
    release = slots.take(() => {
      run = beginOperation(parts, input, end);
      cancel = run.begin();
    });
    // g[impl apps.cancel]
    receive(() => {
      if (run === null) end({ ...notRun, detail: cancelledDetail, durationMs: 0, isCancelled: true });
      else run.endEarly();
    });
    return () => {
      run?.noteOwnRestart();
      cancel();
      release();
    };
  });
}

export function recordOperationActor(parts: NodeResources) {
  const { outcomes } = parts;
  return fromCallback<NoEvent, RunInput>(({ input, sendBack }) => {
    const outcome = outcomes.get(input.operation.id);
    assert(outcome !== undefined, 'an operation is recorded after it ended');
    const done = whenStoreFails<RecordDone>(
      () => ({
        type: 'operation.recorded',
        succeeded: outcome.succeeded,
        ...(outcome.isCancelled && !outcome.succeeded ? { held: true } : {}),
        events: record(parts, input, outcome),
      }),
      (detail) => ({ type: 'record.failed', detail }),
    );
    if (done.type === 'operation.recorded') outcomes.delete(input.operation.id);
    else
      parts.log.warn('how an operation ended could not be stored', { app: input.app, detail: done.detail });
    sendBack(done);
  });
}

/** Kills commands that a previous process of this node left running. */
export function stopLeftoversActor({ ports, log }: NodeResources) {
  return fromCallback<NoEvent, LeftoversInput>(({ input, sendBack }) => {
    let over = false;
    const [...waiting] = input.leftovers;
    const next = () => {
      if (over) return;
      const id = waiting.shift();
      if (id === undefined) {
        sendBack({ type: 'leftovers.gone' } satisfies LeftoversGone);
        return;
      }
      ports.runner.stopLeftover(id, (killed) => {
        if (killed > 0) log.warn('killed what an operation left running', { app: input.app, killed });
        next();
      });
    };
    next();
    return () => {
      over = true;
    };
  });
}

const notRun = { succeeded: false, exitCode: null, signal: null, output: '' } as const;

function beginOperation(
  parts: NodeResources,
  { app, operation }: RunInput,
  ended: (outcome: OperationOutcome) => void,
): OperationRun {
  const { store, clock } = parts.ports;
  const startedMs = clock.monotonicMs();
  const end = (outcome: Omit<OperationOutcome, 'durationMs'>) =>
    ended({ ...outcome, durationMs: Math.round(clock.monotonicMs() - startedMs) });
  const [newest, before] = store.apps.operations(app, 2);
  const row = store.apps.app(app);
  assert(newest?.id === operation.id && row !== null, 'an operation runs after it was stored');
  const isAfterFailure = newest.attempt > 1 || (before !== undefined && before.state !== 'succeeded');
  return new OperationRun(parts, row, newest, isAfterFailure, end);
}

/** Runs the steps of an operation in order and stops at the first failure. */
class OperationRun {
  readonly #parts: NodeResources;
  readonly #held: HeldApp;
  readonly #app: AppRow;
  readonly #row: OperationRow;
  readonly #news: HookNews;
  readonly #isAfterFailure: boolean;
  readonly #end: (outcome: Omit<OperationOutcome, 'durationMs'>) => void;
  readonly #steps: OperationStep[];
  readonly #anyRendered: boolean;
  #anyChanged = false;
  #output = '';
  #exit: Pick<HookEnd, 'exitCode' | 'signal'> = { exitCode: null, signal: null };
  readonly #remarks: string[] = [];
  #isCancelled = false;
  /** The command that runs now. */
  #running: AppCommand | null = null;
  #cancel: () => void = () => {};

  constructor(
    parts: NodeResources,
    app: AppRow,
    row: OperationRow,
    isAfterFailure: boolean,
    end: (outcome: Omit<OperationOutcome, 'durationMs'>) => void,
  ) {
    this.#parts = parts;
    this.#held = readApp(parts, app);
    this.#app = app;
    this.#row = row;
    this.#news = newsOf(this.#held, row);
    this.#isAfterFailure = isAfterFailure;
    this.#end = end;
    this.#steps = [...operationSteps(app.definition, row.kind)];
    this.#anyRendered = this.#steps.some(({ kind }) => kind === 'render');
  }

  /** Returns what stops it. */
  begin(): () => void {
    const lost = lostSecret(this.#held);
    if (lost === null) this.#next();
    else this.#over(false, lost);
    return () => this.#cancel();
  }

  /** What runs is stopped as after its time limit; nothing further is begun. */
  endEarly(): void {
    this.#isCancelled = true;
    for (const id of runIds(this.#row.id)) this.#parts.ports.runner.stop(id);
  }

  // g[impl actuation.own-restart]
  /** The node stops during a command that asked for its restart, so the command counts as done. */
  noteOwnRestart(): void {
    const { ports, log } = this.#parts;
    if (this.#running === null || !ports.actions.restartsNode(this.#running.command)) return;
    whenStoreFails(
      () => ports.store.apps.noteRestart(this.#row.id),
      (detail) => log.warn('a restart by an app could not be noted', { detail }),
    );
  }

  #next(): void {
    const step = this.#steps.shift();
    if (this.#isCancelled || step === undefined) {
      this.#over(!this.#isCancelled, null);
      return;
    }
    const progress = {
      reason: this.#row.reason as HookReason,
      anyRendered: this.#anyRendered,
      anyChanged: this.#anyChanged,
      isAfterFailure: this.#isAfterFailure,
    };
    if (isStepDue(step, progress)) this.#cancel = this.#run(step);
    else if (step.kind === 'restart')
      this.#cancel = this.#compareUnit((standing) =>
        standing === 'stopped' ? this.#startUnit(step) : this.#next(),
      );
    else this.#next();
  }

  #run(step: OperationStep): () => void {
    const { actions } = this.#parts.ports;
    switch (step.kind) {
      case 'render':
        return this.#render(step.render);
      case 'command':
        this.#running = step.command;
        return this.#command(step.command);
      case 'signal':
        return actions.signalProcess(step.signal, (done) =>
          done.ok ? this.#next() : this.#over(false, done.failure.message),
        );
      case 'restart': {
        const [, id = ''] = runIds(this.#row.id);
        if (!this.#noteRestart()) return () => {};
        return actions.restartUnit({ id, restart: step.restart }, (done) => {
          if (!done.ok) return this.#over(false, done.failure.message);
          this.#output += done.result.output;
          this.#cancel = this.#compareUnit(() => this.#next());
        });
      }
    }
  }

  #startUnit(step: OperationStep): void {
    this.#cancel = this.#run(step);
  }

  /** A unit that runs now is expected to run from now on. */
  #compareUnit(next: (standing: UnitStanding) => void): () => void {
    const { store, actions } = this.#parts.ports;
    const { definition } = this.#app;
    const request = unitRequest(definition, store.apps.files(definition.name), `op-${this.#row.id}-unit`);
    if (request === null) {
      next('unknown');
      return () => {};
    }
    return actions.compareUnit(request, (outcome) => {
      const standing = outcome.ok ? outcome.result : 'unknown';
      if (standing === 'runs' && !request.wasRunning) this.#remember(runningRow(request.unit));
      next(standing);
    });
  }

  #render(render: AppRender): () => void {
    const { store, actions } = this.#parts.ports;
    const app = this.#app.definition.name;
    const request = renderRequest(this.#held, this.#app, render, store.apps.files(app));
    return actions.renderFile(request, (done) => {
      if (!done.ok) return this.#over(false, done.failure.message);
      const { changed, file, kept } = done.result;
      this.#remember(file);
      if (kept !== null)
        this.#remarks.push(`what was in ${render.target} is kept: see \`apps overwritten ${app}\``);
      this.#anyChanged ||= changed;
      this.#next();
    });
  }

  /** Stores that the file was written. If the store fails, the next comparison reads the file again. */
  #remember(file: AppFileRow): void {
    const app = this.#app.definition.name;
    whenStoreFails(
      () => this.#parts.ports.store.apps.saveFile(app, file),
      (detail) => this.#parts.log.warn('a file of an app could not be noted', { app, detail }),
    );
  }

  /**
   * Records that a restart is about to happen. Returns false when the store fails: a unit that restarts the node
   * itself would then be restarted for ever.
   */
  #noteRestart(): boolean {
    return whenStoreFails(
      () => {
        this.#parts.ports.store.apps.noteRestart(this.#row.id);
        return true;
      },
      (detail) => {
        this.#over(false, detail);
        return false;
      },
    );
  }

  #command({ command, timeout_ms, working_directory }: AppCommand) {
    const { definition } = this.#held;
    const { values } = this.#news;
    const secrets = definition.params.flatMap(({ name, secret }) => {
      const held = this.#held.values[name];
      return secret ? [values[name], held?.toldValue].filter((value) => typeof value === 'string') : [];
    });
    return this.#parts.ports.runner.run(
      {
        id: runIds(this.#row.id)[0] ?? '',
        command,
        environment: hookEnvironment(this.#news),
        stdin: new TextEncoder().encode(hookInput(this.#news)),
        timeoutMs: timeout_ms,
        workingDirectory: working_directory,
        secrets,
      },
      {
        started: () => {},
        cannotStart: ({ message }) => this.#over(false, `${this.#row.kind} cannot start: ${message}`),
        ended: (end) => {
          this.#running = null;
          this.#output += end.output;
          this.#exit = { exitCode: end.exitCode, signal: end.signal };
          const problem = problemOf(this.#row.kind, end, timeout_ms);
          if (problem !== null) return this.#over(false, problem);
          if (end.leftBehind) this.#remarks.push(`${this.#row.kind} left processes behind`);
          this.#next();
        },
      },
    );
  }

  #over(succeeded: boolean, problem: string | null): void {
    this.#cancel = () => {};
    this.#running = null;
    const isCancelled = this.#isCancelled && !succeeded;
    const remarks = [
      ...(isCancelled ? [cancelledDetail] : problem === null ? [] : [problem]),
      ...this.#remarks,
    ];
    this.#end({
      succeeded,
      isCancelled,
      ...this.#exit,
      detail: remarks.length === 0 ? null : shown(remarks.join('; ')),
      output: this.#output.slice(-outputCharactersMax),
    });
  }
}

function problemOf(kind: string, { exitCode, signal, timedOut }: HookEnd, timeoutMs: number): string | null {
  if (timedOut) return `${kind} took longer than ${timeoutMs / 1_000} s and was stopped`;
  if (exitCode === 0) return null;
  return exitCode === null
    ? `${kind} was ended by ${signal ?? 'a signal'}`
    : `${kind} exited with ${exitCode}`;
}

// g[impl apps.recorded]
function record(
  { ports }: NodeResources,
  { app, operation }: RunInput,
  outcome: OperationOutcome,
): GroveEvent[] {
  const { store, clock } = ports;
  const row = store.apps.operation(operation.id);
  assert(row !== null, 'an operation that ran is stored');
  const { succeeded, exitCode, signal, detail, output, durationMs, isCancelled } = outcome;
  store.apps.finishOperation({
    id: operation.id,
    app,
    state: succeeded ? 'succeeded' : 'failed',
    at: formatTimestamp(clock.now()),
    durationMs,
    exitCode,
    signal,
    detail,
    output: output === '' ? null : output,
    ...(isCancelled ? { held: cancelledDetail } : {}),
  });
  // A successful operation has rendered every file of the app.
  if (succeeded) store.apps.noteFiles(app, 'same', null);
  const finished = operationFinished(row, {
    outcome: succeeded ? 'succeeded' : 'failed',
    exitCode,
    signal,
    durationMs,
    detail,
  });
  return succeeded ? [finished, ...applied(ports.store.apps.mappingsOf(app), row)] : [finished];
}

/** Bound params the operation was about have the grove's value now, and the app knows. */
function applied(
  mappings: readonly { readonly appParam: string; readonly groveParam: string }[],
  { app, changes, actor }: OperationRow,
): GroveEvent[] {
  return changes.flatMap(({ name, seq }): GroveEvent[] => {
    const mapping = mappings.find(({ appParam }) => appParam === name);
    if (mapping === undefined || seq === null) return [];
    const { appParam: app_param, groveParam: grove_param } = mapping;
    return [{ type: 'grove.param-applied', app, app_param, grove_param, source: 'grove', seq, actor }];
  });
}

function shown(text: string): string {
  return printable(text, detailCharactersMax);
}
