/**
 * A data directory on a volume that is shared with a group. With `fsGroup`, Kubernetes lets that group read
 * and write every file at each mount, and sets the set-group-id bit of the directories. A node refuses such
 * keys, so it would start only once.
 */

import { constants, fchmodSync, fstatSync, lstatSync, readdirSync, type Stats, statSync } from 'node:fs';
import { join } from 'node:path';
import { orElse } from './file-reason.ts';
import { withOpenFile } from './open-file.ts';

export function isGroupVolume(directory: Stats): boolean {
  return directory.isDirectory() && (directory.mode & 0o2070) === 0o2070;
}

// t[impl identity.group-volume]
/**
 * Takes the group's access to the node's private files and directories back. A key that everybody can read
 * stays so, and is refused.
 */
export function closeToGroup(dataDir: string, isOwnName: (name: string) => boolean): void {
  unlessInaccessible(() => {
    if (!isGroupVolume(statSync(dataDir))) return;
    for (const name of readdirSync(dataDir).filter(isOwnName))
      unlessInaccessible(() => closeEntry(join(dataDir, name)));
  });
}

function closeEntry(path: string): void {
  // Only these are opened: closing any descriptor of a database would drop the locks that this process holds
  // on it.
  if (!wasOpenedToGroup(lstatSync(path))) return;
  // The group may swap the name for a link at any moment, so the open file is checked and changed.
  withOpenFile(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK, (file) => {
    const entry = fstatSync(file);
    if (wasOpenedToGroup(entry)) fchmodSync(file, entry.mode & 0o7700);
  });
}

function wasOpenedToGroup(entry: Stats): boolean {
  const isOwn = entry.uid === process.geteuid?.() && (entry.isFile() || entry.isDirectory());
  return isOwn && (entry.mode & 0o067) === 0o060;
}

/**
 * A path that is missing, a link or unchangeable stays as it is. The code that uses the path refuses it with
 * a better message.
 */
function unlessInaccessible(work: () => void): void {
  orElse(work, null, 'ENOENT', 'ENOTDIR', 'ELOOP', 'ENAMETOOLONG', 'EACCES', 'EPERM', 'EROFS', 'ENOSPC');
}
