/** Puts a healed database in the place of the damaged one, and keeps the damaged one in `damaged/`. */
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { dropPageCache, replaceFileDurably, syncDirectory } from '../../../support/files/index.ts';
import { databaseFiles, databaseName } from '../database-files.ts';

const damagedDirectory = 'damaged';
const healedName = `${databaseName}.healed`;

/**
 * The directories in which damaged databases are kept, one database in each. When all are in use, the newest
 * damaged database is overwritten. The oldest stays, because it is the most complete.
 */
const places = [damagedDirectory, join(damagedDirectory, '2'), join(damagedDirectory, '3')] as const;

/** Paths of the databases that were set aside, oldest first. */
export function damagedCopies(directory: string): readonly string[] {
  return places.map((place) => join(directory, place, databaseName)).filter(existsSync);
}

/**
 * Deletes the databases that were set aside, and any new database that an interrupted healing left behind.
 */
export function deleteDamagedCopies(directory: string): void {
  rmSync(join(directory, damagedDirectory), { recursive: true, force: true });
  deleteUnusedDatabase(directory);
}

/** Deletes a rebuilt database that was written but never put in the place of the damaged one. */
export function deleteUnusedDatabase(directory: string): void {
  rmSync(join(directory, healedName), { recursive: true, force: true });
}

// g[impl healing.set-aside]
/**
 * Replaces the damaged database with the rebuilt one in `image`, and returns whether it did so.
 *
 * The image is first written to a temporary file. Then `isNeeded` is called with that file's name, and can
 * cancel the replacement by returning false. Otherwise the damaged database is moved aside, and the temporary
 * file takes its place. A crash before that last step leaves the damaged database or no database, so the next
 * start can heal again. Throws the errors of the file system.
 */
export function replaceDatabase(
  directory: string,
  image: Uint8Array,
  isNeeded: (newName: string) => boolean,
): boolean {
  const healed = join(directory, healedName);
  replaceFileDurably(healed, image, 0o600);
  try {
    dropPageCache([healed]);
    if (!isNeeded(healedName)) return false;
    setAside(directory);
    renameSync(healed, join(directory, databaseName));
    syncDirectory(directory);
    return true;
  } finally {
    deleteUnusedDatabase(directory);
  }
}

function setAside(directory: string): void {
  const free = places.find((place) => !existsSync(join(directory, place, databaseName)));
  const aside = join(directory, free ?? places[2]);
  if (free === undefined) rmSync(aside, { recursive: true });
  const names = databaseFiles.filter((name) => existsSync(join(directory, name)));
  if (names.length > 0) mkdirSync(aside, { recursive: true, mode: 0o700 });
  // Move the write-ahead log first. If a crash left it behind, SQLite would replay it into the new database.
  for (const name of names.toReversed()) renameSync(join(directory, name), join(aside, name));
  syncDirectory(directory);
}
