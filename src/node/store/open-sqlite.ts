/**
 * Opens a database with better-sqlite3. That library loads its native binary when the first database is
 * opened. If the binary does not load, the error tells the operator what to do.
 */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import SqliteDatabase from 'better-sqlite3';
import { isCode } from '../../support/files/index.ts';

// g[impl store.errors]
/**
 * Opens a database. If the native binary does not load, the error is deliberately not a `StoreError`. The
 * disk and the data are sound, so the node must not try to rebuild the database.
 */
export function openSqlite(
  content: string | Buffer,
  options: SqliteDatabase.Options,
): SqliteDatabase.Database {
  try {
    return new SqliteDatabase(content, options);
  } catch (cause) {
    if (isCode(cause, 'MODULE_NOT_FOUND'))
      throw new Error(`the binary of better-sqlite3 is missing: ${cure()}`, { cause });
    if (isCode(cause, 'ERR_DLOPEN_FAILED'))
      throw new Error(
        `the binary of better-sqlite3 does not load in Node.js ${process.versions.node} on this system: ${cure()}`,
        { cause },
      );
    throw cause;
  }
}

/**
 * Returns advice for the operator when the native binary does not load. The usual advice is to compile the
 * binary on this machine, because better-sqlite3 prefers a local build to the prebuilt ones that it ships.
 */
function cure(): string {
  const directory = dirname(createRequire(import.meta.url).resolve('better-sqlite3/package.json'));
  // Grove's Debian package and archive include neither SQLite's sources nor npm, so an installation from them
  // cannot compile the binary.
  if (!existsSync(join(directory, 'deps'))) return "install Grove's package or archive again";
  return `build it with \`cd '${directory.replaceAll("'", "'\\''")}' && npm run build-release\``;
}
