/** `app_operations`: the newest operations of each app, with their results. */

import { shortOutput } from '../../../protocol/index.ts';
import type { RequestActor } from '../../../protocol/types.ts';
import type { Connections, Writer } from '../../../store/database.ts';
import { parseJson } from '../../../store/encoding.ts';
import { boundedLimit, limitSql, operationsPerAppMax } from '../../../store/limits.ts';
import { type Declared, reads, write } from '../../../store/write-needs.ts';
import type {
  AppStore,
  CheckResult,
  NewOperation,
  OperationChange,
  OperationKind,
  OperationRow,
  OperationState,
} from '../ports/app-store.ts';
import type { AppPhase } from '../rules/index.ts';
import { appliedWriter, resumedSql, safetyWriter, stoppedSql } from './app-safety.ts';

interface OperationColumns {
  readonly id: number;
  readonly app_name: string;
  readonly kind: OperationKind;
  readonly reason: string;
  readonly attempt: number;
  readonly generation: number;
  readonly grove_seq: number | null;
  readonly changes_json: string;
  readonly actor_json: string;
  readonly state: OperationState;
  readonly started_at: string;
  readonly finished_at: string | null;
  readonly duration_ms: number | null;
  readonly exit_code: number | null;
  readonly signal: string | null;
  readonly detail: string | null;
  readonly output: string | null;
  readonly restart_begun: number;
  readonly checks_json: string | null;
}

/** Largest part of a check's output that is stored. */
const checkOutputBytesMax = 2_048;

type OperationMethods =
  | 'noteChecks'
  | 'finishOperation'
  | 'interruptOperations'
  | 'noteRestart'
  | 'noteExit'
  | 'operation'
  | 'operations'
  | 'running';

// g[impl apps.history]
export function operationsTable({
  durable,
  relaxed: connection,
}: Connections): Declared<Pick<AppStore, OperationMethods>> {
  const one = connection.prepare<OperationColumns>('SELECT * FROM app_operations WHERE id = ?');
  const newest = connection.prepare<OperationColumns>(
    `SELECT * FROM app_operations WHERE app_name = ? ORDER BY id DESC ${limitSql}`,
  );
  const running = connection.prepare<OperationColumns>(
    "SELECT * FROM app_operations WHERE state = 'running' ORDER BY id",
  );
  const interrupt = connection.prepare(
    `UPDATE app_operations SET state = 'interrupted', finished_at = ?,
       detail = 'the node ended while it ran' WHERE state = 'running'`,
  );
  const noteRestart = connection.prepare('UPDATE app_operations SET restart_begun = 1 WHERE id = ?');
  const noteExit = connection.prepare(
    'UPDATE app_operations SET exit_code = 0, restart_begun = ? WHERE id = ?',
  );
  const read = (columns: OperationColumns) => toOperation(columns, connection.path);
  const openPhase = connection.prepare<{ readonly json: string }>(
    `SELECT phase_json AS json FROM apps
     WHERE name = ? AND (phase_json ->> 'is' != 'settled' OR tried_params_json != '[]' OR ? IN ('undo', 'prepare'))`,
  );
  const saveChecks = connection.prepare(
    'UPDATE app_operations SET checks_json = @json WHERE id = @id AND checks_json IS NOT @json',
  );
  const finishDurably = finishing(durable);
  const finishRelaxed = finishing(connection);

  // g[impl actuation.own-restart]
  /**
   * A command that restarts the node's own unit ends the node. Counting the restart as done prevents an endless
   * series of restarts.
   */
  function countRestartAsDone({ id, app, reason, exitCode }: OperationRow, at: string): void {
    const none = { exitCode, signal: null, output: null, durationMs: null };
    const detail =
      exitCode === 0
        ? 'the node stopped after the command had succeeded'
        : 'the node ended while the unit was restarted';
    const open = openPhase.get(app, reason);
    finishRelaxed({
      id,
      app,
      state: 'succeeded',
      at,
      detail,
      ...none,
      ...(open === undefined ? {} : { safety: { phase: parseJson<AppPhase>(open.json, connection.path) } }),
    });
  }

  return {
    ...reads({
      running: () => new Map(running.all().map(({ app_name, kind }) => [app_name, kind])),
      operation: (id: number) => {
        const columns = one.get(id);
        return columns === undefined ? null : read(columns);
      },
      operations: (app: string, limit: number) =>
        newest.all(app, boundedLimit(limit, operationsPerAppMax)).map(read),
    }),
    finishOperation: write('recovery-file', (end) =>
      end.safety === undefined ? finishRelaxed(end) : finishDurably(end),
    ),
    noteRestart: write('plain', (id) => {
      noteRestart.run(id);
    }),
    noteExit: write('plain', (id, isLastStep) => {
      noteExit.run(Number(isLastStep), id);
    }),
    noteChecks: write('plain', (id, checks) => {
      const known = parseJson<readonly CheckResult[]>(one.get(id)?.checks_json ?? '[]', connection.path);
      const others = known.filter(
        ({ name, passed }) => !checks.some((check) => check.name === name && check.passed === passed),
      );
      const added = checks.map((check) => ({
        ...check,
        output: shortOutput(check.output, checkOutputBytesMax),
      }));
      saveChecks.run({ id, json: JSON.stringify([...others, ...added]) });
    }),
    interruptOperations: write('plain', (at) =>
      connection.write(() => {
        const found = running.all().map(read);
        for (const row of found) if (row.restartBegun) countRestartAsDone(row, at);
        if (found.length > 0) interrupt.run(at);
        return found.map((row) => ({ ...row, state: row.restartBegun ? 'succeeded' : 'interrupted' }));
      }),
    ),
  };
}

function finishing(connection: Writer): AppStore['finishOperation'] {
  const finish = connection.prepare<{ readonly generation: number }>(
    `UPDATE app_operations SET state = @state, finished_at = @at, duration_ms = @durationMs, exit_code = @exitCode,
       signal = @signal, detail = @detail, output = @output WHERE id = @id AND app_name = @app AND state = 'running'
     RETURNING generation`,
  );
  const fail = connection.prepare(
    `UPDATE apps SET last_error = @detail, failed_step = @step, failed_exit_code = nullif(@exitCode, 0),
       phase_json = iif(@why IS NULL, ${resumedSql}, ${stoppedSql})
     WHERE name = @app`,
  );
  const markApplied = appliedWriter(connection);
  const writeSafety = safetyWriter(connection);

  return (end) => {
    connection.write(() => {
      const { id, app, state, detail, held = null, step = null, safety, ...how } = end;
      const finished = finish.get({ id, app, state, detail, ...how });
      if (finished === undefined) return;
      if (safety !== undefined) writeSafety(app, safety);
      // Values cannot change during an operation, so the app's current values are those that the command received.
      else if (state === 'succeeded') markApplied(app, finished.generation);
      else fail.run({ app, detail: detail ?? 'failed', why: held, step, exitCode: how.exitCode });
    });
  };
}

/** Part of a change's transaction: an operation begins. Returns its number. */
export function operationWriter(
  connection: Writer,
): (app: string, operation: NewOperation, at: string) => number {
  const insert = connection.prepare<{ readonly id: number }>(
    `INSERT INTO app_operations (app_name, kind, reason, attempt, generation, grove_seq, changes_json, actor_json,
       state, started_at)
     VALUES (@app, @kind, @reason, @attempt, @generation, @groveSeq, @changesJson, @actorJson, 'running', @at)
     RETURNING id`,
  );
  const prune = connection.prepare(
    `DELETE FROM app_operations WHERE app_name = @app AND id <=
       (SELECT id FROM app_operations WHERE app_name = @app ORDER BY id DESC LIMIT 1 OFFSET ${operationsPerAppMax})`,
  );

  return (app, operation, at) => {
    const { kind, reason, attempt, generation, groveSeq, changes, actor } = operation;
    const row = insert.get({
      app,
      kind,
      reason,
      attempt,
      generation,
      groveSeq,
      changesJson: JSON.stringify(changes),
      actorJson: JSON.stringify(actor),
      at,
    });
    prune.run({ app });
    return row?.id ?? 0;
  };
}

function toOperation(columns: OperationColumns, path: string): OperationRow {
  return {
    id: columns.id,
    app: columns.app_name,
    kind: columns.kind,
    reason: columns.reason,
    attempt: columns.attempt,
    generation: columns.generation,
    groveSeq: columns.grove_seq,
    changes: parseJson<readonly OperationChange[]>(columns.changes_json, path),
    actor: parseJson<RequestActor>(columns.actor_json, path),
    state: columns.state,
    startedAt: columns.started_at,
    finishedAt: columns.finished_at,
    durationMs: columns.duration_ms,
    exitCode: columns.exit_code,
    signal: columns.signal,
    restartBegun: columns.restart_begun === 1,
    detail: columns.detail,
    output: columns.output,
    ...(columns.checks_json === null
      ? {}
      : { checks: parseJson<readonly CheckResult[]>(columns.checks_json, path) }),
  };
}
