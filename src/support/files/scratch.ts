/**
 * Files that exist only while some work runs. They may hold a node's keys, so an interrupted command removes
 * them too.
 */
import { existsSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';

const prefix = 'seedling-backup-';

/** Removes `path` when `work` ends, or when the process exits before that. */
export async function removedAfter<Result>(path: string, work: () => Promise<Result>): Promise<Result> {
  const remove = () => rmSync(path, { recursive: true, force: true });
  process.on('exit', remove);
  try {
    return await work();
  } finally {
    process.off('exit', remove);
    remove();
  }
}

/**
 * Makes a private directory for a copy of a database. It lies in the data directory, or in the nearest
 * existing parent, because that disk is meant for the database. When that place belongs to another user, who
 * could swap the copy for a link, it lies among the system's temporary files. Throws the errors of the file
 * system.
 */
export function makeScratchDirectory(dataDirectory: string): string {
  let place = resolve(dataDirectory);
  while (!existsSync(place)) place = dirname(place);
  const { uid } = statSync(place);
  const isOwn = uid === (process.geteuid?.() ?? uid);
  return mkdtempSync(join(isOwn ? place : tmpdir(), prefix));
}

/** Whether `makeScratchDirectory` gave this name to an entry of a directory. */
export function isScratchName(name: string): boolean {
  return name.startsWith(prefix);
}
