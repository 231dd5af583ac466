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
import type { ChangeOutcome, OperationRow, RunningTask } from '../../src/ports/index.ts';
import { assert, formatTimestamp, printable } from '../../src/protocol/index.ts';
import type { NodeResources, OperationOutcome } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';
import { lostSecret, newsOf, readApp, stampOf } from './app-values.ts';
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

export function taskId(operation: number): string {
  return `op-${operation}`;
}

// g[impl actuation.bounded]
export function runOperationActor(parts: NodeResources) {
  const { outcomes } = parts;
  const slots = new Slots(operationsAtOnceMax);
  return fromCallback<OperationCancel, RunInput>(({ input, sendBack, receive }) => {
    let task: RunningTask | null = null;
    let release = () => {};
    const end = (outcome: OperationOutcome) => {
      release();
      outcomes.set(input.operation.id, outcome);
      sendBack({ type: 'operation.ended', succeeded: outcome.succeeded } satisfies RunDone);
    };
    release = slots.take(() => {
      task = beginOperation(parts, input, end);
    });
    // g[impl apps.cancel]
    receive(() => {
      if (task === null) end({ ...notRun, detail: cancelledDetail, durationMs: 0, isCancelled: true });
      else task.stop();
    });
    return () => {
      task?.cancel();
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

/** Ends what a previous process of this node left running or half written. */
export function stopLeftoversActor({ ports, log }: NodeResources) {
  return fromCallback<NoEvent, LeftoversInput>(({ input: { app, leftovers }, sendBack }) => {
    const definition = ports.store.apps.app(app)?.definition;
    assert(definition !== undefined, `the app ${app} is stored while it has a machine`);
    let left = leftovers.length;
    const done = ({ failure, remarks }: ChangeOutcome) => {
      for (const detail of failure === null ? remarks : [failure.message, ...remarks])
        log.warn('cleared up after an interrupted operation', { app, detail });
      left -= 1;
      if (left === 0) sendBack({ type: 'leftovers.gone' } satisfies LeftoversGone);
    };
    const tasks = leftovers.map((id) => ports.changes.recover({ id, definition }, { done }));
    return () => {
      for (const task of tasks) task.cancel();
    };
  });
}

const notRun = { succeeded: false, exitCode: null, signal: null, output: '' } as const;

function beginOperation(
  parts: NodeResources,
  { app, operation }: RunInput,
  ended: (outcome: OperationOutcome) => void,
): RunningTask | null {
  const { store, clock, changes, actions } = parts.ports;
  const startedMs = clock.monotonicMs();
  const [newest, before] = store.apps.operations(app, 2);
  const row = store.apps.app(app);
  assert(newest?.id === operation.id && row !== null, 'an operation runs after it was stored');
  const { definition } = row;
  const held = readApp(parts, row);
  const lost = lostSecret(held);
  if (lost !== null) {
    ended({ ...notRun, detail: shown(lost), durationMs: 0, isCancelled: false });
    return null;
  }
  // Without this note, a unit that restarts the node itself would be restarted for ever.
  const noteRestart = () =>
    whenStoreFails<string | null>(
      () => {
        store.apps.noteRestart(operation.id);
        return null;
      },
      (detail) => detail,
    );
  let step: 'command' | 'restart' | null = null;
  let isCancelled = false;
  const task = changes.change(
    {
      ...newsOf(held, newest),
      id: taskId(operation.id),
      definition,
      operation: newest.kind,
      stamp: stampOf(row),
      isAfterFailure: newest.attempt > 1 || (before !== undefined && before.state !== 'succeeded'),
    },
    {
      begins: (next) => {
        step = next;
        return next === 'restart' ? noteRestart() : null;
      },
      done: ({ failure, remarks, output, exitCode, signal }) => {
        step = null;
        const problems = failure === null ? [] : [isCancelled ? cancelledDetail : failure.message];
        const said = [...problems, ...remarks];
        ended({
          succeeded: failure === null,
          isCancelled: isCancelled && failure !== null,
          exitCode,
          signal,
          detail: said.length === 0 ? null : shown(said.join('; ')),
          output: output.slice(-outputCharactersMax),
          durationMs: Math.round(clock.monotonicMs() - startedMs),
        });
      },
    },
  );
  return {
    stop: () => {
      isCancelled = true;
      task.stop();
    },
    // g[impl actuation.own-restart]
    // The node stops during a command that asked for its restart, so the command counts as done.
    cancel: () => {
      const command = (newest.kind === 'install' ? definition.install : definition.on_change)?.command ?? [];
      const detail = step === 'command' && actions.restartsNode(command) ? noteRestart() : null;
      if (detail !== null) parts.log.warn('a restart by an app could not be noted', { detail });
      task.cancel();
    },
  };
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
