/** Looks for damage in the files that a backup would be made of. Changes nothing. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { UnsafeLinkError } from '../files/index.ts';
import { findDamage, isHealable, readRecord, readRecords, recordFiles, StoreError } from '../store/index.ts';
import { databaseFileName } from './node-files.ts';

export interface Examined {
  /** Why the database is damaged or cannot be read; null for a whole one. */
  readonly damage: string | null;
  /** The node heals a damaged database at its next start. */
  readonly heals: boolean;
  /** Paths of the copies of the record that are not whole. */
  readonly damagedCopies: readonly string[];
}

/** Null where no node has run, and where the database cannot be opened for another reason than damage. */
export function examineNode(directory: string): Examined | null {
  const record = readRecord(directory);
  if (record === null && !existsSync(join(directory, databaseFileName))) return null;
  // A release without records has no copies to miss.
  const copies = record === null ? [] : readRecords(directory);
  const damagedCopies = recordFiles.flatMap((name, index) =>
    copies[index] === null ? [join(directory, name)] : [],
  );
  try {
    return { damage: findDamage(directory), heals: isHealable(record?.node), damagedCopies };
  } catch (error) {
    if (error instanceof StoreError || error instanceof UnsafeLinkError) return null;
    throw error;
  }
}
