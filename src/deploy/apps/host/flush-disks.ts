/**
 * Flushes the local file systems. A bare `sync` would also wait for a share whose server is gone, or for a
 * FUSE program that hangs.
 */

import { mountTable } from '../../../support/files/index.ts';
import type { ActionOutcome, Done, FlushRequest, HookEnd, HookRunner } from '../../ports.ts';
import { runSystemProgram } from './system-program.ts';

const fileSystemsMax = 256;
const diskType =
  /^(ext[234]|xfs|btrfs|bcachefs|zfs|f2fs|ubifs|jffs2|jfs|nilfs2|reiserfs|vfat|exfat|msdos|ntfs3)$/;
/** File systems that need no flush, and in which a path lookup cannot hang. */
const passableType = /^(tmpfs|ramfs|devtmpfs|autofs|overlay|squashfs|erofs)$/;
const networkDevice = /^\/dev\/(nbd|rbd)/;
/** Nothing runs without the root directory, and the kernel itself answers for the others. */
const systemPoint = /^\/$|^\/(proc|sys|dev)(\/|$)/;

interface Mount {
  readonly device: string;
  readonly path: string;
  readonly isWritableDisk: boolean;
  readonly mayHang: boolean;
  readonly type: string;
}

/** Runs a program, because the system call cannot be given a time limit. Returns a function that stops it. */
export function flushDisks(
  runner: HookRunner,
  request: FlushRequest,
  done: Done<null>,
  paths = localMountPoints(mountTable()),
): () => void {
  const sync = (some: readonly string[], next: (end: ActionOutcome<HookEnd>) => void) =>
    runSystemProgram(runner, { ...request, name: 'sync', command: ['sync', '-f', ...some] }, next);
  const finish = (end: ActionOutcome<HookEnd>) => done(end.ok ? { ok: true, result: null } : end);
  let cancel = sync(paths, (end) => {
    // `sync` has gone on past each error. An unplugged stick, or a mount that this user may not open, must
    // not fail every `prepare`.
    if (!end.ok && end.failure.kind === 'exit' && paths.length > 1) cancel = sync(['/'], finish);
    else finish(end);
  });
  return () => cancel();
}

/**
 * The root directory, and one path on each other writable local disk. `table` has the format of `mountinfo`
 * in proc(5).
 */
export function localMountPoints(table: string): readonly string[] {
  const visible = visibleMounts(table);
  const mounts = [...visible.values()].sort((left, right) => left.path.length - right.path.length);
  const remote = mounts.filter(({ mayHang, path }) => mayHang && path !== '/');
  const paths = new Map([[visible.get('/')?.device, '/']]);
  for (const { device, path, isWritableDisk } of mounts)
    if (isWritableDisk && !paths.has(device) && !remote.some((above) => path.startsWith(`${above.path}/`)))
      paths.set(device, path);
  return [...paths.values()].slice(0, fileSystemsMax);
}

/**
 * The mounts that may wait for a server. Automounts count too, because the first access may connect to a
 * server.
 */
export function sharePoints(table: string): ReadonlySet<string> {
  const waiting = [...visibleMounts(table).values()].filter(
    ({ mayHang, type }) => mayHang || type === 'autofs',
  );
  return new Set(waiting.map(({ path }) => path).filter((path) => !systemPoint.test(path)));
}

/** A later mount hides an earlier one on the same path. */
function visibleMounts(table: string): ReadonlyMap<string, Mount> {
  const mounts = table.split('\n').flatMap(readMount);
  return new Map(mounts.map((mount) => [mount.path, mount]));
}

function readMount(line: string): Mount[] {
  const [ofMount = '', ofFileSystem = ''] = line.split(' - ');
  const [, , device, , escaped] = ofMount.split(' ');
  const [type = '', source = '', options = ''] = ofFileSystem.split(' ');
  if (device === undefined || escaped === undefined) return [];
  const path = escaped.replace(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8)));
  const isDisk = diskType.test(type) && !networkDevice.test(source);
  // The options of the mount itself do not count: systemd's sandbox shows a writable disk as read-only.
  const isWritableDisk = isDisk && options.startsWith('rw');
  return [{ device, path, type, isWritableDisk, mayHang: !isDisk && !passableType.test(type) }];
}
