/**
 * `app_replaced_secrets`: the newest values that the secret params of each app had before.
 *
 * `app_left_secrets`: the secrets that may stand in files which an app has given up. Rows without files have
 * the secrets of removed apps, which may stand in a log.
 */

import type { Writer } from '../../../node/store/database.ts';
import type { AppStore, LeftSecretRow, ReplacedSecretRow } from '../ports/app-store.ts';
import { leftSecretsMax, replacedSecretsMax } from '../rules/index.ts';

/** Over all removed apps. */
const formerSecretsMax = 512;

const secretParamsSql = `SELECT name, value, told_value FROM app_params WHERE app_name = @app AND name IN (
  SELECT param.value ->> 'name' FROM apps, json_each(definition_json, '$.params') AS param
  WHERE apps.name = @app AND param.value ->> 'secret')`;

const trimSql = (rows: string, rowsMax: number) =>
  `DELETE FROM app_left_secrets WHERE id IN (
     SELECT id FROM app_left_secrets WHERE ${rows} ORDER BY id DESC LIMIT -1 OFFSET ${rowsMax})`;

export function earlierSecretsTable(connection: Writer) {
  const replaced = connection.prepare<ReplacedSecretRow>(
    'SELECT name, value FROM app_replaced_secrets WHERE app_name = ? ORDER BY id',
  );
  const all = connection.prepare<LeftSecretRow>(
    'SELECT DISTINCT app_name AS app, name, value FROM app_left_secrets',
  );
  const inFiles = connection.prepare<LeftSecretRow>(
    `SELECT app_name AS app, name, value FROM app_left_secrets AS secret
     WHERE EXISTS (SELECT 1 FROM json_each(secret.targets) JOIN json_each(?) USING (atom)) ORDER BY id`,
  );
  return {
    replacedSecrets: (app) => replaced.all(app),
    leftSecrets: (targets) => inFiles.all(JSON.stringify(targets)),
    formerSecrets: () => all.all(),
  } satisfies Partial<AppStore>;
}

/** Part of a transaction, before an app is removed or gets a definition with only the `staying` targets. */
export function leftSecretsWriter(connection: Writer): (app: string, staying: readonly string[]) => void {
  const keep = connection.prepare(
    `WITH given_up AS (
       SELECT target FROM app_files WHERE app_name = @app AND target NOT IN (SELECT atom FROM json_each(@staying))
     ), secret AS (${secretParamsSql})
     INSERT INTO app_left_secrets (targets, app_name, name, value)
     SELECT (SELECT json_group_array(target) FROM given_up), @app, name, value
     FROM (SELECT name, value FROM secret UNION SELECT name, told_value FROM secret)
     WHERE value IS NOT NULL AND EXISTS (SELECT 1 FROM given_up)`,
  );
  const trim = connection.prepare(trimSql("targets != '[]'", leftSecretsMax));
  return (app, staying) => {
    if (keep.run({ app, staying: JSON.stringify(staying) }) > 0) trim.run();
  };
}

// g[impl diagnose.hidden]
/** Part of a transaction, before an app is removed. */
export function formerSecretsWriter(connection: Writer): (app: string) => void {
  const keep = connection.prepare(
    `WITH secret AS (${secretParamsSql})
     INSERT INTO app_left_secrets (targets, app_name, name, value)
     SELECT '[]', @app, name, value
     FROM (SELECT name, value FROM secret UNION SELECT name, told_value FROM secret
       UNION SELECT name, value FROM app_replaced_secrets WHERE app_name = @app)
     WHERE value IS NOT NULL`,
  );
  const trim = connection.prepare(trimSql("targets = '[]'", formerSecretsMax));
  return (app) => {
    if (keep.run({ app }) > 0) trim.run();
  };
}

/** Part of a change's transaction, before the values of the named params are replaced or dropped. */
export function replacedSecretsWriter(connection: Writer): (app: string, names: readonly string[]) => void {
  const keep = connection.prepare(
    `INSERT INTO app_replaced_secrets (app_name, name, value)
     SELECT app_name, name, value FROM app_params WHERE app_name = ? AND name = ? AND value IS NOT NULL`,
  );
  const trim = connection.prepare(
    `DELETE FROM app_replaced_secrets WHERE app_name = @app AND id NOT IN (
       SELECT id FROM app_replaced_secrets WHERE app_name = @app ORDER BY id DESC LIMIT ${replacedSecretsMax})`,
  );
  return (app, names) => {
    for (const name of names) keep.run(app, name);
    if (names.length > 0) trim.run({ app });
  };
}
