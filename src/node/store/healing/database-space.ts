/**
 * Manages the space inside a database and its write-ahead log. The table `reserve` holds only zeros. It
 * occupies pages that can be released for real data when the disk is full. The table is not part of the
 * schema, because only members create it.
 */
import { statSync } from 'node:fs';
import type { SqlConnection } from '../database.ts';
import type { GroveTables } from '../grove-tables.ts';
import { schemaVersion } from '../migrate.ts';

export interface DatabaseSpace {
  /** Copies the log into the database file. The next write overwrites the log from its start. */
  checkpoint(): void;
  /**
   * Whether the write-ahead log holds new pages that would make the database file grow. Throws the errors of
   * the file system.
   */
  hasOutgrownFile(): boolean;
  /**
   * Tests whether a write would succeed, by rewriting one page with the same content. Throws when the
   * write-ahead log has no room.
   */
  probeWrite(): void;
  /** Size of the free pages, which any write may use. */
  freeBytes(): number;
  /**
   * The size in bytes of the pages that are held back for a full disk. No write can use them until `release`
   * is called.
   */
  heldBytes(): number;
  /** Reserves another `heldBytes` of pages, and leaves about `freeBytes` of pages free. */
  grow(sizes: { readonly heldBytes: number; readonly freeBytes: number }): void;
  release(): void;
  /**
   * Deletes the oldest versions until `bytes` are free, but keeps the first version of each recent day. `at`
   * is the current time, in RFC 3339 UTC.
   */
  shortenHistory(bytes: number, at: string): void;
  /** Rewrites the database without the remains of deleted rows. */
  vacuum(): void;
}

export function databaseSpace(connection: SqlConnection, { history }: GroveTables): DatabaseSpace {
  const bytesOf = (sql: string) =>
    connection.prepare<{ readonly bytes: number | null }>(sql).get()?.bytes ?? 0;
  const pagesBytes = (count: string) =>
    Number(connection.pragma(count)) * Number(connection.pragma('page_size'));
  const freeBytes = () => pagesBytes('freelist_count');
  const table = connection.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'reserve'");
  const write = (script: string) => connection.writeUnflushed(() => connection.execute(script));
  return {
    checkpoint: () => connection.checkpoint('RESTART'),
    hasOutgrownFile: () => pagesBytes('page_count') > statSync(connection.path).size,
    probeWrite: () => void connection.pragma(`user_version = ${schemaVersion(connection)}`),
    freeBytes,
    heldBytes: () =>
      table.get() === undefined ? 0 : bytesOf('SELECT sum(length(zeros)) AS bytes FROM reserve'),
    grow: ({ heldBytes, freeBytes }) => {
      write(`CREATE TABLE IF NOT EXISTS reserve (zeros BLOB);
        INSERT INTO reserve SELECT zeroblob(${heldBytes}) WHERE ${heldBytes} > 0;
        INSERT INTO reserve VALUES (zeroblob(${freeBytes}))`);
      // Free the pages in a second transaction. SQLite may skip writing pages that one transaction both takes
      // and frees, which would leave holes in the file.
      write('DELETE FROM reserve WHERE rowid = last_insert_rowid()');
    },
    release: () => write('DROP TABLE IF EXISTS reserve'),
    shortenHistory: (bytes, at) => {
      try {
        connection.writeUnflushed(() => history.retireWhile(() => freeBytes() < bytes, at));
      } finally {
        history.recount();
      }
    },
    vacuum: () => connection.execute('VACUUM'),
  };
}
