/** A member on a small file system of its own, which is full or read-only. */
import { spawnSync } from 'node:child_process';
import { existsSync, rmSync, statfsSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../../deploy/apps/fixture.ts';
import { canMount, mountSmallDisk } from '../../processes/small-disk.ts';
import { codesOf, expectToFollow } from '../secret-nodes.ts';
import { leaderAndSite, overwrite, pageBytes, snapshotOf, soon } from './site.ts';

async function siteOnSmallDisk() {
  const dataDir = temporaryDirectory();
  const disk = mountSmallDisk(dataDir, 24 * 1_024);
  onTestFinished(disk.unmount);
  const grove = await leaderAndSite(dataDir);
  await soon(() => expect(statSync(join(dataDir, 'reserve')).size).toBe(8 * 1_048_576));
  return { ...grove, disk };
}

function removeDiskReserve(dataDir: string): void {
  for (const name of ['reserve', 'reserve.wal']) rmSync(join(dataDir, name));
}

describe.runIf(canMount)('a member', () => {
  // g[verify healing.reserve]
  it('stores a version on a full disk and runs its app, also after a start, and tells the leader', async () => {
    const { leader, site, disk, start, read, rowOf, expectBack } = await siteOnSmallDisk();
    disk.fill();
    await leader.run('set', 'release', '3');
    await soon(() =>
      expect([read('shop.conf'), rowOf()?.reason]).toEqual([
        '3 k8Zq-Vw3x-T7pL-9sRd attic',
        'its disk is full',
      ]),
    );
    await site.close();
    disk.fill();
    const started = await start();
    await leader.run('set', 'release', '4');
    await soon(() =>
      expect([read('shop.conf'), rowOf()?.reason]).toEqual([
        '4 k8Zq-Vw3x-T7pL-9sRd attic',
        'its disk is full',
      ]),
    );
    disk.empty();
    await expectBack(started, '4');
  });

  // g[verify healing.preallocated]
  it('takes more versions on a full disk than its reserve holds', async () => {
    const { leader, site, dataDir, disk } = await siteOnSmallDisk();
    for (let part = 0; part < 12; part += 1) await leader.run('set', `part-${part}`, 'x'.repeat(15_000));
    await leader.run('set', 'release', '3', '--wait');
    truncateSync(join(dataDir, 'reserve'));
    disk.fill();
    for (let round = 0; round < 25; round += 1) {
      await leader.run('set', 'round', String(round));
      await expectToFollow(leader, site);
    }
  });

  // g[verify healing.reserve]
  it('keeps a smaller reserve on a disk that is nearly full', async () => {
    const { site, dataDir, start } = await siteOnSmallDisk();
    await site.close();
    rmSync(join(dataDir, 'reserve'));
    writeFileSync(join(dataDir, 'logs'), Buffer.alloc(9.5 * 1_048_576));
    await start();
    await soon(() => expect(statSync(join(dataDir, 'reserve')).size).toBe(5 * 1_048_576));
  });

  // g[verify healing.replaced]
  it('still heals a lost log after a full disk has prevented that, and an orderly stop', async () => {
    const { leader, site: first, dataDir, disk, start, read } = await siteOnSmallDisk();
    await first.close();
    const site = await start();
    await leader.run('set', 'release', '3', '--wait');
    const cutPower = snapshotOf(dataDir);
    await Promise.all([site.close(), leader.close()]);
    cutPower();
    overwrite(join(dataDir, 'grove.db-wal'), Buffer.alloc(pageBytes));
    // The blocks of a whole log would be room enough to heal.
    truncateSync(join(dataDir, 'grove.db-wal'), 2 * pageBytes);
    removeDiskReserve(dataDir);
    disk.fill();
    const inMemory = await start();
    expect(codesOf(inMemory)).toContain('disk-full');
    await inMemory.close();
    disk.empty();
    for (const name of ['grove.db-wal', 'lock.pid']) rmSync(join(dataDir, name), { force: true });
    expect(codesOf(await start())).toContain('version-lost');
    expect(read('route.conf')).toBe('3');
  });

  // g[verify healing.unwritable]
  it('calls a disk without inodes full, and goes on when it has some', async () => {
    const { leader, site, dataDir, start, rowOf, expectBack } = await siteOnSmallDisk();
    await site.close();
    const { files, ffree } = statfsSync(dataDir);
    const allow = (count: number) =>
      expect(spawnSync('mount', ['-o', `remount,nr_inodes=${count}`, dataDir]).status).toBe(0);
    allow(files - ffree);
    const started = await start();
    await leader.run('set', 'release', '3');
    await soon(() => expect(rowOf()?.problems).toEqual(['disk-full', 'disk-low']));
    allow(files);
    await expectBack(started, '3');
  });

  // g[verify healing.unwritable]
  it('starts on a read-only disk with a log beside a database that is garbage', async () => {
    const { leader, site, dataDir, start, rowOf } = await siteOnSmallDisk();
    const cutPower = snapshotOf(dataDir);
    await site.close();
    cutPower();
    writeFileSync(join(dataDir, 'grove.db'), Buffer.alloc(200, 0xa5));
    expect(spawnSync('mount', ['-o', 'remount,ro', dataDir]).status).toBe(0);
    await expectToFollow(leader, await start());
    await soon(() => expect(rowOf()?.problems).toContain('disk-read-only'));
  });

  // g[verify healing.unwritable]
  it.each(['disk-read-only', 'disk-full'] as const)(
    'starts and reports %s without a reserve, and goes on when the disk does',
    async (code) => {
      const { leader, site, dataDir, disk, start, read, rowOf, expectBack } = await siteOnSmallDisk();
      await site.close();
      removeDiskReserve(dataDir);
      const remount = (mode: string) =>
        expect(spawnSync('mount', ['-o', `remount,${mode}`, dataDir]).status).toBe(0);
      if (code === 'disk-full') disk.fill();
      else remount('ro');
      const started = await start();
      await leader.run('set', 'release', '3');
      await expectToFollow(leader, started);
      const problems = code === 'disk-full' ? [code, 'disk-low'] : [code];
      await soon(() => expect(rowOf()).toMatchObject({ state: 'failing', problems }));
      expect(read('route.conf')).toBe('2');
      if (code === 'disk-full') disk.empty();
      else remount('rw');
      await expectBack(started, '3');
      expect(existsSync(join(dataDir, 'damaged'))).toBe(false);
    },
  );
});
