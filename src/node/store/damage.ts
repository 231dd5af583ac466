/** Skips and reports unreadable rows, so that one damaged row does not hide the readable ones. */
import type { DamagedRows } from '../ports/store.ts';
import type { StoreLog } from './log.ts';
import { StoreError, withRereads } from './store-error.ts';

/** Largest number of damaged rows that are counted for one table. */
const rowsMax = 1_000;

export interface DamageReport {
  /** Converts each row with `read`, in order. A damaged row is reported and left out. */
  readable<Row, Result>(
    table: string,
    rows: readonly Row[],
    keyOf: (row: Row) => string,
    read: (row: Row) => Result,
  ): Result[];
  damaged(): readonly DamagedRows[];
}

export function damageReport(warn: StoreLog | undefined): DamageReport {
  const found = new Map<string, Set<string>>();

  function note(table: string, key: string): void {
    const keys = found.getOrInsertComputed(table, () => new Set());
    if (keys.has(key) || keys.size >= rowsMax) return;
    keys.add(key);
    warn?.('a damaged row is left out', { table, row: key });
  }

  return {
    // g[impl store.damaged-rows]
    readable: (table, rows, keyOf, read) =>
      rows.flatMap((row) => {
        try {
          const result = withRereads(() => read(row));
          // The row is readable, so take it off the list of damaged rows. It may have been repaired, or a
          // member may have sent the payload again.
          found.get(table)?.delete(keyOf(row));
          return [result];
        } catch (error) {
          if (!(error instanceof StoreError) || error.code !== 'corrupt') throw error;
          note(table, keyOf(row));
          return [];
        }
      }),
    damaged: () =>
      [...found].flatMap(([table, keys]) => (keys.size === 0 ? [] : [{ table, rows: keys.size }])),
  };
}
