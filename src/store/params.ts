/** `grove_params` and `grove_facts`: what apps follow of the current payload, each row with the number at which it last changed. */
import type { ParamRow } from '../ports/store.ts';
import type { Param } from '../protocol/types.ts';
import type { Connection } from './database.ts';

export interface ParamsTable {
  params(): readonly ParamRow[];
  /** Makes the rows say what the payload numbered `seq` says, writing those that differ. Returns their names. */
  project(params: readonly Param[], seq: number): readonly string[];
  /** What was projected last may have been taken back: read the rows anew. */
  reread(): void;
  clear(): void;
}

export function paramsTable(connection: Connection, table: 'grove_params' | 'grove_facts'): ParamsTable {
  const select = connection.prepare<ParamRow>(
    `SELECT name, kind, value, version_seq FROM ${table} ORDER BY name`,
  );
  const upsert = connection.prepare(
    `INSERT INTO ${table} (name, kind, value, version_seq) VALUES (?, ?, ?, ?)
     ON CONFLICT (name) DO UPDATE SET kind = excluded.kind, value = excluded.value, version_seq = excluded.version_seq`,
  );
  const remove = connection.prepare(`DELETE FROM ${table} WHERE name = ?`);
  const clear = connection.prepare(`DELETE FROM ${table}`);

  /** The rows by their names, as they stand in the table; null when not known. */
  let known: Map<string, ParamRow> | null = null;

  function rows(): Map<string, ParamRow> {
    known ??= new Map(select.all().map((row) => [row.name, row]));
    return known;
  }

  return {
    params: () => [...rows().values()].map((row) => ({ ...row })),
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
      }
      const gone = [...before.keys()].filter((name) => !after.has(name));
      for (const name of gone) remove.run(name);
      known = after;
      return [...changed, ...gone];
    },
    reread: () => {
      known = null;
    },
    clear: () => {
      clear.run();
      known = null;
    },
  };
}
