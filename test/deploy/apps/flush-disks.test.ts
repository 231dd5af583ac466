/** Which file systems are flushed after a command. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systemClock } from '../../../src/daemon/system-ports.ts';
import { flushDisks, localMountPoints } from '../../../src/deploy/apps/host/flush-disks.ts';
import { createHookRunner } from '../../../src/deploy/apps/index.ts';
import { temporaryDirectory } from './fixture.ts';

it('each writable local disk is flushed once, and no path leads to or through a mount that may hang', () => {
  const table = String.raw`20 1 8:2 / / ro shared:1 - ext4 /dev/sda2 rw
21 20 8:2 /var/lib/seedling /var/lib/seedling rw - ext4 /dev/sda2 rw
22 20 0:30 / /boot rw - autofs systemd-1 rw
23 22 8:1 / /boot ro - vfat /dev/sda1 rw
24 20 0:31 / /run rw - tmpfs tmpfs rw
25 24 8:17 / /run/media/old\040disk rw - xfs /dev/sdb1 rw
26 20 0:32 / /nas rw - nfs4 nas:/ rw
27 26 8:33 / /nas/cache rw - ext4 /dev/sdc1 rw
28 20 8:49 / /nas2 rw - ext4 /dev/sdd1 rw
29 20 8:65 / /hidden rw - ext4 /dev/sde1 rw
30 29 0:33 / /hidden rw - fuse.sshfs office: rw
31 20 8:81 / /windows rw - fuseblk /dev/sdf1 rw
32 20 43:0 / /block rw - ext4 /dev/nbd0 rw
33 20 8:97 / /archive ro - ext4 /dev/sdg1 ro
`;
  expect(localMountPoints(table)).toEqual(['/', '/boot', '/nas2', '/run/media/old disk']);
  expect(localMountPoints('')).toEqual(['/']);
});

it('a vanished mount point does not fail the flush', async () => {
  const directory = temporaryDirectory();
  const script = `#!/bin/sh\necho "$*" >>${directory}/calls\nshift\nls -d "$@"\n`;
  writeFileSync(join(directory, 'sync'), script, { mode: 0o755 });
  const environment = { PATH: `${directory}:/usr/bin:/bin` };
  const runner = createHookRunner({ clock: systemClock, environment, node: `flush-${process.pid}` });
  const gone = join(directory, 'gone');
  const flushed = new Promise((done) =>
    flushDisks(runner, { id: 'op-1', timeoutMs: 60_000 }, done, ['/', gone]),
  );
  expect(await flushed).toEqual({ ok: true, result: null });
  expect(readFileSync(join(directory, 'calls'), 'utf8')).toBe(`-f / ${gone}\n-f /\n`);
});
