/**
 * Writes files that are complete or absent after a crash or a power loss. Throws the errors of the file
 * system.
 */

import { closeSync, fsyncSync, linkSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Content } from './content.ts';
import { isCode, orElse } from './file-reason.ts';
import { withOpenFile } from './open-file.ts';
import { removedAfter } from './scratch.ts';

/**
 * Writes beside the final name and links there: a crash leaves no half of a file, and of two processes one
 * gets `EEXIST`.
 */
export function createFileDurably(path: string, bytes: Uint8Array | Content, mode: number): void {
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

/** As `replaceFileDurably`, for content that `fill` writes chunk by chunk. */
export async function replaceFileInChunks<Result>(
  path: string,
  mode: number,
  fill: (write: (chunk: Uint8Array) => void) => Promise<Result>,
): Promise<Result> {
  const { temporary, file } = openBeside(path, mode);
  return removedAfter(temporary, async () => {
    try {
      const result = await fill((chunk) => writeFileSync(file, chunk));
      fsyncSync(file);
      renameSync(temporary, path);
      syncDirectory(dirname(path));
      return result;
    } finally {
      closeSync(file);
    }
  });
}

function openBeside(path: string, mode: number): { readonly temporary: string; readonly file: number } {
  const temporary = `${path}.${process.pid}.new`;
  // A killed process with the same process id may have left a temporary file.
  rmSync(temporary, { force: true });
  return { temporary, file: openSync(temporary, 'wx', mode) };
}

function writeBeside(path: string, bytes: Uint8Array | Content, mode: number): string {
  const { temporary, file } = openBeside(path, mode);
  try {
    // A nearly full disk may accept only a part of the bytes. `writeFileSync` continues until all are written
    // or the disk reports an error.
    for (const chunk of 'chunks' in bytes ? bytes.chunks() : [bytes]) writeFileSync(file, chunk);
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
  orElse(() => withOpenFile(path, 'r', fsyncSync), null, 'EISDIR', 'EPERM', 'EINVAL', 'EACCES');
}

/** As `syncDirectory`, without blocking. Rejects with every error. */
export async function flushNames(path: string): Promise<void> {
  await using directory = await open(path, 'r');
  await directory.sync();
}

export function isDiskFull(error: unknown): boolean {
  return isCode(error, 'ENOSPC', 'EDQUOT');
}
