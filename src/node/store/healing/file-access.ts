/**
 * Asks the operating system why the files of a database cannot be used, because SQLite's error codes do not
 * say. Use these functions only while this process does not have the database open, because closing any
 * descriptor of the file drops the process's locks on it.
 */

import { accessSync, constants, existsSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { withOpenFile } from '../../../support/files/index.ts';
import { databaseFiles, databaseName, logName } from '../database-files.ts';
import { StoreError, wrapErrors } from '../store-error.ts';

const pieceBytes = 65_536;

/**
 * Returns the error that keeps the node from reading or writing the directory or the database, or null if it
 * has access.
 */
export function accessError(directory: string): StoreError | null {
  return firstError(directory, ['.', 'lock.db', ...databaseFiles], (path) =>
    accessSync(path, constants.R_OK | constants.W_OK),
  );
}

export function isDenied({ details }: StoreError): boolean {
  return details.reason === 'EACCES' || details.reason === 'EPERM';
}

/**
 * Reads every byte of the named files, by default the database and its log. Returns the first error, or null
 * if the disk delivered them all.
 */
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
