/** Puts a healed database in the place of the damaged one, and keeps the damaged one in `damaged/`. */
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFileDurably, syncDirectory } from '../../files/index.ts';
import { databaseFiles, databaseName } from '../copy-database.ts';

const damagedDirectory = 'damaged';

/** When all are taken, the last is used again: the oldest copy is the one that has everything. */
const places = [damagedDirectory, join(damagedDirectory, '2'), join(damagedDirectory, '3')] as const;

/** Paths of the databases that were set aside, oldest first. */
export function damagedCopies(directory: string): readonly string[] {
  return places.map((place) => join(directory, place, databaseName)).filter(existsSync);
}

export function deleteDamagedCopies(directory: string): void {
  rmSync(join(directory, damagedDirectory), { recursive: true, force: true });
}

// g[impl healing.set-aside]
/** A crash at any point leaves the damaged database or none, and the next start heals again. Throws the errors of the file system. */
export function replaceDatabase(directory: string, image: Uint8Array): void {
  const free = places.find((place) => !existsSync(join(directory, place, databaseName)));
  const aside = join(directory, free ?? places[2]);
  const healed = join(directory, `${databaseName}.healed`);
  if (free === undefined) rmSync(aside, { recursive: true });
  replaceFileDurably(healed, image, 0o600);
  // The log goes first: SQLite would play it into the new database.
  for (const name of databaseFiles.toReversed().filter((file) => existsSync(join(directory, file)))) {
    mkdirSync(aside, { recursive: true, mode: 0o700 });
    renameSync(join(directory, name), join(aside, name));
  }
  syncDirectory(directory);
  renameSync(healed, join(directory, databaseName));
  syncDirectory(directory);
}
