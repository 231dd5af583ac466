/** Writes files that are complete or absent after a crash or a power loss. Throws the errors of the file system. */
import { closeSync, fsyncSync, linkSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/**
 * Writes beside the final name and links there: a crash leaves no half of a file, and of two processes one gets `EEXIST`.
 */
export function createFileDurably(path: string, bytes: Uint8Array, mode: number): void {
  const temporary = writeBeside(path, bytes, mode);
  try {
    linkSync(temporary, path);
  } finally {
    rmSync(temporary, { force: true });
  }
  syncDirectory(dirname(path));
}

/** Replaces a file atomically: a reader sees the complete old file or the complete new one. */
export function replaceFileDurably(path: string, bytes: Uint8Array, mode: number): void {
  const temporary = writeBeside(path, bytes, mode);
  try {
    renameSync(temporary, path);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
  syncDirectory(dirname(path));
}

function writeBeside(path: string, bytes: Uint8Array, mode: number): string {
  const temporary = `${path}.${process.pid}.new`;
  // A killed process with the same process id may have left a temporary file.
  rmSync(temporary, { force: true });
  const file = openSync(temporary, 'wx', mode);
  try {
    // A nearly full disk may accept only a part of the bytes. `writeFileSync` continues until all are written or the
    // disk reports an error.
    writeFileSync(file, bytes);
    fsyncSync(file);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  } finally {
    closeSync(file);
  }
  return temporary;
}

/** Makes new names durable. Some file systems refuse to open a directory; they sync names with the file. */
export function syncDirectory(path: string): void {
  try {
    const directory = openSync(path, 'r');
    try {
      fsyncSync(directory);
    } finally {
      closeSync(directory);
    }
  } catch (error) {
    if (!isCode(error, 'EISDIR', 'EPERM', 'EINVAL', 'EACCES')) throw error;
  }
}

/** True when the system gave one of these codes for an error. */
export function isCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && 'code' in error && codes.includes(String(error.code));
}

export function isDiskFull(error: unknown): boolean {
  return isCode(error, 'ENOSPC', 'EDQUOT');
}
