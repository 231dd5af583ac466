/**
 * Brings a database to the newest schema, one numbered file at a time. `PRAGMA user_version` counts the
 * migrations that have run.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import type { SqlConnection } from './database.ts';
import type { StoreLog } from './log.ts';
import { StoreError } from './store-error.ts';

export interface Migration {
  /** The number of the migration. They run in this order, from 1. */
  readonly version: number;
  /** The file's name, `0001-grove.sql`. */
  readonly name: string;
  readonly sql: string;
}

/**
 * The migration that creates an index of the stored versions. The index only speeds up queries, and building
 * it reads every stored version. So this migration is allowed to fail (see `makeHeadsIndex`), and no later
 * migration may rely on it.
 */
const headsIndex = { version: 34, name: 'grove_version_heads' };

/**
 * Runs the missing migrations, each in a transaction of its own. A crash between two of them leaves a
 * database with an earlier schema, which the next start migrates further.
 */
// g[impl store.migrations]
export function migrate(connection: SqlConnection, migrations: readonly Migration[], log?: StoreLog): void {
  const before = schemaVersion(connection);
  for (const migration of migrations.slice(before)) {
    connection.write(() => {
      if (migration.version !== headsIndex.version) connection.execute(migration.sql);
      connection.pragma(`user_version = ${migration.version}`);
    });
  }
  const after = schemaVersion(connection);
  if (before > 0 && after > before) log?.('brought the database to a newer schema', { before, after });
  const indexing = migrations[headsIndex.version - 1];
  if (indexing !== undefined) makeHeadsIndex(connection, indexing, log);
}

/**
 * Creates the index of the versions if it is missing. A failure is only logged, because a leader with a
 * damaged page in an old version must still start. Each start tries again.
 */
function makeHeadsIndex(connection: SqlConnection, { sql }: Migration, log?: StoreLog): void {
  if (connection.prepare('SELECT 1 FROM sqlite_schema WHERE name = ?').get(headsIndex.name)) return;
  try {
    connection.write(() => connection.execute(sql));
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    log?.('the versions stay without their index until the next start', { reason: error.code });
  }
}

/** Throws `newer_schema` when a later program wrote the database. Writes nothing. */
// g[impl store.newer-schema]
export function refuseNewerSchema(connection: SqlConnection, migrations: readonly Migration[]): void {
  const found = schemaVersion(connection);
  const known = migrations.length;
  if (found <= known) return;
  throw new StoreError(
    'newer_schema',
    `${connection.path} was written by a newer program (schema ${found}, this one knows ${known}): update this program, or restore a backup made before the update`,
    { details: { path: connection.path, found, known } },
  );
}

export function schemaVersion(connection: SqlConnection): number {
  return Number(connection.pragma('user_version'));
}

let shipped: readonly Migration[] | null = null;

/**
 * Returns the migrations that come with this package. They are read only once, because the package does not
 * change while it runs.
 */
export function shippedMigrations(): readonly Migration[] {
  shipped ??= readMigrations();
  return shipped;
}

/** The shipped migrations in order. Throws when a number is missing or used twice: the package is broken. */
export function readMigrations(directory: string = migrationsDirectory()): readonly Migration[] {
  const names = readdirSync(directory)
    .filter((name) => name.endsWith('.sql'))
    .sort();
  return names.map((name, index) => {
    const version = index + 1;
    if (!name.startsWith(`${String(version).padStart(4, '0')}-`)) {
      throw new Error(`migrations are numbered without gaps: expected number ${version}, found ${name}`);
    }
    return { version, name, sql: readFileSync(join(directory, name), 'utf8') };
  });
}

/**
 * Finds the package's `migrations/` directory by searching upwards from this file, both in the sources and in
 * the build. Throws if this code is bundled into another program, because the search then finds only that
 * program's package.
 */
export function migrationsDirectory(): string {
  // Another program's bundle in CommonJS may have an empty `import.meta`.
  let directory = import.meta.dirname ?? sep;
  while (!isOwnPackage(directory)) {
    const parent = dirname(directory);
    if (parent === directory)
      throw new Error(
        'grove-node does not find its migrations: if this program is bundled, mark grove-node as external. Otherwise install it again',
      );
    directory = parent;
  }
  return join(directory, 'migrations');
}

/**
 * Whether the directory is Grove's package. It is recognised by its program `seedlingd`, because a private
 * registry or a fork changes the package's name.
 */
function isOwnPackage(directory: string): boolean {
  const manifest = join(directory, 'package.json');
  const isPackage = existsSync(manifest) && existsSync(join(directory, 'migrations'));
  return isPackage && JSON.parse(readFileSync(manifest, 'utf8')).bin?.seedlingd !== undefined;
}
