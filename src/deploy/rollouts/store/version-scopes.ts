/**
 * `grove_version_scopes`: what each of the last versions that this node published has touched. A missing row
 * only costs time.
 */

import type { DamageReport } from '../../../node/store/damage.ts';
import type { SqlConnection } from '../../../node/store/database.ts';
import { parseJson } from '../../../node/store/encoding.ts';
import type { DeployCommit } from '../../ports/deploy-commit.ts';
import type { DeployTables, StoredScope } from '../../ports/deploy-store.ts';
import { suspectsMax } from '../rules/likely-cause.ts';

export interface ScopesTable extends Pick<DeployTables, 'scopeAt'> {
  /** Part of the version's transaction. */
  keep(commit: DeployCommit): void;
  clear(): void;
}

/** A version that touches more is likely to be read anyway. */
const scopeBytesMax = 16_384;
/**
 * More than `suspectsMax`, because the search for the cause of a lagging member's failure starts below the
 * newest version.
 */
const keptMax = 4 * suspectsMax;

// g[impl store.scopes]
export function scopesTable(connection: SqlConnection, damage: DamageReport): ScopesTable {
  const select = connection.prepare<{ readonly scope_json: string }>(
    'SELECT scope_json FROM grove_version_scopes WHERE seq = ? AND signature = ?',
  );
  const insert = connection.prepare('INSERT OR REPLACE INTO grove_version_scopes VALUES (?, ?, ?)');
  const prune = connection.prepare('DELETE FROM grove_version_scopes WHERE seq <= ?');
  const clear = connection.prepare('DELETE FROM grove_version_scopes');
  return {
    scopeAt: (seq, signature) => {
      const read = () => {
        const row = select.get(seq, signature);
        return row && parseJson<StoredScope>(row.scope_json, connection.path);
      };
      return damage.readable('grove_version_scopes', [seq], String, read)[0] ?? null;
    },
    keep: ({ version: { seq }, signature, scope }) => {
      if (scope === undefined) return;
      const json = JSON.stringify(scope);
      if (json.length <= scopeBytesMax) insert.run(seq, signature, json);
      prune.run(seq - keptMax);
    },
    clear: () => void clear.run(),
  };
}
