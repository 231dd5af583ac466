/**
 * Asks the system why the files of a database cannot be used, because SQLite's codes do not tell.
 * Only for a process that does not have the database open: closing a descriptor drops its locks.
 */

import { accessSync, constants, existsSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { withOpenFile } from '../../../support/files/index.ts';
import { databaseFiles, databaseName, logName } from '../database-files.ts';
import { StoreError, wrapErrors } from '../store-error.ts';

const pieceBytes = 65_536;

/** Null when the node may read and write the directory and the database. */
export function accessError(directory: string): StoreError | null {
  return firstError(directory, ['.', 'lock.db', ...databaseFiles], (path) =>
    accessSync(path, constants.R_OK | constants.W_OK),
  );
}

export function isDenied({ details }: StoreError): boolean {
  return details.reason === 'EACCES' || details.reason === 'EPERM';
}

/** Null when the disk delivers every byte of these files: by default, the database and its log. */
export function readError(
  directory: string,
  names: readonly string[] = [databaseName, logName],
): StoreError | null {
  const piece = Buffer.alloc(pieceBytes);
  return firstError(directory, names, (path) => {
    withOpenFile(path, 'r', (file) => {
      for (let at = 0, count = 1; count > 0; at += count) count = readSync(file, piece, 0, pieceBytes, at);
    });
  });
}

function firstError(
  directory: string,
  names: readonly string[],
  use: (path: string) => void,
): StoreError | null {
  try {
    for (const path of names.map((name) => join(directory, name)).filter(existsSync))
      wrapErrors(path, () => use(path));
    return null;
  } catch (error) {
    if (error instanceof StoreError) return error;
    throw error;
  }
}
