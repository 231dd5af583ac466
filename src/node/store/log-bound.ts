/** Limits the rows and bytes of an append-only table, such as the event log, by deleting its oldest rows. */
import type { DamageReport } from './damage.ts';
import type { Writer } from './database.ts';
import { limitSql } from './limits.ts';

interface BoundedLog {
  /** The name of the table. Its primary key must be `sequence`, without gaps. */
  readonly table: string;
  /** The columns of text that count towards `bytesMax`. */
  readonly columns: readonly string[];
  readonly rowsMax: number;
  readonly bytesMax: number;
}

// g[impl store.log-bytes]
/**
 * Returns a function that deletes the table's oldest rows when the table is over its limits. Call that
 * function in each transaction that appends rows, with the number of appended rows. The newest row is never
 * deleted or shortened.
 */
export function logPruner(
  connection: Writer,
  damage: DamageReport,
  { table, columns, rowsMax, bytesMax }: BoundedLog,
): (appended: number) => void {
  const size = columns.map((column) => `coalesce(octet_length(${column}), 0)`).join(' + ');
  const newestRows = connection.prepare<{ readonly sequence: number; readonly bytes: number }>(
    `SELECT sequence, ${size} AS bytes FROM ${table} ORDER BY sequence DESC ${limitSql}`,
  );
  const dropUpTo = connection.prepare(`DELETE FROM ${table} WHERE sequence <= ?`);
  /**
   * The size of each row, in a ring buffer that is indexed by the row's `sequence`. A single running total
   * would be simpler, but would still include a row whose transaction was rolled back. Here, the next row
   * gets the same `sequence`, and overwrites the size of the rolled-back row.
   */
  const sizes: number[] = [];

  /** Records the sizes of the newest `count` rows, and returns the `sequence` of the newest row. */
  function measure(count: number): number {
    const rows = newestRows.all(Math.min(count, rowsMax));
    for (const { sequence, bytes } of rows.toReversed()) sizes[sequence % rowsMax] = bytes;
    return rows[0]?.sequence ?? 0;
  }

  // Measure the existing rows now, outside any transaction. If they were first measured during a write, a
  // damaged page among the old rows would make that write fail, and the write might be a publish.
  damage.readable(table, [rowsMax], () => 'the sizes of all rows', measure);

  return (appended) => {
    const newest = measure(Math.max(1, appended));
    const beyondCount = Math.max(0, newest - rowsMax);
    let bytes = sizes[newest % rowsMax] ?? 0;
    let dropped = newest - 1;
    for (; dropped > beyondCount; dropped -= 1) {
      bytes += sizes[dropped % rowsMax] ?? 0;
      if (bytes > bytesMax) break;
    }
    if (dropped > 0) dropUpTo.run(dropped);
  };
}
