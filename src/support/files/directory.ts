/** Creates directories. Throws the errors of the file system. */
import { existsSync, mkdirSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isCode } from './file-reason.ts';

/**
 * Creates a directory and its missing parents. Node's `recursive` option loops for ever on file systems that
 * report a missing directory below an existing one, as /proc does on Linux.
 */
export function makeDirectory(path: string, mode: number): void {
  const missing: string[] = [];
  for (let at = resolve(path); !existsSync(at); at = dirname(at)) missing.unshift(at);
  for (const directory of missing) makeOne(directory, mode);
  // The error of `mkdir` names the file that is in the way.
  if (missing.length === 0) makeOne(path, mode);
}

/** Another process may have been first. */
function makeOne(path: string, mode: number): void {
  try {
    mkdirSync(path, { mode });
  } catch (error) {
    if (!isCode(error, 'EEXIST') || statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true)
      throw error;
  }
}
