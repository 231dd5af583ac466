/** Looks for damage in the files that a backup would be made of. Changes nothing. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { dropPageCache, inDataDirectory, UnsafeLinkError } from '../files/index.ts';
import { readSecretKey, secretKeyFileName } from '../keys/secret-box/index.ts';
import {
  databaseFiles,
  findDamage,
  isHealable,
  loadStore,
  readRecord,
  readRecords,
  recordFiles,
  refuseStaleLog,
  type StoredRecord,
  StoreError,
} from '../store/index.ts';
import { DamagedKeyError, IdentityError, keyFileName, loadIdentityFile } from '../transport/index.ts';
import { databaseFileName } from './node-files.ts';

export interface Examined {
  /** Why the database is damaged or cannot be read; null for a whole one. */
  readonly damage: string | null;
  /** The node heals a damaged database at its next start. */
  readonly heals: boolean;
  /** Paths of the damaged record files, and of the damaged key files that the record can restore. */
  readonly damagedCopies: readonly string[];
  /** Why the write-ahead log must not be replayed, with the next step. Nothing else was examined then. */
  readonly staleLog?: string;
}

/** Null where no node has run, and where the database cannot be opened for another reason than damage. */
export function examineNode(directory: string): Examined | null {
  const names = [...recordFiles, keyFileName, secretKeyFileName];
  dropPageCache(names.map((name) => join(directory, name)));
  try {
    const { record, damagedCopies } = inDataDirectory(directory, names, () => readCopies(directory));
    if (record === null && !existsSync(join(directory, databaseFileName))) return null;
    loadStore();
    inDataDirectory(directory, databaseFiles, () => refuseStaleLog(directory));
    return { damage: findDamage(directory), heals: isHealable(record?.node), damagedCopies };
  } catch (error) {
    if (error instanceof StoreError && 'log' in error.details)
      return { damage: null, heals: false, damagedCopies: [], staleLog: error.message };
    if (error instanceof StoreError || error instanceof UnsafeLinkError) return null;
    throw error;
  }
}

function readCopies(directory: string) {
  const record = readRecord(directory);
  // A release without records has no copies to miss.
  if (record === null) return { record, damagedCopies: [] };
  const copies = readRecords(directory);
  const names = [
    ...recordFiles.filter((_, index) => copies[index] === null),
    ...(isKeyWhole(directory, record) ? [] : [keyFileName]),
    ...(isAppsKeyWhole(directory, record) ? [] : [secretKeyFileName]),
  ];
  return { record, damagedCopies: names.map((name) => join(directory, name)) };
}

function isAppsKeyWhole(directory: string, { machine }: StoredRecord): boolean {
  const found = readSecretKey(directory);
  return machine.appsKey === undefined || !found.ok || found.value?.toString('base64') === machine.appsKey;
}

function isKeyWhole(directory: string, { machine }: StoredRecord): boolean {
  const path = join(directory, keyFileName);
  try {
    // Loading would create a missing key.
    if (!existsSync(path)) return false;
    return (
      loadIdentityFile(path).privateKey.export({ format: 'der', type: 'pkcs8' }).toString('base64') ===
      machine.key
    );
  } catch (error) {
    if (!(error instanceof IdentityError)) throw error;
    // A wrong mode or owner is a finding of its own.
    return !(error instanceof DamagedKeyError);
  }
}
