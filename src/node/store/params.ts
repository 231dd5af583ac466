/**
 * `grove_params` and `grove_facts`: the node's own values in the current payload, each row with the number at
 * which it last changed.
 */
import type { ParamRow } from '../ports/store.ts';
import type { Param } from '../protocol/types.ts';
import type { SqlConnection } from './database.ts';

export interface ParamsTable {
  params(): readonly ParamRow[];
  /** From memory, where the rows are as they were projected from the verified payload. */
  param(name: string): ParamRow | undefined;
  /** The same list until a param of that kind changes. */
  ofKind(kind: Param['kind']): readonly ParamRow[];
  /**
   * Makes the rows say what the payload numbered `seq` says, writing those that differ. Returns their names.
   */
  project(params: readonly Param[], seq: number): readonly string[];
  /** What was projected last may have been taken back: read the rows anew. */
  reread(): void;
  clear(): void;
}

export function paramsTable(connection: SqlConnection, table: 'grove_params' | 'grove_facts'): ParamsTable {
  const select = connection.prepare<ParamRow>(
    `SELECT name, kind, value, version_seq FROM ${table} ORDER BY name`,
  );
  const upsert = connection.prepare(
    `INSERT INTO ${table} (name, kind, value, version_seq) VALUES (?, ?, ?, ?)
     ON CONFLICT (name) DO UPDATE SET kind = excluded.kind, value = excluded.value, version_seq = excluded.version_seq`,
  );
  const remove = connection.prepare(`DELETE FROM ${table} WHERE name = ?`);

  /** The rows by their names, as they stand in the table; null when not known. */
  let known: Map<string, ParamRow> | null = null;
  const byKind = new Map<Param['kind'] | undefined, readonly ParamRow[]>();

  function rows(): Map<string, ParamRow> {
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
      const after = new Map<string, ParamRow>();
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
