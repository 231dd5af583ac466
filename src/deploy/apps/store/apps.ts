/** `apps` and `app_params`: the definitions and values of the apps on this node. */

import { assert } from '../../../node/protocol/index.ts';
import type { Connections, Writer } from '../../../node/store/database.ts';
import { parseJson } from '../../../node/store/encoding.ts';
import { type Declared, reads, write } from '../../../node/store/write-needs.ts';
import type {
  AppChange,
  AppFileRow,
  AppParamRow,
  AppRow,
  AppStore,
  FilesState,
  NewAppRow,
} from '../ports/app-store.ts';
import type { AssignedText } from '../ports/signed-apps.ts';
import type { AppDefinition, AppStepName, PendingRunReason } from '../rules/app-types.ts';
import {
  type AppHold,
  type AppPhase,
  appsMax,
  endedByLeader,
  type LastGoodCopy,
  type MigrationCause,
  type NodeEndings,
  type RestoredApp,
} from '../rules/index.ts';
import { listingTable, runsTakenSql } from './app-listing.ts';
import { operationsTable, operationWriter } from './app-operations.ts';
import { resumedSql, safetyTable, safetyWriter } from './app-safety.ts';
import { assignmentsTable } from './assignments.ts';
import {
  earlierSecretsTable,
  formerSecretsWriter,
  leftSecretsWriter,
  replacedSecretsWriter,
} from './earlier-secrets.ts';
import { type MappingsTable, progressWriter } from './mappings.ts';

interface AppColumns {
  readonly definition_json: string;
  readonly installed: number;
  readonly generation: number;
  readonly told_generation: number;
  readonly attempts: number;
  readonly last_error: string | null;
  readonly created_at: string;
  readonly revision: number;
  readonly owed: PendingRunReason | null;
  readonly files_state: FilesState;
  readonly difference: string | null;
  readonly failed_step: AppStepName | null;
  readonly has_good_values: number;
  readonly is_retry_due: number;
  readonly is_restart_due: number;
  readonly phase_json: string;
  readonly hold_json: string | null;
  readonly last_good_json: string | null;
  readonly tried_params_json: string;
  readonly prepared: string | null;
  readonly confirmed_json: string | null;
  readonly migrates_after: MigrationCause | null;
  readonly endings_json: string | null;
  readonly restored_json: string | null;
  readonly inherited: string | null;
}

/** The stored answer to an offer becomes stale when the app changes. */
const forgetOfferSql = 'DELETE FROM app_offers WHERE app_name = ?';

// g[impl apps.store]
export function appsTable(
  connections: Connections,
  mappings: MappingsTable,
  assigned: () => readonly AssignedText[],
): Declared<AppStore> {
  const { durable, relaxed } = connections;
  const insert = durable.prepare(
    `INSERT INTO apps (name, definition_json, installed, generation, told_generation, attempts, last_error, created_at, signed_value)
     VALUES (@name, @definitionJson, @installed, @generation, @appliedGeneration, @attempts, @lastError, @createdAt, @signedValue)`,
  );
  const remove = durable.prepare('DELETE FROM apps WHERE name = ?');
  const removeMappings = durable.prepare('DELETE FROM grove_param_mappings WHERE app_name = ?');
  const count = durable.prepare<{ readonly apps: number }>('SELECT count(*) AS apps FROM apps');
  const setPendingRun = relaxed.prepare('UPDATE apps SET owed = @reason WHERE name = @app');
  const noteFailure = relaxed.prepare(
    'UPDATE apps SET attempts = attempts + 1, last_error = ?, failed_step = NULL, failed_exit_code = NULL WHERE name = ?',
  );
  const rewrite = durable.prepare(
    'UPDATE app_params SET value = @value, told_value = iif(@isDelivered, @value, told_value) WHERE app_name = @app AND name = @name',
  );
  const writeProgress = progressWriter(durable);
  const leaveSecrets = leftSecretsWriter(durable);
  const keepFormerSecrets = formerSecretsWriter(durable);
  const forgetOffer = durable.prepare(forgetOfferSql);
  const insertApp = (row: NewAppRow) => {
    const { definition, generation, appliedGeneration, attempts, lastError, createdAt } = row;
    insert.run({
      name: definition.name,
      definitionJson: JSON.stringify(definition),
      installed: row.installed ? 1 : 0,
      generation,
      appliedGeneration,
      attempts,
      lastError,
      createdAt,
      signedValue: definition.signed?.value ?? null,
    });
    const mapped = Object.entries(definition.follow ?? {}).map(([appParam, groveParam]) => ({
      appParam,
      groveParam,
    }));
    writeProgress({ app: definition.name, map: null, progress: [], mapped });
    assert((count.get()?.apps ?? 0) <= appsMax, `a node has at most ${appsMax} apps`);
  };
  const deleteApp = (name: string) => {
    leaveSecrets(name, []);
    keepFormerSecrets(name);
    removeMappings.run(name);
    forgetOffer.run(name);
    remove.run(name);
  };
  const changeDurably = changeWriter(durable);
  const changeRelaxed = changeWriter(relaxed);
  const { clear: _clear, markChanged: _markChanged, markJoined: _markJoined, ...ofMappings } = mappings;

  return {
    ...reads({ ...readApps(durable), ...earlierSecretsTable(durable) }),
    ...operationsTable(connections),
    ...safetyTable(connections),
    ...ofMappings,
    ...filesTable(relaxed),
    listing: reads(listingTable(relaxed)),
    assignments: assignmentsTable(durable, {
      assigned,
      insertApp,
      deleteApp,
      markMissed: mappings.markMissed,
    }),
    createApp: write('recovery-file', (row) => durable.write(() => insertApp(row))),
    removeApp: write('recovery-file', (name) => durable.write(() => deleteApp(name))),
    changeApp: write('recovery-file', (change) =>
      change.durable ? changeDurably(change) : changeRelaxed(change),
    ),
    rewriteValue: write('plain', (app, param, isDelivered) => {
      rewrite.run({ app, ...param, isDelivered: Number(isDelivered) });
    }),
    noteFailure: write('plain', (app, detail) => {
      noteFailure.run(detail, app);
    }),
    setPendingRun: write('plain', (app, reason) => {
      setPendingRun.run({ app, reason });
    }),
  };
}

function readApps(connection: Writer) {
  const columns = `definition_json, installed, generation, told_generation, attempts, last_error, created_at,
    revision, owed, files_state, difference, failed_step, has_good_values, is_retry_due, is_restart_due, inherited,
    phase_json, hold_json, last_good_json, tried_params_json, prepared, confirmed_json, migrates_after, endings_json, restored_json`;
  const all = connection.prepare<AppColumns>(`SELECT ${columns} FROM apps ORDER BY name`);
  const one = connection.prepare<AppColumns>(`SELECT ${columns} FROM apps WHERE name = ?`);
  const count = connection.prepare<{ readonly apps: number }>('SELECT count(*) AS apps FROM apps');
  const values = connection.prepare<AppParamRow>(
    'SELECT name, value, told_value AS appliedValue, generation FROM app_params WHERE app_name = ? ORDER BY name',
  );
  const namesWhere = (condition: string) => {
    const names = connection.prepare<{ readonly name: string }>(
      `SELECT name FROM apps WHERE ${condition} ORDER BY name`,
    );
    return () => names.all().map(({ name }) => name);
  };
  // `instr` spares most definitions the parsing.
  const windows = connection.prepare<{ readonly app: string; readonly param: string }>(
    `SELECT name AS app, definition_json ->> 'window' AS param FROM apps
     WHERE instr(definition_json, '"window":') AND param IS NOT NULL ORDER BY name`,
  );
  const following = connection.prepare<{ readonly app: string; readonly installed: number }>(
    'SELECT name AS app, installed FROM apps WHERE name IN (SELECT app_name FROM grove_param_mappings) ORDER BY name',
  );
  const failing = connection.prepare<
    Omit<ReturnType<AppStore['failingApps']>[number], 'installed' | 'held'> &
      Record<'installed' | 'isHeld', number>
  >(
    `SELECT name AS app, installed, phase_json ->> 'is' = 'stopped' AS isHeld, attempts, last_error AS lastError,
       failed_step AS step, failed_exit_code AS exitCode
     FROM apps WHERE last_error IS NOT NULL AND (failed_step IS NULL OR failed_step = 'prepare' OR isHeld OR NOT EXISTS (
       SELECT 1 FROM grove_mapping_progress WHERE app_name = apps.name AND pending_seq IS NOT NULL))
       AND NOT (is_retry_due AND coalesce(phase_json ->> '$.resumes.is', phase_json ->> 'is') = 'undone')
     ORDER BY name`,
  );

  return {
    failingApps: () =>
      failing
        .all()
        .map(({ isHeld, ...row }) => ({ ...row, installed: row.installed === 1, held: isHeld === 1 })),
    apps: untilNextWrite(connection, () => all.all().map((row) => toApp(row, connection.path))),
    app: (name) => {
      const row = one.get(name);
      return row === undefined ? null : toApp(row, connection.path);
    },
    appsCount: () => count.get()?.apps ?? 0,
    values: (app) => values.all(app),
    untoldApps: namesWhere('installed = 1 AND (told_generation < generation OR owed IS NOT NULL)'),
    windowParams: () => windows.all(),
    dueRetries: namesWhere('is_retry_due'),
    dueRestarts: namesWhere('is_restart_due'),
    dueResumes: namesWhere(`hold_json ->> 'until' = '${endedByLeader}'`),
    differingApps: namesWhere("files_state = 'differs' AND owed IS NULL AND last_error IS NULL"),
    followingApps: () => following.all().map(({ app, installed }) => ({ app, installed: installed === 1 })),
  } satisfies Partial<AppStore>;
}

/** One transaction: the mapping, the values, what the mappings took, and what will be run. */
function changeWriter(connection: Writer): (change: AppChange) => number | null {
  const setValue = connection.prepare(
    `INSERT INTO app_params (app_name, name, value, told_value, generation)
     VALUES (@app, @name, @value, NULL, @generation)
     ON CONFLICT (app_name, name) DO UPDATE SET value = excluded.value, generation = excluded.generation`,
  );
  const raise = connection.prepare(
    `UPDATE apps SET generation = @generation, attempts = attempts + @begun, owed = coalesce(@pendingRun, owed),
       phase_json = iif(@begun, ${resumedSql}, phase_json) WHERE name = @app`,
  );
  const markApplied = connection.prepare(
    `UPDATE apps SET told_generation = generation, attempts = 0, last_error = NULL, owed = NULL,
       phase_json = ${resumedSql}, ${runsTakenSql} WHERE name = ?`,
  );
  const markValuesApplied = connection.prepare('UPDATE app_params SET told_value = value WHERE app_name = ?');
  const keepSecrets = replacedSecretsWriter(connection);
  const redefine = redefinitionWriter(connection);
  const writeProgress = progressWriter(connection);
  const begin = operationWriter(connection);
  const writeSafety = safetyWriter(connection);

  return (change) =>
    connection.write(() => {
      const { app, generation, values, isApplied, operation, at, pendingRun = null } = change;
      keepSecrets(app, change.replacedSecrets ?? []);
      redefine(change);
      writeProgress({ ...change, ...change.redefined });
      for (const { name, value } of values) setValue.run({ app, name, value, generation });
      const known = raise.run({ app, generation, begun: operation === null ? 0 : 1, pendingRun });
      assert(known === 1, `the app ${app} is there when it changes`);
      if (change.safety !== undefined) writeSafety(app, change.safety);
      if (isApplied) {
        markApplied.run(app);
        markValuesApplied.run(app);
      }
      return operation === null ? null : begin(app, operation, at);
    });
}

/** Part of a change's transaction: another definition, and what goes with it. */
function redefinitionWriter(connection: Writer): (change: AppChange) => void {
  const define = connection.prepare(
    `UPDATE apps SET definition_json = @definitionJson, installed = @installed, revision = revision + 1,
       inherited = NULL, signed_value = @definitionJson ->> '$.signed.value'
     WHERE name = @app`,
  );
  const forgetOffer = connection.prepare(forgetOfferSql);
  const drop = connection.prepare('DELETE FROM app_params WHERE app_name = ? AND name = ?');
  const files = connection.prepare<{ readonly target: string }>(
    'SELECT target FROM app_files WHERE app_name = ?',
  );
  const forgetFile = connection.prepare('DELETE FROM app_files WHERE app_name = ? AND target = ?');
  const leaveSecrets = leftSecretsWriter(connection);

  return ({ app, redefined }) => {
    if (redefined === undefined) return;
    const { definition, installed, dropped } = redefined;
    const targets = definition.render.map(({ target }) => target);
    leaveSecrets(app, targets);
    define.run({ app, definitionJson: JSON.stringify(definition), installed: installed ? 1 : 0 });
    forgetOffer.run(app);
    for (const name of dropped) drop.run(app, name);
    for (const { target } of files.all(app)) if (!targets.includes(target)) forgetFile.run(app, target);
  };
}

// g[impl apps.files-kept]
function filesTable(connection: Writer) {
  const files = connection.prepare<AppFileRow>(
    'SELECT target, seal, made_from AS madeFrom FROM app_files WHERE app_name = ? ORDER BY target',
  );
  const save = connection.prepare(
    `INSERT INTO app_files (app_name, target, seal, made_from) SELECT @app, @target, @seal, @madeFrom
       WHERE EXISTS (SELECT 1 FROM apps WHERE name = @app)
     ON CONFLICT (app_name, target) DO UPDATE SET seal = excluded.seal, made_from = excluded.made_from`,
  );
  const note = connection.prepare(
    `UPDATE apps SET files_state = @state, difference = @difference
     WHERE name = @app AND (files_state IS NOT @state OR difference IS NOT @difference)`,
  );
  const forget = connection.prepare(
    "UPDATE apps SET files_state = 'unseen', difference = NULL WHERE files_state IS NOT 'unseen'",
  );
  return {
    ...reads({ files: (app: string) => files.all(app) }),
    saveFile: write('plain', (app, file) => {
      save.run({ app, ...file });
    }),
    noteFiles: write('plain', (app, state, difference) => {
      note.run({ app, state, difference });
    }),
    forgetFilesSeen: write('plain', () => {
      forget.run();
    }),
  } satisfies Partial<Declared<AppStore>>;
}

/**
 * Caches a read until any row changes: status, rollout and lists each need all apps, and a thousand take 12
 * ms. The garbage collector may take the result, so that a node at rest does not keep every template in
 * memory. Not for reads inside a transaction.
 */
function untilNextWrite<Result extends object>(connection: Writer, read: () => Result): () => Result {
  const writes = connection.prepare<{ readonly count: number }>('SELECT total_changes() AS count');
  let cached: { readonly count: number | undefined; readonly result: WeakRef<Result> } | null = null;
  return () => {
    const count = writes.get()?.count;
    const result = (cached?.count === count ? cached?.result.deref() : undefined) ?? read();
    cached = { count, result: new WeakRef(result) };
    return result;
  };
}

function toApp(columns: AppColumns, path: string): AppRow {
  const phase = parseJson<AppPhase>(columns.phase_json, path);
  const hold = columns.hold_json === null ? null : parseJson<AppHold>(columns.hold_json, path);
  return {
    definition: parseJson<AppDefinition>(columns.definition_json, path),
    installed: columns.installed === 1,
    generation: columns.generation,
    appliedGeneration: columns.told_generation,
    attempts: columns.attempts,
    lastError: columns.last_error,
    createdAt: columns.created_at,
    revision: columns.revision,
    pendingRun: columns.owed,
    filesState: columns.files_state,
    difference: columns.difference,
    failedStep: columns.last_error === null ? null : columns.failed_step,
    hasGoodValues: columns.has_good_values === 1,
    ...(columns.is_retry_due === 1 && { isRetryDue: true }),
    ...(columns.is_restart_due === 1 && { isRestartDue: true }),
    phase,
    hold,
    lastGood: columns.last_good_json === null ? null : parseJson<LastGoodCopy>(columns.last_good_json, path),
    triedParams: parseJson<readonly string[]>(columns.tried_params_json, path),
    prepared: columns.prepared,
    ...(columns.confirmed_json !== null && { confirmed: parseJson<string[]>(columns.confirmed_json, path) }),
    ...(columns.migrates_after !== null && { migratesAfter: columns.migrates_after }),
    ...(columns.endings_json !== null && { endings: parseJson<NodeEndings>(columns.endings_json, path) }),
    ...(columns.restored_json !== null && { restored: parseJson<RestoredApp>(columns.restored_json, path) }),
    inherited:
      columns.inherited === null ? null : columns.inherited.split('\n').filter((line) => line !== ''),
  };
}
