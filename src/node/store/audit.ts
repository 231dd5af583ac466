/** `node_audit`: operator requests with their actor and time. */
import type { AuditEntry, GroveStore } from '../ports/store.ts';
import type { RequestActor } from '../protocol/types.ts';
import type { DamageReport } from './damage.ts';
import type { SqlConnection } from './database.ts';
import { parseJson } from './encoding.ts';
import { auditBytesMax, auditEntriesMax, boundedLimit } from './limits.ts';
import { logPruner } from './log-bound.ts';
import { type Writes, write } from './write-needs.ts';

type AuditColumns = Omit<AuditEntry, 'actor'> & { readonly sequence: number; readonly actor_json: string };

export interface AuditTable extends Pick<GroveStore, 'audit'>, Writes<'appendAudit'> {
  /** Appends an entry as part of the caller's transaction. */
  append(entry: AuditEntry): void;
}

// g[impl store.audit]
export function auditTable(connection: SqlConnection, damage: DamageReport): AuditTable {
  const select = connection.prepare<AuditColumns>(
    'SELECT sequence, at, actor_json, method, summary FROM node_audit WHERE sequence < ? ORDER BY sequence DESC LIMIT ?',
  );
  const insert = connection.prepare(
    'INSERT INTO node_audit (at, actor_json, method, summary) VALUES (?, ?, ?, ?)',
  );
  const prune = logPruner(connection, damage, {
    table: 'node_audit',
    columns: ['at', 'actor_json', 'method', 'summary'],
    rowsMax: auditEntriesMax,
    bytesMax: auditBytesMax,
  });

  function append({ at, actor, method, summary }: AuditEntry): void {
    insert.run(at, JSON.stringify(actor), method, summary);
    prune(1);
  }

  return {
    audit: (limit, before = Number.MAX_SAFE_INTEGER) =>
      damage.readable(
        'node_audit',
        select.all(before, boundedLimit(limit, auditEntriesMax)),
        ({ sequence }) => String(sequence),
        (row) => ({
          id: row.sequence,
          at: row.at,
          actor: parseJson<RequestActor>(row.actor_json, connection.path),
          method: row.method,
          summary: row.summary,
        }),
      ),
    append,
    appendAudit: write('plain', (entry) => connection.write(() => append(entry))),
  };
}
