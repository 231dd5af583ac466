/** Copies and checks a node's database, also while the node runs. */

import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import {
  dropPageCache,
  inDataDirectory,
  makeScratchDirectory,
  removedAfter,
} from '../../support/files/index.ts';
import { SqlConnection } from './database.ts';
import { databaseFiles, databaseName, logName } from './database-files.ts';
import { refuseStaleLog } from './healing/stale-log.ts';
import { shippedMigrations } from './migrate.ts';
import { isReadError, mayBeDamage, StoreError, withRereads, wrapErrors } from './store-error.ts';

/**
 * Copies the database of a data directory into a scratch directory, which exists while `use` runs. Returns
 * null if the directory has no database. Throws an `UnsafeLinkError` or a `StoreError`, whose code is
 * `corrupt` if the database is damaged.
 */
export async function withDatabaseCopy<Result>(
  directory: string,
  use: (scratch: string) => Promise<Result>,
): Promise<Result | null> {
  // Check that the database exists, because SQLite would create a missing one.
  if (!existsSync(join(directory, databaseName))) return null;
  loadStore();
  inDataDirectory(directory, databaseFiles, () => refuseStaleLog(directory));
  const scratch = wrapErrors(directory, () => makeScratchDirectory(directory));
  return removedAfter(scratch, async () => {
    const path = join(scratch, databaseName);
    const source = openSource(directory);
    await source.copyTo(path).finally(() => source.close());
    finishCopy(path, source.path);
    return use(scratch);
  });
}

function openSource(directory: string): SqlConnection {
  loadStore();
  const path = join(directory, databaseName);
  return inDataDirectory(directory, databaseFiles, () => new SqlConnection({ path, durability: 'full' }));
}

/**
 * Loads SQLite and the migrations now, and not at their first use. A process that runs as root calls this
 * before it switches to another user, who may not be able to read those files.
 */
export function loadStore(): void {
  shippedMigrations();
  new SqlConnection({ path: ':memory:' }).close();
}

// g[impl healing.daily]
/**
 * Reads every page of a data directory's database from the disk, also while its node runs. Returns the
 * damage, or null. Throws `StoreError`.
 */
export function findDamage(directory: string): string | null {
  const path = join(directory, databaseName);
  // Check the file before SQLite opens it. SQLite would create a missing database, and would delete the
  // write-ahead log of an empty one.
  const size = statSync(path, { throwIfNoEntry: false })?.size;
  if (!size) return `${path} is ${size === 0 ? 'empty' : 'gone'}`;
  dropPageCache([path, join(directory, logName)]);
  try {
    withRereads(() => {
      using source = openSource(directory);
      source.checkPages();
    });
    return null;
  } catch (error) {
    if (!mayBeDamage(error)) throw error;
    return `${path} ${isReadError(error) ? 'cannot be read' : 'is damaged'} (${String(error.details.reason)})`;
  }
}

/**
 * Checks a fresh copy, and makes it a single file. If the copy is damaged, the error names the original at
 * `path`.
 */
function finishCopy(copyPath: string, path: string): void {
  using copy = new SqlConnection({ path: copyPath });
  try {
    copy.checkPages();
  } catch (cause) {
    if (!(cause instanceof StoreError) || cause.code !== 'corrupt') throw cause;
    throw new StoreError('corrupt', `${path} is damaged: ${String(cause.details.reason)}`, {
      cause,
      details: { path },
    });
  }
  // Turn off write-ahead logging, so that the copy is a single file.
  copy.pragma('journal_mode = delete');
}
