/** Puts a healed database in the place of the damaged one. Only the last damaged one is kept, for somebody who wants to examine it. */
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFileDurably, syncDirectory } from '../../files/index.ts';
import { databaseFiles, databaseName } from '../copy-database.ts';

export const damagedDirectory = 'damaged';

// g[impl healing.set-aside]
/** A crash at any point leaves the damaged database or none, and the next start heals again. Throws the errors of the file system. */
export function replaceDatabase(directory: string, image: Uint8Array): void {
  const aside = join(directory, damagedDirectory);
  const healed = join(directory, `${databaseName}.healed`);
  rmSync(aside, { recursive: true, force: true });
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
