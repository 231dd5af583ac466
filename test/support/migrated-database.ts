/**
 * An empty database for tests that judge no migration. The migrations take longer than most such tests, so a
 * worker runs them once.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openStore } from '../../src/node/store/index.ts';
import { quickDirectory } from './quick-directory.ts';

let migrated: Uint8Array | undefined;

/** Puts an empty database into the directory unless it has one, and returns the directory. */
export function withDatabase(directory: string): string {
  migrated ??= migrate();
  const path = join(directory, 'grove.db');
  if (!existsSync(path)) writeFileSync(path, migrated, { mode: 0o600 });
  return directory;
}

function migrate(): Uint8Array {
  const directory = quickDirectory('grove-migrated-');
  openStore({ directory }).close();
  const bytes = readFileSync(join(directory, 'grove.db'));
  rmSync(directory, { recursive: true });
  return bytes;
}
