/**
 * SQLite's write-ahead log as a file. SQLite takes no locks on it, so this process may open and close it.
 *
 * SQLite deletes the log when it closes, and on a full disk the node could not get those blocks back at its
 * next start. So a member's log has a second hard link, `reserve.wal`, which keeps the blocks while the node
 * is stopped. Growing or reusing the file is safe, because SQLite ignores whatever follows the last valid
 * frame, and ignores a whole log without a valid header.
 *
 * All functions throw the errors of the file system.
 */
import { constants, linkSync, lstatSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { isCode, readBytesUpTo, withOpenFile } from '../../../support/files/index.ts';
import { logName } from '../database-files.ts';

export const spareLogName = 'reserve.wal';

const headerBytes = 32;
/**
 * The first four bytes of a log, according to SQLite's file format. The last bit gives the byte order of the
 * checksums.
 */
const magicNumbers = [0x377f_0682, 0x377f_0683];

const { O_WRONLY, O_APPEND, O_DSYNC, O_NOFOLLOW } = constants;

/** The size of the write-ahead log, or null if there is none. */
export function logBytes(directory: string): number | null {
  return entryAt(join(directory, logName))?.size ?? null;
}

// g[impl healing.preallocated]
/**
 * Reserves disk space for the write-ahead log of the open database, by growing the log to at least `bytes`.
 * SQLite deletes the log when the node stops, which would give the space away. So the log also gets a second
 * hard link, `reserve.wal`. The function is synchronous, so that no transaction can append to the log while
 * it is being grown.
 */
export function preallocateLog(directory: string, bytes: number): void {
  const [path, spare] = [join(directory, logName), join(directory, spareLogName)];
  const log = entryAt(path);
  if (log === undefined) return;
  if (log.size < bytes) writeZeros(path, O_APPEND, bytes - log.size);
  if (entryAt(spare)?.ino === log.ino) return;
  rmSync(spare, { force: true });
  linkSync(path, spare);
}

/**
 * If there is no write-ahead log, makes one from `reserve.wal`, which has kept the blocks of the previous
 * log. Call it before the database is opened.
 */
export function reuseLog(directory: string, isDiskFull: boolean): void {
  const [path, spare] = [join(directory, logName), join(directory, spareLogName)];
  const found = entryAt(spare);
  // Do not reuse `reserve.wal` if the file has a second hard link. The file is then still in use as a
  // write-ahead log, either of this database or of one that was moved aside.
  if (!found?.isFile() || found.nlink > 1 || found.uid !== process.geteuid?.()) return;
  // A program that tried to read the database while the disk was full may have left an empty log. Delete that
  // log, so that the reserved blocks can take its place.
  if (isDiskFull && logBytes(directory) === 0) rmSync(path);
  if (logBytes(directory) !== null) return;
  // Zero the header, so that SQLite never replays the old frames.
  writeZeros(spare, O_DSYNC, headerBytes);
  linkSync(spare, path);
}

/** Whether the log's header is invalid. SQLite would silently drop all commits of such a log. */
export function isLogHeaderLost(directory: string): boolean {
  return (logBytes(directory) ?? 0) > headerBytes && !hasLogHeader(directory);
}

/** Whether there is a log in which SQLite would look for commits. */
export function hasLogHeader(directory: string): boolean {
  if ((logBytes(directory) ?? 0) <= headerBytes) return false;
  const header = Buffer.from(readBytesUpTo(join(directory, logName), headerBytes));
  return magicNumbers.includes(header.readUInt32BE());
}

/** Flushes the commits in the log, on another thread. */
export async function flushLog(directory: string): Promise<void> {
  const file = await open(join(directory, logName), 'r+').catch((error: unknown) => {
    // A missing log needs no flush, because SQLite flushed everything before it removed the log.
    if (isCode(error, 'ENOENT')) return null;
    throw error;
  });
  await file?.datasync().finally(() => file.close());
}

function writeZeros(path: string, flags: number, bytes: number): void {
  withOpenFile(path, O_WRONLY | O_NOFOLLOW | flags, (file) => writeFileSync(file, Buffer.alloc(bytes)));
}

function entryAt(path: string) {
  return lstatSync(path, { throwIfNoEntry: false });
}
