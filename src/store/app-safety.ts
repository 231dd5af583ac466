/** The columns of `apps` about trials, undone changes and holds, and the moment at which values become the last good ones. */
import { type AppDefinition, type AppSafety, noSafety, restMs } from '../apps/rules/index.ts';
import type { AppSafetyRow, AppStore, SafetyChange } from '../ports/app-store.ts';
import type { Connections, Writer } from './database.ts';
import { parseJson } from './encoding.ts';

interface SafetyColumns {
  readonly app: string;
  readonly safety_json: string | null;
  /** `[restart, rest_ms, spread_ms, confirm, check]` of the definition. */
  readonly times_json: string;
  readonly isPending: number;
}

type Times = [
  AppDefinition['restart'],
  number | null,
  number | null,
  AppDefinition['confirm'] | null,
  AppDefinition['check'] | null,
];

/** How long a good change of this app keeps the apps waiting that change one at a time; null when it is none of them. */
function turnMsOf([, , , confirm, check]: Times): number | null {
  return check === null && confirm?.link !== true ? null : (confirm?.for_ms ?? 0);
}

export function safetyTable({
  durable,
  relaxed,
}: Connections): Pick<AppStore, 'changeSafety' | 'safety' | 'noteInherited'> {
  const write = safetyWriter(durable);
  const inherit = relaxed.prepare('UPDATE apps SET inherited = ? WHERE name = ?');
  const rows = durable.prepare<SafetyColumns>(
    `SELECT name AS app, safety_json,
       json_extract(definition_json, '$.restart', '$.rest_ms', '$.spread_ms', '$.confirm', '$.check') AS times_json,
       EXISTS (SELECT 1 FROM grove_mapping_progress WHERE app_name = name AND pending_seq IS NOT NULL) AS isPending
     FROM apps WHERE safety_json IS NOT NULL OR times_json != '[null,null,null,null,null]' ORDER BY name`,
  );
  const untold = durable.prepare<{ readonly name: string }>(
    `SELECT DISTINCT grove_param_name AS name FROM grove_param_mappings AS mapping
       JOIN app_params ON app_params.app_name = mapping.app_name AND app_params.name = app_param_name
       JOIN apps ON apps.name = mapping.app_name
     WHERE mapping.app_name = ? AND app_params.generation > told_generation ORDER BY 1`,
  );

  function readAll(): AppSafetyRow[] {
    const found = rows.all().map((row) => ({ row, times: parseJson<Times>(row.times_json, durable.path) }));
    const turnsMs = found.reduce((sum, { times }) => sum + (turnMsOf(times) ?? 0), 0);
    return found.map(({ row, times }) => toRow(row, times, turnsMs - (turnMsOf(times) ?? turnsMs)));
  }

  /** `queuedMs`: the turns of other apps that it may have to wait for. */
  function toRow(
    { app, safety_json, isPending }: SafetyColumns,
    times: Times,
    queuedMs: number,
  ): AppSafetyRow {
    const { trial, undone, hold } =
      safety_json === null ? noSafety : parseJson<AppSafety>(safety_json, durable.path);
    const [restart, rest, spread, confirm] = times;
    const cause = isPending === 1 ? undefined : undone?.cause;
    return {
      app,
      undone:
        cause === undefined
          ? null
          : { step: cause.step, reason: cause.message, params: untold.all(app).map(({ name }) => name) },
      isHeldByOperator: hold !== null,
      isOnProbation: trial?.phase === 'probation',
      takesMs: (rest ?? restMs({ restart })) + (spread ?? 0) + queuedMs + (confirm?.within_ms ?? 0),
    };
  }

  return {
    changeSafety: (app, change) => durable.write(() => write(app, change)),
    safety: readAll,
    noteInherited: (app, differences) => {
      inherit.run(differences?.join('\n') ?? null, app);
    },
  };
}

/** Part of a transaction. */
export function safetyWriter(connection: Writer): (app: string, change: SafetyChange) => void {
  const save = connection.prepare('UPDATE apps SET safety_json = ? WHERE name = ?');
  const fail = connection.prepare(
    'UPDATE apps SET last_error = ?, failed_step = ?, failed_exit_code = ? WHERE name = ?',
  );
  const hold = connection.prepare('UPDATE apps SET held = ? WHERE name = ?');
  const tell = toldWriter(connection);
  return (app, { safety, failure, held, told }) => {
    const isEmpty = Object.values(safety).every((part) => part === null);
    save.run(isEmpty ? null : JSON.stringify(safety), app);
    if (failure !== undefined)
      fail.run(failure?.message ?? null, failure?.step ?? null, failure?.exitCode ?? null, app);
    if (held !== undefined) hold.run(held, app);
    if (told !== undefined) tell(app, told);
  };
}

/** Part of a transaction: the app has the values of this generation, and they are good. */
export function toldWriter(connection: Writer): (app: string, generation: number) => void {
  const succeed = connection.prepare(
    `UPDATE apps SET installed = 1, attempts = 0, last_error = NULL, owed = NULL, held = NULL, has_good_values = 1,
       inherited = NULL, told_generation = @generation WHERE name = @app`,
  );
  const tellValues = connection.prepare(
    'UPDATE app_params SET told_value = value WHERE app_name = @app AND generation <= @generation',
  );
  return (app, generation) => {
    succeed.run({ app, generation });
    tellValues.run({ app, generation });
  };
}
