/** Copies a node's database, also while the node runs, and checks a copy before a node is built on it. */

import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { dropPageCache, inDataDirectory, isRoot } from '../files/index.ts';
import type { Membership } from '../ports/store.ts';
import { Connection } from './database.ts';
import { refuseNewerSchema, shippedMigrations } from './migrate.ts';
import { openStore } from './open-store.ts';
import { isReadError, mayBeDamage, StoreError, withRereads, wrapErrors } from './store-error.ts';

export const databaseName = 'grove.db';
export const logName = `${databaseName}-wal`;
export const databaseFiles = ['', '-wal', '-shm', '-journal'].map((ending) => databaseName + ending);

/**
 * The content of the database of a data directory. Null when the directory has no database. Throws `StoreError`, with
 * code `corrupt` when the database is damaged, and `UnsafeLinkError`.
 */
export async function copyDatabase(directory: string): Promise<Uint8Array | null> {
  // SQLite would create a missing database.
  if (!existsSync(join(directory, databaseName))) return null;
  const aside = wrapErrors(directory, () => makeAside(directory));
  try {
    const path = join(aside, databaseName);
    const source = openSource(directory);
    try {
      await source.copyTo(path);
    } finally {
      source.close();
    }
    const copy = new Connection({ path, durability: 'normal' });
    try {
      refuseDamaged(copy, source.path);
    } finally {
      copy.close();
    }
    return wrapErrors(path, () => withoutWriteAheadLog(readFileSync(path)));
  } finally {
    rmSync(aside, { recursive: true, force: true });
  }
}

/**
 * A private directory for the copy, which is as secret as the database and so stays beside it. Root's copy of another user's database lies
 * elsewhere: that user could put a link in its place.
 */
function makeAside(directory: string): string {
  if (isRoot() && statSync(directory).uid !== 0) return mkdtempSync(join(tmpdir(), 'seedling-backup-'));
  const aside = join(directory, `backup.${process.pid}.new`);
  rmSync(aside, { recursive: true, force: true });
  mkdirSync(aside, { mode: 0o700 });
  return aside;
}

function openSource(directory: string): Connection {
  loadStore();
  const path = join(directory, databaseName);
  return inDataDirectory(directory, databaseFiles, () => new Connection({ path, durability: 'full' }));
}

/** Loads SQLite and the migrations, which otherwise happens at their first use, before root takes the rights of another user. */
export function loadStore(): void {
  shippedMigrations();
  new Connection({ path: ':memory:', durability: 'normal' }).close();
}

/** What the node of a copied database is a member of. Throws `StoreError`: `corrupt` or `newer_schema`. */
export function readDatabaseCopy(image: Uint8Array): Membership | null {
  const connection = new Connection({ path: ':memory:', durability: 'normal', image });
  try {
    refuseNewerSchema(connection, shippedMigrations());
    refuseDamaged(connection, connection.path);
  } finally {
    connection.close();
  }
  const store = openStore({ directory: ':memory:', image });
  try {
    return store.membership();
  } finally {
    store.close();
  }
}

// g[impl healing.daily]
/** Reads every page of a data directory's database from the disk, also while its node runs. Returns the damage, or null. Throws `StoreError`. */
export function findDamage(directory: string): string | null {
  const path = join(directory, databaseName);
  // SQLite would create a missing database, and delete the log of an empty one.
  const size = statSync(path, { throwIfNoEntry: false })?.size;
  if (!size) return `${path} is ${size === 0 ? 'empty' : 'gone'}`;
  dropPageCache([path, join(directory, logName)]);
  try {
    withRereads(() => {
      const source = openSource(directory);
      try {
        source.checkPages();
      } finally {
        source.close();
      }
    });
    return null;
  } catch (error) {
    if (!mayBeDamage(error)) throw error;
    return `${path} ${isReadError(error) ? 'cannot be read' : 'is damaged'} (${String(error.details.reason)})`;
  }
}

function refuseDamaged(connection: Connection, path: string): void {
  try {
    connection.checkPages();
  } catch (cause) {
    if (!(cause instanceof StoreError) || cause.code !== 'corrupt') throw cause;
    throw new StoreError('corrupt', `${path} is damaged: ${String(cause.details.reason)}`, {
      cause,
      details: { path },
    });
  }
}

/** Marks the copy as a database without a write-ahead log, which it does not have. */
function withoutWriteAheadLog(image: Uint8Array): Uint8Array {
  image[18] = 1;
  image[19] = 1;
  return image;
}
