/** `app_operations`: the newest operations of each app, with their results. */

import { type RequestActor, shortOutput } from '../../../node/protocol/index.ts';
import type { Connections, Writer } from '../../../node/store/database.ts';
import { parseJson } from '../../../node/store/encoding.ts';
import { boundedLimit, limitSql, operationsPerAppMax } from '../../../node/store/limits.ts';
import { type Declared, reads, write } from '../../../node/store/write-needs.ts';
import type {
  AppStore,
  CheckResult,
  NewOperation,
  OperationChange,
  OperationRow,
} from '../ports/app-store.ts';
import type { AppPhase } from '../rules/index.ts';
import { appliedWriter, resumedSql, safetyWriter } from './app-safety.ts';

type OperationColumns = Omit<OperationRow, 'changes' | 'actor' | 'restartBegun' | 'checks'> & {
  readonly changes: string;
  readonly actor: string;
  readonly restartBegun: number;
  readonly checks: string | null;
};

const selectSql = `SELECT id, app_name AS app, kind, reason, attempt, generation, grove_seq AS groveSeq, changes_json AS changes,
    actor_json AS actor, state, started_at AS startedAt, finished_at AS finishedAt, duration_ms AS durationMs,
    exit_code AS exitCode, signal, restart_begun AS restartBegun, detail, output, checks_json AS checks
  FROM app_operations`;

/** Largest part of a check's output that is stored. */
const checkOutputBytesMax = 2_048;

// g[impl apps.history]
export function operationsTable({ durable, relaxed: connection }: Connections) {
  const one = connection.prepare<OperationColumns>(`${selectSql} WHERE id = ?`);
  const newest = connection.prepare<OperationColumns>(
    `${selectSql} WHERE app_name = ? ORDER BY id DESC ${limitSql}`,
  );
  const running = connection.prepare<OperationColumns>(`${selectSql} WHERE state = 'running' ORDER BY id`);
  const interrupt = connection.prepare(
    `UPDATE app_operations SET state = 'interrupted', finished_at = ?,
       detail = 'the node ended while it ran' WHERE state = 'running'`,
  );
  const noteRestart = connection.prepare('UPDATE app_operations SET restart_begun = 1 WHERE id = ?');
  const noteExit = connection.prepare(
    'UPDATE app_operations SET exit_code = 0, restart_begun = ? WHERE id = ?',
  );
  const read = ({ checks, ...columns }: OperationColumns): OperationRow => ({
    ...columns,
    changes: parseJson<readonly OperationChange[]>(columns.changes, connection.path),
    actor: parseJson<RequestActor>(columns.actor, connection.path),
    restartBegun: columns.restartBegun === 1,
    ...(checks !== null && { checks: parseJson<readonly CheckResult[]>(checks, connection.path) }),
  });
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
   * A command that restarts the node's own unit ends the node. Counting the restart as done prevents an
   * endless series of restarts.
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
      running: () => new Map(running.all().map(({ app, kind }) => [app, kind])),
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
      const known = parseJson<readonly CheckResult[]>(one.get(id)?.checks ?? '[]', connection.path);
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
  } satisfies Partial<Declared<AppStore>>;
}

function finishing(connection: Writer): AppStore['finishOperation'] {
  const finish = connection.prepare<{ readonly generation: number }>(
    `UPDATE app_operations SET state = @state, finished_at = @at, duration_ms = @durationMs, exit_code = @exitCode,
       signal = @signal, detail = @detail, output = @output WHERE id = @id AND app_name = @app AND state = 'running'
     RETURNING generation`,
  );
  const fail = connection.prepare(
    `UPDATE apps SET last_error = @detail, failed_step = @step, failed_exit_code = nullif(@exitCode, 0),
       phase_json = ${resumedSql} WHERE name = @app`,
  );
  const markApplied = appliedWriter(connection);
  const writeSafety = safetyWriter(connection);

  return (end) => {
    connection.write(() => {
      const { id, app, state, detail, step = null, safety, ...how } = end;
      const finished = finish.get({ id, app, state, detail, ...how });
      if (finished === undefined) return;
      if (safety !== undefined) writeSafety(app, safety);
      // Values cannot change during an operation, so the app's current values are those that the command
      // received.
      else if (state === 'succeeded') markApplied(app, finished.generation);
      else fail.run({ app, detail: detail ?? 'failed', step, exitCode: how.exitCode });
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
     VALUES (@app, @kind, @reason, @attempt, @generation, @groveSeq, @changes, @actor, 'running', @at)
     RETURNING id`,
  );
  const prune = connection.prepare(
    `DELETE FROM app_operations WHERE app_name = @app AND id <=
       (SELECT id FROM app_operations WHERE app_name = @app ORDER BY id DESC LIMIT 1 OFFSET ${operationsPerAppMax})`,
  );

  return (app, operation, at) => {
    const row = insert.get({
      ...operation,
      app,
      at,
      changes: JSON.stringify(operation.changes),
      actor: JSON.stringify(operation.actor),
    });
    prune.run({ app });
    return row?.id ?? 0;
  };
}
