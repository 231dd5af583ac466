/** Which disk a directory is on. */
import { readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { describe, expect, it } from 'vitest';
import { memoryKind, mountedKind, networkKind } from '../../../src/support/files/disk.ts';
import { diskOf } from '../../../src/support/files/index.ts';

const sshfs = 0x6573_5546;
/** Device 0:52 is as `stat` gives it. */
const mounts = (kind: string) => () =>
  `22 1 8:1 / / rw,relatime - ext4 /dev/sda1 rw\n90 22 0:52 / /srv rw - ${kind} host:/srv rw\n`;

describe('a disk', () => {
  it('has free space, and is local where tests run', () => {
    expect(diskOf(tmpdir())).toMatchObject({ hasRoomForFiles: true, network: null });
    expect(diskOf(tmpdir()).freeBytes).toBeGreaterThan(0);
    expect(() => diskOf('/nowhere/at/all')).toThrow('ENOENT');
  });

  it('is another machine’s when the system says NFS, CIFS or 9P, or a program such as sshfs serves it', () => {
    expect(
      [0x6969, 0xff53_4d42, 0x0102_1997, 0xef53].map((type) => networkKind(type, 0, mounts(''))),
    ).toEqual(['nfs', 'cifs', '9p', null]);
    expect(networkKind(sshfs, 52, mounts('fuse.sshfs'))).toBe('fuse.sshfs');
    expect(networkKind(sshfs, 52, mounts('fuseblk'))).toBeNull();
  });

  it('is memory when the system says tmpfs or ramfs, or an overlay writes to one', () => {
    const kinds = [0x0102_1994, 0x8584_58f6, 0xef53].map((type) => memoryKind(type, 0, mounts('')));
    expect(kinds).toEqual(['tmpfs', 'ramfs', null]);
    const overlayOn = (kind: string) =>
      memoryKind(0x794c_7630, 52, () =>
        [
          '22 1 0:52 / / rw - overlay overlayroot rw,lowerdir=/media/root-ro,upperdir=/media/root-rw/overlay',
          `23 22 0:53 / /media/root-rw rw - ${kind} root rw`,
        ].join('\n'),
      );
    expect(['tmpfs', 'ext4'].map(overlayOn)).toEqual(['an overlay on tmpfs', null]);
  });

  it.runIf(process.platform === 'linux')('is found among the mounts by its device number', () => {
    const text = readFileSync('/proc/self/mountinfo', 'utf8');
    expect(mountedKind(text, statSync('/proc').dev)).toBe('proc');
    expect(mountedKind('22 1 259:300 / / rw - ext4 /dev/nvme0n1p1 rw', 0x11_032c)).toBe('ext4');
  });
});
