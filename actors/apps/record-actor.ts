/** Stores how an operation of an app ended, and what follows from it: done, retried, on probation, or to be undone. */

import { fromCallback } from 'xstate';
import type { RecordDone, RunInput } from '../../machines/apps/app-context.ts';
import type { WorldChanged } from '../../machines/events.ts';
import type { GroveEvent } from '../../machines/grove-events.ts';
import { sendFrom, supervisorName } from '../../machines/index.ts';
import { beginProbation, beginUndo, endUndo } from '../../src/apps/rules/index.ts';
import type { AppRow, OperationRow, SafetyChange } from '../../src/ports/index.ts';
import { assert, formatTimestamp, printable } from '../../src/protocol/index.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';
import type { OperationOutcome } from './app-resources.ts';
import { courseOf, storedApp } from './app-values.ts';
import { cancelledDetail } from './operation-actor.ts';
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
  const notes = pace.of(app);
  const said = [...(failure === null ? [] : [failure.message]), ...outcome.remarks];
  const detail = said.length === 0 ? null : printable(said.join('; '), detailCharactersMax);
  const output = ((operation.isUndo ? (notes.probeOutput ?? '') : '') + outcome.output).slice(
    -outputCharactersMax,
  );
  const safety = operation.isUndo ? afterUndo(before, outcome) : afterChange(before, row, outcome);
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
    ...(isCancelled ? { held: cancelledDetail } : {}),
    ...(safety === null ? {} : { safety }),
  });
  // A successful operation has written every file of the app.
  if (failure === null) apps.noteFiles(app, 'same', null);
  if (outcome.isTouched) pace.ran(before.definition, operation.isUndo === true);
  notes.probeOutput = undefined;
  notes.probation = undefined;
  if (operation.isUndo) files.look(app);

  const isTold = failure === null && (safety === null || safety.told !== undefined);
  const events: GroveEvent[] = [
    operationFinished(row, { outcome: state, exitCode, signal, durationMs, detail }),
    ...(isTold ? paramsApplied(apps.mappingsOf(app), row) : []),
    ...rolledBack(before, safety?.safety ?? before.safety, row),
  ];
  return {
    type: 'operation.recorded',
    succeeded: failure === null,
    ...(isCancelled ? { held: true } : {}),
    course: courseOf(needs, app),
    events,
  };
}

// g[impl change.verdict]
/** Null for an app without a trial: the operation succeeds or fails as it did. */
function afterChange(
  { definition, safety }: AppRow,
  operation: OperationRow,
  outcome: OperationOutcome,
): SafetyChange | null {
  const { trial } = safety;
  if (trial === null) return null;
  const { failure, isTouched, isCancelled } = outcome;
  const isInForce = isTouched || trial.phase !== 'changing' || trial.isInherited;
  const over = { ...safety, trial: null };
  if (failure === null) {
    return isInForce && definition.confirm !== undefined
      ? { safety: beginProbation(safety, trial), failure: null }
      : { safety: over, told: operation.generation };
  }
  if (!isInForce) return { safety: over, failure, held: isCancelled ? cancelledDetail : null };
  return { safety: beginUndo(safety, trial, failure, isTouched || isCancelled), failure: null };
}

// g[impl change.undo]
function afterUndo({ safety }: AppRow, { failure, isLinkDown = false }: OperationOutcome): SafetyChange {
  const { trial } = safety;
  // Drift of the last good files was repaired, or is tried again at the next comparison.
  if (trial?.phase !== 'undoing') return { safety };
  if (failure === null) return { safety: endUndo(safety, isLinkDown), failure: trial.cause };
  const message = printable(
    `${trial.cause.message}, and the undo failed: ${failure.message}`,
    2 * detailCharactersMax,
  );
  return { safety, failure: { ...failure, step: 'undo', message }, held: message };
}
