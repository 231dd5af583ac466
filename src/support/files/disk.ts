/** The disk that a directory is on: its free space, and whether it is another machine's or only memory. */
import { readFileSync, statfsSync, statSync } from 'node:fs';
import { orElse } from './file-reason.ts';

export interface Disk {
  readonly freeBytes: number;
  /** False on a file system whose number of files is used up. */
  readonly hasRoomForFiles: boolean;
  /**
   * The kind of a network file system, such as `nfs`; null for local file systems, and on platforms without
   * this information.
   */
  readonly network: string | null;
  /**
   * The kind of a file system whose files are lost at a reboot, such as `tmpfs`; null for others, and where
   * it is unknown.
   */
  readonly memory: string | null;
}

/** Throws the errors of the file system. */
export function diskOf(directory: string): Disk {
  const { type, bavail, frsize, files, ffree } = statfsSync(directory, { bigint: true });
  const kindBy = (judge: typeof networkKind) =>
    process.platform === 'linux'
      ? judge(Number(type & 0xffff_ffffn), statSync(directory).dev, readMounts)
      : null;
  return {
    freeBytes: Number(bavail * frsize),
    // Some file systems count no files, and say 0 of 0.
    hasRoomForFiles: files === 0n || ffree > 0n,
    network: kindBy(networkKind),
    memory: kindBy(memoryKind),
  };
}

export interface Space {
  readonly device: number;
  readonly bytes: number;
  readonly freeBytes: number;
  /** Inodes. Some file systems count none, and say 0 of 0. */
  readonly files?: number;
  readonly freeFiles?: number;
}

/** Null while the file system does not answer. */
export function spaceOf(directory: string): Space | null {
  return orElse(() => {
    const stats = statfsSync(directory);
    return {
      device: statSync(directory).dev,
      bytes: stats.blocks * stats.frsize,
      freeBytes: stats.bavail * stats.frsize,
      files: stats.files,
      freeFiles: stats.ffree,
    };
  }, null);
}

/**
 * By the options of the file system, and not of the mount: the sandbox of a service mounts a writable `/`
 * read-only.
 */
export function isReadOnly(mounts: string, device: number): boolean {
  return / - \S+ \S* ro(?:,|$)/.test(mountOf(mounts, device) ?? '');
}

const readMounts = (): string => readFileSync('/proc/self/mountinfo', 'utf8');

/** From `statfs(2)`. */
const networkKinds: ReadonlyMap<number, string> = new Map([
  [0x6969, 'nfs'],
  [0x517b, 'smb'],
  [0xff53_4d42, 'cifs'],
  [0xfe53_4d42, 'smb'],
  [0x0102_1997, '9p'],
  [0x00c3_6400, 'ceph'],
  [0x5346_414f, 'afs'],
  [0x0bd0_0bd0, 'lustre'],
]);
const fuseKind = 0x6573_5546;
const networkFuse = /^fuse\.(sshfs|rclone|s3fs|glusterfs|davfs2?|curlftpfs|ceph|juicefs|gcsfuse)$/;

/** `mounts`: the text of `/proc/self/mountinfo`. */
export function networkKind(type: number, device: number, mounts: () => string): string | null {
  if (type !== fuseKind) return networkKinds.get(type) ?? null;
  // One number stands for all file systems that a program serves, local ones too.
  const kind = mountedKind(mounts(), device);
  return kind !== null && networkFuse.test(kind) ? kind : null;
}

const memoryKinds: ReadonlyMap<number, string> = new Map([
  [0x0102_1994, 'tmpfs'],
  [0x8584_58f6, 'ramfs'],
]);
const overlayKind = 0x794c_7630;

/** `mounts`: the text of `/proc/self/mountinfo`. */
export function memoryKind(type: number, device: number, mounts: () => string): string | null {
  if (type !== overlayKind) return memoryKinds.get(type) ?? null;
  // A Raspberry Pi with a write-protected card writes to an overlay in memory. A container does not see the
  // mount behind its overlay.
  const text = mounts();
  const upper = /\bupperdir=([^,\s]+)/.exec(mountOf(text, device) ?? '')?.[1] ?? '';
  const [nearest] = text
    .split('\n')
    .map((line) => ({ point: line.split(' ')[4] ?? '/', kind: kindIn(line) }))
    .filter(({ point }) => upper.startsWith(`${point}/`))
    .sort((left, right) => right.point.length - left.point.length);
  return nearest?.kind === 'tmpfs' || nearest?.kind === 'ramfs' ? `an overlay on ${nearest.kind}` : null;
}

/** The file system type of a device number in the text of `/proc/self/mountinfo`. */
export function mountedKind(mounts: string, device: number): string | null {
  return kindIn(mountOf(mounts, device) ?? '');
}

function kindIn(mount: string): string | null {
  return mount.split(' - ')[1]?.split(' ')[0] ?? null;
}

function mountOf(mounts: string, device: number): string | undefined {
  // Major and minor number as glibc joins them.
  const [high, low] = [Math.floor(device / 2 ** 32), device % 2 ** 32];
  const major = (high & 0xffff_f000) | ((low >>> 8) & 0xfff);
  const minor = ((high & 0xfff) << 20) | ((low >>> 12) & 0xf_ff00) | (low & 0xff);
  return mounts.split('\n').find((text) => text.split(' ')[2] === `${major}:${minor}`);
}
