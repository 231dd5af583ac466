/** Looks for damage in the files that a backup would be made of. Changes nothing. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readSecretKey, secretKeyFileName } from '../node/keys/secret-box/index.ts';
import {
  databaseFiles,
  findDamage,
  isHealable,
  loadStore,
  type RecoveryFile,
  readRecoveryCopies,
  readRecoveryFile,
  recoveryFileNames,
  refuseStaleLog,
  StoreError,
} from '../node/store/index.ts';
import { DamagedKeyError, IdentityError, keyFileName, loadIdentityFile } from '../node/transport/index.ts';
import { dropPageCache, inDataDirectory, UnsafeLinkError } from '../support/files/index.ts';
import { databaseFileName } from './node-files.ts';

export interface Examined {
  /** Why the database is damaged or cannot be read; null for a whole one. */
  readonly damage: string | null;
  /** The node heals a damaged database at its next start. */
  readonly heals: boolean;
  /**
   * Paths of the damaged copies of the recovery file, and of the damaged key files that the recovery file can
   * restore.
   */
  readonly damagedCopies: readonly string[];
  /** Why the write-ahead log must not be replayed, with the next step. Nothing else was examined then. */
  readonly staleLog?: string;
}

/** Null where no node has run, and where the database cannot be opened for another reason than damage. */
export function examineNode(directory: string): Examined | null {
  const names = [...recoveryFileNames, keyFileName, secretKeyFileName];
  dropPageCache(names.map((name) => join(directory, name)));
  try {
    const { recoveryFile, damagedCopies } = inDataDirectory(directory, names, () => readCopies(directory));
    if (recoveryFile === null && !existsSync(join(directory, databaseFileName))) return null;
    loadStore();
    inDataDirectory(directory, databaseFiles, () => refuseStaleLog(directory));
    return { damage: findDamage(directory), heals: isHealable(recoveryFile?.node), damagedCopies };
  } catch (error) {
    if (error instanceof StoreError && 'log' in error.details)
      return { damage: null, heals: false, damagedCopies: [], staleLog: error.message };
    if (error instanceof StoreError || error instanceof UnsafeLinkError) return null;
    throw error;
  }
}

function readCopies(directory: string) {
  const recoveryFile = readRecoveryFile(directory);
  // A release without recovery files has no copies to miss.
  if (recoveryFile === null) return { recoveryFile, damagedCopies: [] };
  const copies = readRecoveryCopies(directory);
  const names = [
    ...recoveryFileNames.filter((_, index) => copies[index] === null),
    ...(isKeyWhole(directory, recoveryFile) ? [] : [keyFileName]),
    ...(isAppsKeyWhole(directory, recoveryFile) ? [] : [secretKeyFileName]),
  ];
  return { recoveryFile, damagedCopies: names.map((name) => join(directory, name)) };
}

function isAppsKeyWhole(directory: string, { machine }: RecoveryFile): boolean {
  const found = readSecretKey(directory);
  return machine.appsKey === undefined || !found.ok || found.value?.toString('base64') === machine.appsKey;
}

function isKeyWhole(directory: string, { machine }: RecoveryFile): boolean {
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
