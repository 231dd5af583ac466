import type { ArchivedFile } from '../../src/backup/archive.ts';
import { databaseFileName } from '../../src/backup/node-files.ts';
import { type Revival, reviveStore } from '../../src/backup/revival.ts';
import { openDeployStore } from '../../src/deploy/store/index.ts';

/** Returns the files with the changed database. Throws `StoreError`. */
export function revive(
  files: readonly ArchivedFile[],
  now: Date,
): Revival & { readonly files: readonly ArchivedFile[] } {
  const database = files.find(({ name }) => name === databaseFileName);
  const store = openDeployStore({ directory: ':memory:', image: database?.bytes ?? new Uint8Array() });
  try {
    const revival = reviveStore(store, files, now);
    return {
      ...revival,
      files: files.map((file) => (file === database ? { ...file, bytes: store.image() } : file)),
    };
  } finally {
    store.close();
  }
}
