/**
 * How root works with files where another user can leave symbolic links.
 *
 * The node's user faces the network and owns the data directory. A link there named `lock.db` would make
 * root's restore overwrite any file of the system, and one named `authorized_keys` would put any file into a
 * backup. Looking for links first is not enough, because one can appear between the look and the use, and
 * SQLite opens its files by name. So root takes the rights of the directory's owner while it works there.
 * Elsewhere it checks the path and then the file that it has opened. For other users than root, nothing here
 * refuses anything.
 */

import { constants, existsSync, lstatSync, readdirSync, readlinkSync, type Stats } from 'node:fs';
import { join, resolve } from 'node:path';
import { orElse } from './file-reason.ts';
import { withOpenFile } from './open-file.ts';

/** As many as Linux follows. */
const linksMax = 40;
/** `overwritten/APP/COPY` is the deepest path that a node writes. */
const dataDepthMax = 3;

export class UnsafeLinkError extends Error {
  override readonly name = 'UnsafeLinkError';

  constructor(link: string) {
    super(`${link} is a symbolic link that root does not follow: delete it, or put the file itself there`);
  }
}

export function isRoot(): boolean {
  return process.geteuid?.() === 0;
}

export function isLink(path: string): boolean {
  return entryAt(path)?.isSymbolicLink() === true;
}

/**
 * Runs `work`, which uses the files `names` of a data directory, with the rights of the directory's owner.
 * `work` must be synchronous, and its modules loaded: that user may be unable to read the installation.
 * Throws `UnsafeLinkError` when one of the files is a link of the node's user.
 */
export function inDataDirectory<Result>(
  directory: string,
  names: readonly string[],
  work: () => Result,
): Result {
  const owner = isRoot() ? entryAt(safePath(directory)) : undefined;
  if (owner === undefined) return work();
  let isRootsNode = owner.uid === 0;
  for (const path of names.map((name) => join(directory, name))) {
    const entry = entryAt(path);
    if (entry?.isSymbolicLink() && (entry.uid !== 0 || owner.uid === 0)) throw new UnsafeLinkError(path);
    // A node that root runs in another user's directory, as in a container, has files that only root can
    // read.
    isRootsNode ||= entry?.uid === 0 && (entry.mode & 0o077) === 0;
  }
  if (!isRootsNode && asUser(owner, () => entryAt(`${resolve(directory)}/.`)) !== undefined)
    return asUser(owner, work);
  // Either root owns the node, or its owner cannot enter a parent directory and so cannot swap a path for a
  // link.
  for (const name of names) safePath(join(directory, name));
  return work();
}

function asUser<Result>({ uid, gid }: Stats, work: () => Result): Result {
  const [ownGroup, ownGroups] = [process.getegid?.() ?? 0, process.getgroups?.() ?? []];
  process.setgroups?.([gid]);
  try {
    process.setegid?.(gid);
    process.seteuid?.(uid);
    return work();
  } finally {
    process.seteuid?.(0);
    process.setegid?.(ownGroup);
    process.setgroups?.(ownGroups);
  }
}

/**
 * For root, the path without links. Another user's link may only lead to something that belongs to that user,
 * as when a person has moved a directory to another disk. Throws `UnsafeLinkError`.
 */
export function safePath(path: string): string {
  if (!isRoot()) return path;
  let links = 0;
  const walk = (from: string, way: string): string =>
    way.split('/').reduce(
      (directory, name) => {
        const here = join(directory, name);
        const entry = entryAt(here);
        if (entry?.isSymbolicLink() !== true) return here;
        links += 1;
        if (links > linksMax) throw new UnsafeLinkError(here);
        const destination = walk(directory, readlinkSync(here));
        if (entry.uid !== 0 && entryAt(destination)?.uid !== entry.uid) throw new UnsafeLinkError(here);
        return destination;
      },
      way.startsWith('/') ? '/' : from,
    );
  return walk('/', resolve(path));
}

/**
 * As `safePath`, and on Linux `use` gets a path that leads to the same file whatever is renamed or linked
 * meanwhile.
 */
export function withSafePath<Result>(path: string, use: (path: string) => Result): Result {
  const safe = safePath(path);
  if (!isRoot() || !existsSync('/proc/self/fd')) return use(safe);
  return withOpenFile(safe, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK, (file) => {
    const opened = `/proc/self/fd/${file}`;
    if (readlinkSync(opened) !== safe) throw new UnsafeLinkError(path);
    return use(opened);
  });
}

/**
 * Before root runs a node, which keeps root's rights: checks every link in its data directory. Throws
 * `UnsafeLinkError`.
 */
export function refuseUnsafeLinks(directory: string, depth = 1): void {
  if (!isRoot() || entryAt(safePath(directory))?.isDirectory() !== true || depth > dataDepthMax) return;
  for (const entry of readdirSync(directory, { withFileTypes: true }))
    if (!entry.isFile()) refuseUnsafeLinks(join(directory, entry.name), depth + 1);
}

/** Undefined when `lstat` fails. The use of such a path then fails with the system's own error. */
function entryAt(path: string): Stats | undefined {
  return orElse(() => lstatSync(path), undefined, 'ENOENT', 'ENOTDIR', 'EACCES', 'ENAMETOOLONG');
}
