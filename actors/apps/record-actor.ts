/** Stores how an operation of an app ended, and what follows from it: done, retried, on probation, or to be undone. */

import { fromCallback } from 'xstate';
import type { RecordDone, RunInput } from '../../machines/apps/app-context.ts';
import type { WorldChanged } from '../../machines/events.ts';
import type { GroveEvent } from '../../machines/grove-events.ts';
import { sendFrom, supervisorName } from '../../machines/index.ts';
import { afterRun } from '../../src/apps/rules/index.ts';
import { assert, formatTimestamp, printable } from '../../src/protocol/index.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';
import type { OperationOutcome } from './app-resources.ts';
import { courseOf, storedApp } from './app-values.ts';
import { runKindOf } from './operation-actor.ts';
import { operationFinished, paramsApplied, rolledBack } from './operator-events.ts';

type RecordNeeds = Needs<'outcomes' | 'pace' | 'files' | 'log', 'store' | 'clock' | 'transport'>;

/** Largest part of an operation's output that is stored, taken from its end. */
const outputCharactersMax = 4_096;
const detailCharactersMax = 512;

export function recordOperationActor(needs: RecordNeeds) {
  const { outcomes, log } = needs;
  return fromCallback<{ type: string }, RunInput>(({ input, sendBack, self, system }) => {
    const outcome = outcomes.get(input.operation.id);
    assert(outcome !== undefined, 'an operation is recorded after it ended');
    const done = whenStoreFails<RecordDone>(
      () => record(needs, input, outcome),
      (detail) => ({ type: 'record.failed', detail }),
    );
    if (done.type === 'operation.recorded') outcomes.delete(input.operation.id);
    else log.warn('how an operation ended could not be stored', { app: input.app, detail: done.detail });
    // g[impl change.undo]
    // The change may have cut the node off for minutes, and the back-off of its dials has grown meanwhile.
    if (input.operation.isUndo && outcome.isTouched) {
      const ownAddresses = needs.ports.transport.addresses();
      sendFrom(self, system.get(supervisorName), {
        type: 'world.changed',
        what: 'network',
        ownAddresses,
      } satisfies WorldChanged);
    }
    sendBack(done);
  });
}

// g[impl apps.recorded]
function record(needs: RecordNeeds, { app, operation }: RunInput, outcome: OperationOutcome): RecordDone {
  const { ports, pace, files } = needs;
  const { apps } = ports.store;
  const before = storedApp(ports, app);
  const row = apps.operation(operation.id);
  assert(row !== null, 'an operation that ran is stored');
  const { failure, exitCode, signal, durationMs, isCancelled } = outcome;
  const said = [...(failure === null ? [] : [failure.message]), ...outcome.remarks];
  const detail = said.length === 0 ? null : printable(said.join('; '), detailCharactersMax);
  const output = outcome.output.slice(-outputCharactersMax);
  const run = runKindOf(row);
  const step = afterRun(before, { ...outcome, run, attempt: row.attempt });
  // The store derives the state after a plain run itself, and need not flush: after a power cut the operation just runs again.
  const isPlain =
    before.phase.is === 'settled' && step.phase.is === 'settled' && (run === 'change' || run === 'install');
  if (outcome.checks !== undefined) apps.noteChecks(operation.id, outcome.checks);
  const state = failure === null ? 'succeeded' : 'failed';
  apps.finishOperation({
    id: operation.id,
    app,
    state,
    at: formatTimestamp(ports.clock.now()),
    durationMs,
    exitCode,
    signal,
    detail,
    output: output === '' ? null : output,
    ...(failure === null ? {} : { step: failure.step }),
    ...(isPlain ? {} : { safety: step }),
  });
  // A successful change or undo has written every file of the app.
  if (failure === null && run !== 'prepare') apps.noteFiles(app, 'same', null);
  files.noteLeft(app, outcome.leftFiles);
  if (outcome.leftFiles !== undefined) files.lookAtLeftAfter(app);
  if (outcome.isTouched) pace.ran(before.definition, operation.isUndo === true);
  pace.of(app).probation = undefined;
  if (run === 'undo' || run === 'prepare') files.look(app);

  const events: GroveEvent[] = [
    operationFinished(row, { outcome: state, exitCode, signal, durationMs, detail }),
    ...(step.runsWith === 'wanted' ? paramsApplied(apps.mappingsOf(app), row) : []),
    ...rolledBack(before, step.phase, row),
  ];
  return {
    type: 'operation.recorded',
    succeeded: failure === null,
    ...(isCancelled || outcome.isSuperseded === true ? { held: true } : {}),
    course: courseOf(needs, app),
    events,
  };
}
