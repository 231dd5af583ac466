/** `app_left_secrets`: the secrets that may stand in files which an app has given up. */

import { leftSecretsMax } from '../apps/rules/index.ts';
import type { AppStore, LeftSecretRow } from '../ports/app-store.ts';
import type { Writer } from './database.ts';

export function leftSecretsTable(connection: Writer): Pick<AppStore, 'leftSecrets'> {
  const inFiles = connection.prepare<LeftSecretRow>(
    `SELECT app_name AS app, name, value FROM app_left_secrets AS secret
     WHERE EXISTS (SELECT 1 FROM json_each(secret.targets) JOIN json_each(?) USING (atom)) ORDER BY id`,
  );
  return { leftSecrets: (targets) => inFiles.all(JSON.stringify(targets)) };
}

// i[impl app.left-secrets]
/** Part of a transaction, before an app is removed or gets a definition with only the `staying` targets. */
export function leftSecretsWriter(connection: Writer): (app: string, staying: readonly string[]) => void {
  const keep = connection.prepare(
    `WITH given_up AS (
       SELECT target FROM app_files WHERE app_name = @app AND target NOT IN (SELECT atom FROM json_each(@staying))
     ), secret AS (
       SELECT name, value, told_value FROM app_params WHERE app_name = @app AND name IN (
         SELECT param.value ->> 'name' FROM apps, json_each(definition_json, '$.params') AS param
         WHERE apps.name = @app AND param.value ->> 'secret')
     )
     INSERT INTO app_left_secrets (targets, app_name, name, value)
     SELECT (SELECT json_group_array(target) FROM given_up), @app, name, value
     FROM (SELECT name, value FROM secret UNION SELECT name, told_value FROM secret)
     WHERE value IS NOT NULL AND EXISTS (SELECT 1 FROM given_up)`,
  );
  const trim = connection.prepare(
    `DELETE FROM app_left_secrets WHERE id NOT IN (
       SELECT id FROM app_left_secrets ORDER BY id DESC LIMIT ${leftSecretsMax})`,
  );
  return (app, staying) => {
    if (keep.run({ app, staying: JSON.stringify(staying) }) > 0) trim.run();
  };
}
