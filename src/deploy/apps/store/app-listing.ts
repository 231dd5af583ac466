/** What only reports read of `apps`: the version that an app runs and what it may wait for. */

import type { Writer } from '../../../node/store/database.ts';
import { limitSql } from '../../../node/store/limits.ts';
import type { AppListing, ListingRow } from '../ports/app-store.ts';
import { hookTimeoutMsDefault } from '../rules/index.ts';

/** An app keeps its earlier value in place of one that does not fit, so it then runs no newer version. */
export const takenSeqSql = `(SELECT iif(count(misfit) > 0, apps.runs_seq, max(applied_seq)) FROM grove_mapping_progress
  WHERE app_name = apps.name)`;

/**
 * Assignments for an update of an app that is given its wanted values. Without a copy of earlier values,
 * these are its last good ones.
 */
export const runsTakenSql = `runs_seq = ${takenSeqSql}, good_seq = iif(last_good_json IS NULL, ${takenSeqSql}, good_seq)`;

export function listingTable(connection: Writer): AppListing {
  const rows = connection.prepare<Omit<ListingRow, 'follows'> & { readonly names: string | null }>(
    `SELECT name AS app, runs_seq AS runsSeq, ${takenSeqSql} AS takenSeq,
       (SELECT group_concat(DISTINCT grove_param_name) FROM grove_param_mappings WHERE app_name = apps.name) AS names
     FROM (SELECT name, runs_seq FROM apps ORDER BY name NOT IN (SELECT value FROM json_each(?)), name ${limitSql}) AS apps`,
  );
  const needingOwn = connection.prepare<{ readonly app: string }>(
    `SELECT DISTINCT apps.name AS app FROM apps, json_each(definition_json, '$.params') AS param
     WHERE apps.name IN (SELECT value FROM json_each(?)) AND param.value ->> 'required' AND NOT EXISTS (
       SELECT 1 FROM grove_param_mappings WHERE app_name = apps.name AND app_param_name = param.value ->> 'name')`,
  );
  const slowSteps = connection.prepare<{ readonly ms: number | null }>(
    `SELECT max((SELECT sum(ms) FROM (
       SELECT value ->> 'timeout_ms' AS ms FROM json_each(json_extract(definition_json, '$.check', '$.migrate', '$.on_change', '$.restart'))
       UNION ALL SELECT value ->> '$.check.timeout_ms' FROM json_each(definition_json, '$.render')
     ) WHERE ms > ${hookTimeoutMsDefault})) AS ms
     FROM apps WHERE name IN (SELECT value FROM json_each(?))`,
  );
  return {
    rows: (first, limit) =>
      rows
        .all(JSON.stringify(first), limit)
        .map(({ names, ...row }) => ({ ...row, follows: names?.split(',').sort() ?? [] })),
    needingOwnValues: (among) => new Set(needingOwn.all(JSON.stringify(among)).map(({ app }) => app)),
    slowStepsMs: (among) => slowSteps.get(JSON.stringify(among))?.ms ?? 0,
  };
}
