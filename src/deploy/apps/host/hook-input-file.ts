/**
 * Provides a command's standard input as an unnamed in-memory file. Node would use a socket, which cannot be
 * opened as `/dev/stdin` and breaks when the reader exits early. Only used with a memory file system, because
 * secret values must not reach a disk.
 */
import { createHash, randomBytes } from 'node:crypto';
import { closeSync, constants, fchownSync, openSync, rmSync, writeSync } from 'node:fs';

/** Where Linux has its file system in memory. */
export const memoryDirectoryDefault = '/dev/shm';

/** How the input file of a run begins, by which its processes are found. */
export function inputNameOf(mark: string): string {
  return `/grove-${createHash('sha256').update(mark).digest('hex').slice(0, 24)}`;
}

/**
 * Opens a file descriptor with these bytes, which the caller closes; null where no memory file system exists.
 */
export function openInputFile(
  bytes: Uint8Array,
  memoryDirectory: string,
  mark: string,
  uid?: number,
): number | null {
  if (process.platform !== 'linux') return null;
  const path = `${memoryDirectory}${inputNameOf(mark)}${randomBytes(12).toString('hex')}`;
  let writer: number | null = null;
  let reader: number | null = null;
  try {
    writer = openSync(path, 'wx', 0o600);
    reader = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW);
    rmSync(path);
    // Only the file's owner can open /dev/stdin.
    if (uid !== undefined) fchownSync(reader, uid, -1);
    for (let at = 0; at < bytes.length;) at += writeSync(writer, bytes, at);
    return reader;
  } catch {
    // No such file system, or no room in it: a socket does as well for nearly every command.
    if (reader !== null) closeSync(reader);
    rmSync(path, { force: true });
    return null;
  } finally {
    if (writer !== null) closeSync(writer);
  }
}
