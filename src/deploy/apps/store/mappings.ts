/**
 * `grove_param_mappings` and the row beside each: which app param follows which grove param, and how far it
 * has come.
 */

import type { StoredParamRow } from '../../../node/ports/store.ts';
import { assert } from '../../../node/protocol/index.ts';
import type { Writer } from '../../../node/store/database.ts';
import { bytesToUuid } from '../../../node/store/encoding.ts';
import { reads, write } from '../../../node/store/write-needs.ts';
import type {
  AppChange,
  AppRedefinition,
  AppStore,
  MappingRow,
  PendingMapping,
  PendingNotice,
} from '../ports/app-store.ts';
import { allowsEmptyList, mappingsMax } from '../rules/index.ts';

export type MappingsTable = ReturnType<typeof mappingsTable>;

const mappingColumns = `app_name AS app, app_param_name AS appParam, grove_param_name AS groveParam,
  applied_seq AS appliedSeq, pending_seq AS pendingSeq, misfit`;
const joined = 'grove_param_mappings JOIN grove_mapping_progress USING (app_name, app_param_name)';

const countSql = 'SELECT count(*) AS mappings FROM grove_param_mappings';
const removeSql = 'DELETE FROM grove_param_mappings WHERE app_name = ? AND app_param_name = ?';
const followable = '(SELECT * FROM grove_params UNION ALL SELECT * FROM grove_facts) AS followed';

/**
 * A column of what a mapping follows. For a join SQLite would copy both tables, whereas a subquery uses their
 * keys.
 */
function followedColumn(column: 'name' | 'version_seq'): string {
  return `(SELECT followed.${column} FROM ${followable} WHERE followed.name = grove_param_name)`;
}

// g[impl healing.followed-values]
/** `verified` gives a param as it was projected from the payload. */
export function mappingsTable(durable: Writer, verified: (name: string) => StoredParamRow | undefined) {
  const remove = durable.prepare(removeSql);
  const clear = durable.prepare(
    'UPDATE grove_mapping_progress SET applied_seq = NULL, pending_seq = NULL, misfit = NULL',
  );
  const clearVersions = durable.prepare('UPDATE apps SET runs_seq = NULL, good_seq = NULL');
  const changedAt = followedColumn('version_seq');
  const missed = durable.prepare(
    `UPDATE grove_mapping_progress SET pending_seq = (
       SELECT coalesce(${changedAt}, current_seq)
       FROM grove_membership, grove_param_mappings AS mapping
       WHERE mapping.app_name = grove_mapping_progress.app_name
         AND mapping.app_param_name = grove_mapping_progress.app_param_name)
     WHERE pending_seq IS NULL AND EXISTS (
       SELECT 1 FROM grove_membership, grove_param_mappings AS mapping
       WHERE mapping.app_name = grove_mapping_progress.app_name
         AND mapping.app_param_name = grove_mapping_progress.app_param_name
         AND coalesce(${changedAt} > coalesce(applied_seq, 0), misfit IS NULL AND applied_seq IS NOT NULL AND EXISTS (
           SELECT 1 FROM app_params WHERE app_params.app_name = mapping.app_name
             AND app_params.name = mapping.app_param_name AND value IS NOT NULL)))`,
  );
  const markSigned = durable.prepare(
    `UPDATE grove_mapping_progress SET pending_seq = ? WHERE pending_seq IS NULL AND (app_name, app_param_name) IN (
       SELECT app_name, own.name FROM app_params AS own JOIN apps ON apps.name = app_name
       WHERE signed_value IS NOT NULL AND value IS NOT NULL)`,
  );
  const any = durable.prepare('SELECT 1 FROM grove_param_mappings LIMIT 1');
  const markChanged = durable.prepare(
    `UPDATE grove_mapping_progress SET pending_seq = ? WHERE (app_name, app_param_name) IN
       (SELECT app_name, app_param_name FROM grove_param_mappings WHERE grove_param_name = ?)`,
  );
  const groveId = durable.prepare<{ readonly grove_id: Uint8Array }>('SELECT grove_id FROM grove_membership');
  const groveParam: AppStore['groveParam'] = (name) => {
    const row = verified(name);
    return row === undefined ? null : { name, kind: row.kind, value: row.value, seq: row.version_seq };
  };

  return {
    ...reads({
      ...readMappings(durable, groveParam),
      ...readFollows(durable),
      groveId: () => {
        const columns = groveId.get();
        return columns === undefined ? null : bytesToUuid(columns.grove_id);
      },
      groveParam,
    }),
    // g[impl actuation.same-transaction] g[impl actuation.touched-only]
    /** Part of a payload's transaction: mappings of these grove params wait for the change numbered `seq`. */
    markChanged: (names: readonly string[], seq: number) => {
      if (names.length === 0 || any.get() === undefined) return;
      for (const name of names) markChanged.run(seq, name);
    },
    unmap: write('plain', (app: string, appParam: string) => remove.run(app, appParam) > 0),
    markMissed: write('plain', () => missed.run()),
    // g[impl signed.kept-outside]
    /**
     * Part of the transaction of a grove's first payload: signed apps give up the followed values that this
     * grove lacks.
     */
    markJoined: (seq: number) => {
      markSigned.run(seq);
    },
    // g[impl mapping.leave]
    /** Called when the node leaves its grove. The mappings stay, with no progress in the next grove. */
    clear: () => {
      clear.run();
      clearVersions.run();
    },
  };
}

function readMappings(connection: Writer, groveParam: AppStore['groveParam']) {
  const all = connection.prepare<MappingRow>(
    `SELECT ${mappingColumns} FROM ${joined} ORDER BY app_name, app_param_name`,
  );
  const ofApp = connection.prepare<MappingRow>(
    `SELECT ${mappingColumns} FROM ${joined} WHERE app_name = ? ORDER BY app_param_name`,
  );
  const misfits = connection.prepare<MappingRow>(
    `SELECT ${mappingColumns} FROM ${joined} WHERE misfit IS NOT NULL AND pending_seq IS NULL
     ORDER BY app_name, app_param_name`,
  );
  const count = connection.prepare<{ readonly mappings: number }>(countSql);
  // The index of waiting mappings contains the app's name, so SQLite reads only the index.
  const pending = connection.prepare<PendingNotice>(
    `SELECT app_name AS app, app_param_name AS appParam, pending_seq AS seq FROM grove_mapping_progress
     WHERE pending_seq IS NOT NULL AND EXISTS (SELECT 1 FROM apps WHERE apps.name = app_name)
     ORDER BY app_name, app_param_name`,
  );
  const pendingOf = connection.prepare<Omit<PendingMapping, 'groveValue'>>(
    `SELECT ${mappingColumns} FROM ${joined} WHERE app_name = ? AND pending_seq IS NOT NULL ORDER BY app_param_name`,
  );

  return {
    mappings: () => all.all(),
    mappingsOf: (app) => ofApp.all(app),
    misfits: () => misfits.all(),
    mappingsCount: () => count.get()?.mappings ?? 0,
    pending: () => pending.all(),
    pendingOf: (app) =>
      pendingOf.all(app).map((mapping) => {
        const row = groveParam(mapping.groveParam);
        return { ...mapping, groveValue: row && { name: row.name, kind: row.kind, value: row.value } };
      }),
  } satisfies Partial<AppStore>;
}

// g[impl report.missing]
function readFollows(connection: Writer) {
  const missing = connection.prepare<MappingRow>(
    `SELECT ${mappingColumns} FROM ${joined}
     WHERE ${followedColumn('name')} IS NULL AND EXISTS (SELECT 1 FROM grove_membership)
       AND NOT EXISTS (SELECT 1 FROM apps, json_each(apps.definition_json, '$.params') AS param
         WHERE apps.name = app_name AND json_extract(param.value, '$.name') = app_param_name
           AND json_extract(param.value, '$.default_value') IS NOT NULL)
     ORDER BY app_name, app_param_name`,
  );
  const checked = connection.prepare<{ readonly name: string }>(
    `SELECT DISTINCT grove_param_name AS name FROM grove_param_mappings
     WHERE app_name IN (SELECT name FROM apps WHERE coalesce(definition_json ->> '$.confirm.command', definition_json ->> '$.confirm.http') IS NOT NULL)
     ORDER BY grove_param_name`,
  );
  const required = connection.prepare<{ readonly name: string; readonly param: string }>(
    `SELECT grove_param_name AS name, param.value AS param
     FROM apps CROSS JOIN json_each(apps.definition_json, '$.params') AS param
     CROSS JOIN grove_param_mappings ON app_name = apps.name AND app_param_name = param.value ->> 'name'
     WHERE param.value ->> 'required' ORDER BY grove_param_name`,
  );
  const followed = connection.prepare<{ readonly name: string }>(
    `SELECT DISTINCT grove_param_name AS name FROM grove_param_mappings WHERE app_name IN (SELECT name FROM apps)
     ORDER BY grove_param_name`,
  );
  return {
    missingFollows: () => missing.all(),
    checkedParams: () => checked.all().map(({ name }) => name),
    requiredParams() {
      const found = new Map<string, boolean>();
      for (const { name, param } of required.all())
        found.set(name, found.get(name) !== false && allowsEmptyList(JSON.parse(param)));
      return found;
    },
    followedParams: () => followed.all().map(({ name }) => name),
  };
}

type MappingsChange = Pick<AppChange, 'app' | 'map' | 'progress'> &
  Partial<Pick<AppRedefinition, 'mapped' | 'unmapped'>>;

/** Part of a change's transaction: makes a mapping, and says what the mappings took. */
export function progressWriter(connection: Writer): (change: MappingsChange) => void {
  const insertMapping = connection.prepare(
    'INSERT INTO grove_param_mappings (app_name, app_param_name, grove_param_name) VALUES (?, ?, ?)',
  );
  const insertProgress = connection.prepare(
    'INSERT INTO grove_mapping_progress (app_name, app_param_name) VALUES (?, ?)',
  );
  const progress = connection.prepare(
    `UPDATE grove_mapping_progress SET applied_seq = @appliedSeq, misfit = @misfit, pending_seq = NULL
     WHERE app_name = @app AND app_param_name = @appParam`,
  );
  const count = connection.prepare<{ readonly mappings: number }>(countSql);

  const removeMapping = connection.prepare(removeSql);

  return ({ app, map, mapped = [], unmapped = [], progress: taken }) => {
    for (const appParam of unmapped) removeMapping.run(app, appParam);
    const made = map === null ? mapped : [map, ...mapped];
    for (const { appParam, groveParam } of made) {
      insertMapping.run(app, appParam, groveParam);
      insertProgress.run(app, appParam);
    }
    if (made.length > 0)
      assert((count.get()?.mappings ?? 0) <= mappingsMax, `a node has at most ${mappingsMax} mappings`);
    for (const { appParam, appliedSeq, misfit } of taken) progress.run({ app, appParam, appliedSeq, misfit });
  };
}
