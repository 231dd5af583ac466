/**
 * The columns of `apps` with the phase, the hold and the last good state, and the writing of one step of an
 * app.
 */

import type { Connections, SqlParameter, Writer } from '../../../node/store/database.ts';
import { parseJson } from '../../../node/store/encoding.ts';
import { type Declared, reads, write } from '../../../node/store/write-needs.ts';
import type { DeployCommit } from '../../ports/deploy-commit.ts';
import type { AppSafetyRow, AppStore } from '../ports/app-store.ts';
import {
  type AppDefinition,
  type AppPhase,
  endedByLeader,
  fieldsWith,
  type LastGoodCopy,
  needsPrepare,
  type PhaseChange,
  prepareTakesMs,
  putBackIn,
  restMs,
  withConfirmed,
} from '../rules/index.ts';
import { runsTakenSql, takenSeqSql } from './app-listing.ts';

interface SafetyColumns {
  readonly app: string;
  readonly phase_json: string;
  readonly hold_json: string | null;
  /** `[restart, rest_ms, spread_ms, confirm, check]` of the definition. */
  readonly times_json: string;
  /** The definition of an app with `prepare`. */
  readonly preparing_json: string | null;
  readonly prepared: string | null;
  readonly isPending: number;
}

type Times = [
  AppDefinition['restart'],
  number | null,
  number | null,
  AppDefinition['confirm'] | null,
  AppDefinition['check'] | null,
];

/**
 * How long a good change of this app keeps the apps waiting that change one at a time; null when it is none
 * of them.
 */
function turnMsOf([, , , confirm, check]: Times): number | null {
  return check === null && confirm?.link !== true ? null : (confirm?.for_ms ?? 0);
}

export function safetyTable({ durable, relaxed }: Connections) {
  const writeSafety = safetyWriter(durable);
  const inherit = relaxed.prepare('UPDATE apps SET inherited = ? WHERE name = ?');
  const preparing = fieldsWith('role', 'prepare').map((field) => `definition_json -> '${field}'`);
  const rows = durable.prepare<SafetyColumns>(
    `SELECT name AS app, phase_json, hold_json,
       json_extract(definition_json, '$.restart', '$.rest_ms', '$.spread_ms', '$.confirm', '$.check') AS times_json,
       iif(coalesce(${preparing.join(', ')}) IS NULL, NULL, definition_json) AS preparing_json, prepared,
       is_retry_due OR EXISTS (SELECT 1 FROM grove_mapping_progress WHERE app_name = name AND pending_seq IS NOT NULL) AS isPending
     FROM apps WHERE phase_json ->> 'is' != 'settled' OR hold_json IS NOT NULL
       OR preparing_json IS NOT NULL OR times_json != '[null,null,null,null,null]' ORDER BY name`,
  );
  const undelivered = durable.prepare<{ readonly name: string }>(
    `SELECT DISTINCT grove_param_name AS name FROM grove_param_mappings AS mapping
       JOIN app_params ON app_params.app_name = mapping.app_name AND app_params.name = app_param_name
       JOIN apps ON apps.name = mapping.app_name
     WHERE mapping.app_name = ? AND app_params.generation > told_generation
       AND (value IS NOT told_value OR last_good_json -> 'later' IS NULL) ORDER BY 1`,
  );

  function readAll(): AppSafetyRow[] {
    const found = rows.all().map((row) => ({
      row,
      times: parseJson<Times>(row.times_json, durable.path),
      prepareMs: prepareMsOf(row),
    }));
    const turnsMs = found.reduce((sum, { times }) => sum + (turnMsOf(times) ?? 0), 0);
    const preparesMs = found.reduce((sum, { prepareMs }) => sum + prepareMs, 0);
    return found.map(({ row, times, prepareMs }) =>
      toRow(row, times, turnsMs - (turnMsOf(times) ?? turnsMs) + (prepareMs > 0 ? preparesMs : 0)),
    );
  }

  // g[impl apps.prepare]
  /** The time-out of a `prepare` that has yet to succeed. */
  function prepareMsOf({ preparing_json, prepared }: SafetyColumns): number {
    if (preparing_json === null) return 0;
    const definition = parseJson<AppDefinition>(preparing_json, durable.path);
    return needsPrepare({ definition, prepared }) ? prepareTakesMs(definition) : 0;
  }

  /** `queuedMs`: how long the app may have to wait for the runs of other apps and for each `prepare`. */
  function toRow(
    { app, phase_json, hold_json, isPending }: SafetyColumns,
    times: Times,
    queuedMs: number,
  ): AppSafetyRow {
    const phase = parseJson<AppPhase>(phase_json, durable.path);
    const [restart, rest, spread, confirm] = times;
    const cause = isPending === 1 ? undefined : putBackIn(phase)?.cause;
    return {
      app,
      undone:
        cause === undefined
          ? null
          : { step: cause.step, reason: cause.message, params: undelivered.all(app).map(({ name }) => name) },
      isHeldByOperator: hold_json !== null,
      isOnProbation: phase.is === 'probation',
      isUndoing: phase.is === 'undoing',
      takesMs: (rest ?? restMs({ restart })) + (spread ?? 0) + queuedMs + (confirm?.within_ms ?? 0),
      ...(confirm && { withinMs: confirm.within_ms }),
    };
  }

  return {
    ...reads({ safety: readAll }),
    changeSafety: write('recovery-file', (app, change) => durable.write(() => writeSafety(app, change))),
    noteInherited: write('plain', (app, differences) => {
      inherit.run(differences?.join('\n') ?? null, app);
    }),
  } satisfies Partial<Declared<AppStore>>;
}

/** Part of a transaction. */
export function safetyWriter(connection: Writer): (app: string, change: PhaseChange) => void {
  const writeColumns = columnsWriter(connection);
  const fail = connection.prepare(
    'UPDATE apps SET last_error = ?, failed_step = ?, failed_exit_code = ? WHERE name = ?',
  );
  const markWantedApplied = wantedWriter(connection);
  const putBack = putBackWriter(connection);
  const accept = acceptWriter(connection);
  const dropLastGood = connection.prepare(
    'UPDATE apps SET has_good_values = 0, last_good_json = NULL, good_seq = NULL, runs_seq = NULL WHERE name = ?',
  );

  return (app, change) => {
    const { failure, runsWith, isLastGood } = change;
    writeColumns(app, change);
    if (failure !== undefined)
      fail.run(failure?.message ?? null, failure?.step ?? null, failure?.exitCode ?? null, app);
    if (runsWith === 'wanted') markWantedApplied(app, null);
    if (runsWith === 'last-good') putBack(app);
    if (change.restored?.isOutdated) dropLastGood.run(app);
    if (isLastGood) accept(app);
  };
}

/** Writes the fields of a step that each have a column. */
function columnsWriter(connection: Writer): (app: string, change: PhaseChange) => void {
  const column = (name: string, encode = (value: unknown) => value as SqlParameter) => {
    const update = connection.prepare(`UPDATE apps SET ${name} = ? WHERE name = ?`);
    return (app: string, value: unknown) => update.run(value === null ? null : encode(value), app);
  };
  const columns = {
    phase: column('phase_json', JSON.stringify),
    hold: column('hold_json', JSON.stringify),
    lastGood: column('last_good_json', JSON.stringify),
    triedParams: column('tried_params_json', JSON.stringify),
    endings: column('endings_json', JSON.stringify),
    restored: column('restored_json', JSON.stringify),
    confirmed: column('confirmed_json', JSON.stringify),
    isRetryDue: column('is_retry_due', Number),
    isRestartDue: column('is_restart_due', Number),
    prepared: column('prepared'),
    migratesAfter: column('migrates_after'),
    attempts: column('attempts'),
  };
  return (app, change) => {
    for (const field of Object.keys(columns) as (keyof typeof columns)[])
      if (change[field] !== undefined) columns[field](app, change[field]);
  };
}

/** Part of the transaction of the payload that asks for the retry or the restart. */
export function retriesWriter(connection: Writer): (commit: DeployCommit) => void {
  const markRetry = connection.prepare('UPDATE apps SET is_retry_due = 1 WHERE name = ?');
  const markRestart = connection.prepare('UPDATE apps SET is_restart_due = 1 WHERE name = ?');
  const endHold = connection.prepare(
    `UPDATE apps SET hold_json = json_set(hold_json, '$.until', '${endedByLeader}') WHERE name = ?`,
  );
  return ({ retriedApps = [], restartedApps = [], resumedApps = [] }) => {
    for (const app of retriedApps) markRetry.run(app);
    for (const app of restartedApps) markRestart.run(app);
    for (const app of resumedApps) endHold.run(app);
  };
}

/** The app's definition and the values that it was given become its last good state. */
function acceptWriter(connection: Writer): (app: string) => void {
  const read = connection.prepare<{ readonly json: string }>(
    `SELECT json_array(json(confirmed_json), last_good_json -> 'definition', json(definition_json)) AS json FROM apps WHERE name = ?`,
  );
  const accept = connection.prepare(
    `UPDATE apps SET has_good_values = 1, last_good_json = NULL, restored_json = NULL, good_seq = runs_seq, confirmed_json = nullif(?, '[]')
     WHERE name = ?`,
  );
  return (app) => {
    const row = read.get(app);
    if (row === undefined) return;
    const [marks, earlier, definition] = parseJson<[string[] | null, AppDefinition | null, AppDefinition]>(
      row.json,
      connection.path,
    );
    // The earlier definition has no mark yet if Grove 0.7.0 or older has confirmed it.
    const confirmed = withConfirmed(withConfirmed(marks ?? [], earlier), definition);
    accept.run(JSON.stringify(confirmed), app);
  };
}

/** SQL for an app's phase after it is resumed. */
export const resumedSql = "iif(phase_json ->> 'is' = 'stopped', phase_json -> 'resumes', phase_json)";

/** Part of a transaction: the app has the values of this generation, and they are good. */
export function appliedWriter(connection: Writer): (app: string, generation: number) => void {
  const markWantedApplied = wantedWriter(connection);
  const accept = acceptWriter(connection);
  return (app, generation) => {
    markWantedApplied(app, generation);
    accept(app);
  };
}

/** The app has the values of this generation; null stands for its newest. */
function wantedWriter(connection: Writer): (app: string, generation: number | null) => void {
  const succeed = connection.prepare(
    `UPDATE apps SET installed = 1, attempts = 0, last_error = NULL, owed = NULL, phase_json = ${resumedSql},
       inherited = NULL, told_generation = coalesce(@generation, generation), ${runsTakenSql} WHERE name = @app`,
  );
  const markValuesApplied = connection.prepare(
    'UPDATE app_params SET told_value = value WHERE app_name = @app AND generation <= coalesce(@generation, generation)',
  );
  return (app, generation) => {
    succeed.run({ app, generation });
    markValuesApplied.run({ app, generation });
  };
}

/** After an undo. Tried values counted as delivered, and so did a definition that came during their trial. */
function putBackWriter(connection: Writer): (app: string) => void {
  const read = connection.prepare<{ readonly copy: string | null; readonly params: string }>(
    `SELECT last_good_json AS copy, definition_json -> 'params' AS params FROM apps
     WHERE name = ? AND (last_good_json IS NOT NULL OR has_good_values = 0)`,
  );
  const rewind = connection.prepare(
    `UPDATE apps SET told_generation = @generation, owed = coalesce(owed, iif(revision > @revision, 'definition', NULL)),
       runs_seq = iif(has_good_values, good_seq, NULL) WHERE name = @app`,
  );
  const setAppliedValue = connection.prepare(
    'UPDATE app_params SET told_value = ? WHERE app_name = ? AND name = ?',
  );
  // An earlier definition that has taken all later values runs the values of their version.
  const advance = connection.prepare(
    `UPDATE apps SET runs_seq = ${takenSeqSql}, good_seq = ${takenSeqSql} WHERE name = ?
       AND NOT EXISTS (SELECT 1 FROM app_params WHERE app_name = apps.name AND value IS NOT told_value)`,
  );
  return (app) => {
    const row = read.get(app);
    if (row === undefined) return;
    const copy = row.copy === null ? null : parseJson<LastGoodCopy>(row.copy, connection.path);
    rewind.run({ app, generation: copy?.generation ?? 1, revision: copy?.revision ?? null });
    for (const { name, secret } of parseJson<AppDefinition['params']>(row.params, connection.path))
      setAppliedValue.run(
        copy?.sealed.includes(name) === secret ? (copy.values[name] ?? null) : null,
        app,
        name,
      );
    if (copy?.later !== undefined) advance.run(app);
  };
}
