/**
 * `grove_params` holds the value of each param as it applies to this node in the current payload, and
 * `grove_facts` holds the node's label. Each row has the number of the version in which it last changed.
 */
import type { StoredParamRow } from '../ports/store.ts';
import type { Param } from '../protocol/types.ts';
import type { SqlConnection } from './database.ts';

export interface ParamsTable {
  params(): readonly StoredParamRow[];
  /** Looks up a param in the cached rows, which were derived from the verified payload. */
  param(name: string): StoredParamRow | undefined;
  /** Lists the params of one kind. It returns the same array until a param of that kind changes. */
  ofKind(kind: Param['kind']): readonly StoredParamRow[];
  /**
   * Updates the table to the params of version `seq`, and writes only the rows that differ. Returns the names
   * of the changed and deleted rows.
   */
  project(params: readonly Param[], seq: number): readonly string[];
  /** Called after a rollback, which makes the cached rows stale. */
  reread(): void;
  clear(): void;
}

export function paramsTable(connection: SqlConnection, table: 'grove_params' | 'grove_facts'): ParamsTable {
  const select = connection.prepare<StoredParamRow>(
    `SELECT name, kind, value, version_seq FROM ${table} ORDER BY name`,
  );
  const upsert = connection.prepare(
    `INSERT INTO ${table} (name, kind, value, version_seq) VALUES (?, ?, ?, ?)
     ON CONFLICT (name) DO UPDATE SET kind = excluded.kind, value = excluded.value, version_seq = excluded.version_seq`,
  );
  const remove = connection.prepare(`DELETE FROM ${table} WHERE name = ?`);

  /** The cached rows of the table, by name. Null until they have been read. */
  let known: Map<string, StoredParamRow> | null = null;
  const byKind = new Map<Param['kind'] | undefined, readonly StoredParamRow[]>();

  function rows(): Map<string, StoredParamRow> {
    known ??= new Map(select.all().map((row) => [row.name, row]));
    return known;
  }

  return {
    params: () => [...rows().values()].map((row) => ({ ...row })),
    param: (name) => rows().get(name),
    ofKind: (kind) =>
      byKind.getOrInsertComputed(kind, () => [...rows().values()].filter((row) => row.kind === kind)),
    // g[impl store.version-seq]
    project: (params, seq) => {
      const before = rows();
      const after = new Map<string, StoredParamRow>();
      const changed: string[] = [];
      for (const { name, kind, value } of params) {
        const row = before.get(name);
        if (row?.kind === kind && row.value === value) {
          after.set(name, row);
          continue;
        }
        upsert.run(name, kind, value, seq);
        after.set(name, { name, kind, value, version_seq: seq });
        changed.push(name);
        byKind.delete(kind);
        byKind.delete(row?.kind);
      }
      const gone = [...before.keys()].filter((name) => !after.has(name));
      for (const name of gone) remove.run(name);
      known = after;
      if (gone.length > 0) byKind.clear();
      return [...changed, ...gone];
    },
    reread: () => {
      known = null;
      byKind.clear();
    },
    clear: () => {
      connection.execute(`DELETE FROM ${table}`);
      known = null;
      byKind.clear();
    },
  };
}
