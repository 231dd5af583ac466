/**
 * Copies the rows that can still be read from a damaged database into a new one in memory. It copies every
 * table that the migrations create, so an extension's rows are saved even if the store runs without that
 * extension.
 */

import { SqlConnection, type SqlValue } from '../database.ts';
import { salvagedHistoryBytesMax } from '../limits.ts';
import { migrate, schemaVersion, shippedMigrations } from '../migrate.ts';
import { isSqliteError, unlessFailing } from '../store-error.ts';

export interface Salvage {
  /** A sound database of the newest schema. */
  readonly image: Uint8Array;
  /** Whether every row of this table was saved. */
  isWhole(table: string): boolean;
}

type Row = { readonly [column: string]: SqlValue };

/** SQLite's default page size. The salvaged database uses it, because it is later written to a file. */
const filePageBytes = 4_096;

// g[impl healing.salvage]
/**
 * Copies the readable rows of `damaged` into a new database. Pass null if the database cannot be opened at
 * all.
 */
export function salvage(damaged: SqlConnection | null): Salvage {
  using fresh = new SqlConnection({ path: ':memory:', pageBytes: filePageBytes });
  const migrations = shippedMigrations();
  // Give the new database the same schema version as the damaged one, copy the rows, and run the remaining
  // migrations afterwards. The damaged database may have an old schema, for example if it was damaged in the
  // reboot after an upgrade.
  migrate(fresh, migrations.slice(0, damaged === null ? 0 : (readable(() => schemaVersion(damaged)) ?? 0)));
  fresh.pragma('foreign_keys = off');
  const whole = new Set(tablesOf(fresh).filter((table) => damaged && copyTable(damaged, fresh, table)));
  deleteOrphans(fresh);
  fresh.pragma('foreign_keys = on');
  migrate(fresh, migrations);
  return { image: fresh.image(), isWhole: (table) => whole.has(table) };
}

/**
 * The tables that are kept when the grove's data is dropped. Their names begin with `grove_`, but their rows
 * are about this machine and its apps.
 */
const ownTables = [
  'grove_floors',
  'grove_former_labels',
  'grove_chosen_labels',
  'grove_param_mappings',
  'grove_mapping_progress',
];

/**
 * Returns a copy of the database without the membership and without everything that came from payloads. The
 * tables named in `kept` are not emptied.
 */
export function withoutGrove(image: Uint8Array, kept: readonly string[]): Uint8Array {
  using connection = new SqlConnection({ path: ':memory:', image });
  for (const table of tablesOf(connection))
    if (table.startsWith('grove_') && ![...ownTables, ...kept].includes(table))
      connection.execute(`DELETE FROM ${table}`);
  return connection.image();
}

/** For the simulation: a database in which this table cannot be read. */
export function withoutTable(image: Uint8Array, table: string): Uint8Array {
  using connection = new SqlConnection({ path: ':memory:', image });
  connection.execute(`PRAGMA foreign_keys = off; DROP TABLE ${table}`);
  return connection.image();
}

function tablesOf(connection: SqlConnection): readonly string[] {
  return connection
    .prepare<{ readonly name: string }>(
      "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%'",
    )
    .all()
    .map(({ name }) => name);
}

/**
 * Copies a table's rows until it reaches a page that cannot be read. Returns whether every row was copied.
 */
function copyTable(damaged: SqlConnection, fresh: SqlConnection, table: string): boolean {
  const columns = fresh
    .prepare<{ readonly name: string }>('SELECT name FROM pragma_table_info(?)')
    .all(table)
    .map(({ name }) => name);
  const insert = fresh.prepare(`INSERT INTO ${table} VALUES (${columns.map((name) => `@${name}`).join()})`);
  const dropOldest = fresh.prepare(
    `DELETE FROM grove_versions WHERE seq = (SELECT min(seq) FROM grove_versions)
       AND (SELECT sum(length(payload)) FROM grove_versions) > ${salvagedHistoryBytesMax}`,
  );
  let isWhole = true;
  const copy = (row: Row) => {
    isWhole = hasWholeJson(row) && readable(() => insert.run(row)) !== null && isWhole;
    if (table === 'grove_versions') dropOldest.run();
  };
  const select = damaged.prepare<Row>(`SELECT ${columns.join()} FROM ${table} NOT INDEXED`);
  return fresh.write(() => readable(() => select.each(copy))) !== null && isWhole;
}

/**
 * Whether all JSON columns of a row can be parsed. SQLite itself does not notice damage in the last page of a
 * long value.
 */
function hasWholeJson(row: Row): boolean {
  return Object.entries(row).every(
    ([column, text]) =>
      !column.endsWith('json') || text === null || readable(() => [JSON.parse(String(text))]) !== null,
  );
}

/**
 * Deletes the rows whose foreign key refers to a row that was lost. It also deletes a mapping (an app param
 * that follows a param) if its app was lost, or if its row in `grove_mapping_progress` was lost. That table
 * records which change each app param took last.
 */
function deleteOrphans(fresh: SqlConnection): void {
  if (!tablesOf(fresh).includes('apps')) return;
  fresh.execute(`DELETE FROM grove_param_mappings WHERE app_name NOT IN (SELECT name FROM apps)
    OR (app_name, app_param_name) NOT IN (SELECT app_name, app_param_name FROM grove_mapping_progress)`);
  const references = fresh.prepare<{ readonly parent: string; readonly own: string; readonly keys: string }>(
    `SELECT "table" AS parent, group_concat("from") AS own, group_concat("to") AS keys
     FROM pragma_foreign_key_list(?) GROUP BY id`,
  );
  for (const table of tablesOf(fresh))
    for (const { parent, own, keys } of references.all(table))
      fresh.execute(`DELETE FROM ${table} WHERE (${own}) NOT IN (SELECT ${keys} FROM ${parent})`);
}

/**
 * Runs `read`, and returns null if it fails because of damage. Damage can also show as a missing table, a
 * broken constraint, or a text that is not JSON.
 */
function readable<Result>(read: () => Result): Result | null {
  return unlessFailing(read, (error) => error instanceof SyntaxError || isSqliteError(error));
}
