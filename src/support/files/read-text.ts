/** Files of people: their paths as typed, and their text. */

import { readSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { decodeText } from '../text/index.ts';
import { fileReason, orElse } from './file-reason.ts';
import { withOpenFile } from './open-file.ts';

/** Expands `~` and `~/…`, which shells leave alone in `--data-dir=~/grove` and in config files. */
export function expandHome(path: string, environment: NodeJS.Dict<string>): string {
  if (path !== '~' && !path.startsWith('~/')) return path;
  const home = homeDirectory(environment);
  if (home === null)
    throw new Error(
      `${path} cannot be found, because this user has no home directory: set HOME, or give the full path`,
    );
  return join(home, path.slice(2));
}

/**
 * Null without `HOME` for a user id that has no account, as in a container. An empty `HOME` would mean the
 * working directory.
 */
export function homeDirectory({ HOME }: NodeJS.Dict<string>): string | null {
  if (HOME?.startsWith('/')) return HOME;
  return orElse(() => userInfo().homedir || null, null, 'ERR_SYSTEM_ERROR');
}

/** A params file may name thousands of short files, so the buffer starts small. */
const firstReadBytes = 4_096;

/** Reads at most `bytesMax` bytes: devices and pipes report no size and may never end. */
export function readBytesUpTo(path: string, bytesMax: number): Uint8Array {
  return withOpenFile(path, 'r', (file) => {
    let bytes = Buffer.alloc(Math.min(bytesMax, firstReadBytes));
    let length = 0;
    while (length < bytesMax) {
      if (length === bytes.length) bytes = Buffer.concat([bytes], Math.min(bytesMax, 8 * length));
      const read = readSync(file, bytes, length, bytes.length - length, null);
      if (read === 0) break;
      length += read;
    }
    return bytes.subarray(0, length);
  });
}

/**
 * A whole file. Throws the errors of the file system, and an `Error` that names the limit for a longer file.
 */
export function readBytes(path: string, bytesMax: number): Buffer {
  const bytes = readBytesUpTo(path, bytesMax + 1);
  if (bytes.length > bytesMax) throw new Error(`it is longer than ${bytesMax} bytes`);
  return Buffer.from(bytes);
}

/**
 * The text of a file that a person saved. Throws an `Error` that names the file and says what is wrong with
 * it. `remedy` follows a refusal of its content.
 */
export function readTextFile(path: string, bytesMax: number, remedy = ''): string {
  let bytes: Uint8Array;
  try {
    bytes = readBytesUpTo(path, bytesMax + 1);
  } catch (cause) {
    throw new Error(`${path} cannot be read: ${fileReason(cause)}`, { cause });
  }
  if (bytes.length > bytesMax) throw new Error(`${path} is longer than ${bytesMax} bytes${remedy}`);
  const decoded = decodeText(bytes);
  if (!decoded.ok) throw new Error(`${path} ${decoded.problem}${remedy}`);
  return decoded.text;
}
