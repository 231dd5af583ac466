/** `app_replaced_secrets`: the newest values that the secret params of each app had before. */

import type { Writer } from '../../../store/database.ts';
import type { AppStore, ReplacedSecretRow } from '../ports/app-store.ts';
import { replacedSecretsMax } from '../rules/index.ts';

export function replacedSecretsTable(connection: Writer): Pick<AppStore, 'replacedSecrets'> {
  const all = connection.prepare<ReplacedSecretRow>(
    'SELECT name, value FROM app_replaced_secrets WHERE app_name = ? ORDER BY id',
  );
  return { replacedSecrets: (app) => all.all(app) };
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
