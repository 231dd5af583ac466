/**
 * `grove_replaced`: payloads that were replaced by one that may not contain their changes, for example after
 * a takeover. A row stays open until the leader has dealt with that payload.
 */
import type { ReplacedRow, ReplacedState, ReplacedStore } from '../ports/replaced-store.ts';
import type { UndoneChanges } from '../protocol/index.ts';
import type { DamageReport } from './damage.ts';
import type { SqlConnection } from './database.ts';
import { damagedRow } from './encoding.ts';

/**
 * The most rows that the table keeps in each state. The states have separate limits, so that members'
 * unverified reports (`claimed`) cannot push out the losses that the leader has verified (`undone`).
 */
const rowsMax: { readonly [State in ReplacedState]: number } = {
  doubted: 16,
  'left-out': 16,
  claimed: 16,
  undone: 64,
  closed: 256,
};

interface ReplacedColumns extends Omit<ReplacedRow, 'undone'> {
  readonly undoneJson: string | null;
}

export interface ReplacedTable extends Omit<ReplacedStore, 'noteReplaced'> {
  /** Stores a row as part of the caller's transaction. */
  put(row: ReplacedRow): void;
}

export function replacedTable(connection: SqlConnection, damage: DamageReport): ReplacedTable {
  const select = connection.prepare<ReplacedColumns>(
    `SELECT seq, hash, state, noticed_at AS noticedAt, heard_from AS heardFrom, undone_json AS undoneJson
     FROM grove_replaced WHERE state <> 'closed' ORDER BY sequence`,
  );
  const selectClosed = connection.prepare("SELECT 1 FROM grove_replaced WHERE hash = ? AND state = 'closed'");
  const insert = connection.prepare(
    `INSERT OR REPLACE INTO grove_replaced (seq, hash, state, noticed_at, heard_from, undone_json)
     VALUES (@seq, @hash, @state, @noticedAt, @heardFrom, @undoneJson)`,
  );
  const prune = connection.prepare(
    `DELETE FROM grove_replaced WHERE sequence IN
       (SELECT sequence FROM grove_replaced WHERE state = ? ORDER BY sequence DESC LIMIT -1 OFFSET ?)`,
  );

  function toRow({ undoneJson, ...row }: ReplacedColumns): ReplacedRow {
    try {
      if (undoneJson === null) return { ...row, undone: null };
      // Rows that an earlier release stored lack `standbysBack` and `standbysLost`, so those default to empty
      // lists.
      const undone: UndoneChanges = { standbysBack: [], standbysLost: [], ...JSON.parse(undoneJson) };
      return { ...row, undone };
    } catch {
      throw damagedRow(connection.path, 'the undone changes are not JSON');
    }
  }

  /**
   * False once a query has found that every row of the table is `closed`, or that there are no rows. The rows
   * are asked for after every payload, and most groves never have any, so this saves the query.
   */
  let mayHaveOpenRows = true;

  return {
    replacedPayloads: () => {
      const rows = mayHaveOpenRows ? select.all() : [];
      mayHaveOpenRows = rows.length > 0;
      return damage.readable('grove_replaced', rows, ({ hash }) => hash, toRow);
    },
    isReplacedClosed: (hash) => selectClosed.get(hash) !== undefined,
    put: ({ undone, ...row }) => {
      mayHaveOpenRows = true;
      insert.run({ ...row, undoneJson: undone === null ? null : JSON.stringify(undone) });
      prune.run(row.state, rowsMax[row.state]);
    },
  };
}
