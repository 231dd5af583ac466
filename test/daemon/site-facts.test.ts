/** What the leader knows of a site's machine and files, with real nodes and disks. */

import { rmSync, writeFileSync } from 'node:fs';
import { release } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DiskWatch, isLow, lowDisksNote } from '../../src/daemon/disk-watch.ts';
import { knownReports } from '../../src/node/operator/grove-view.ts';
import { siteFactsOf } from '../../src/node/protocol/index.ts';
import { openStore } from '../../src/node/store/index.ts';
import { isReadOnly } from '../../src/support/files/index.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import { leaderAndSite, soon } from './healing/site.ts';
import { groveOf, type OperatedNode } from './secret-nodes.ts';

// g[verify report.machine]
it('the inventory has the leader, and a member that is off', async () => {
  const [leader, site] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  const row = ({ listening }: OperatedNode) => ({
    machine: { kernel: release(), addresses: [listening[0]], disk_free_bytes: expect.any(Number) },
  });
  const rows = expect.arrayContaining(
    [leader, site].map((node) =>
      expect.objectContaining({ machine: expect.objectContaining(row(node).machine) }),
    ),
  );
  await soon(async () => expect(await leader.json('members')).toEqual(rows));
  await site.close();
  expect(await leader.json('members', '--machines')).toEqual(rows);
  expect((await leader.attempt('members', '--machines')).stdout.split(release())).toHaveLength(3);
  const ownReport = () => knownReports(leader).known.get(leader.fingerprint)?.report;
  await soon(() => expect(ownReport()).toBeDefined());
  expect(ownReport()).not.toHaveProperty('machine');
});

it.each([[['a', 'b', 'c', 1, 1, 1, 2 ** 52]], [['a', 'b', 7, 1, 1, 1, 1]], ['text'], [[]]])(
  'the fields %j of a report are ignored',
  (field) => {
    const report = { seq: 1, machine: field, repaired: [field] };
    expect(siteFactsOf(report)).toEqual({ machine: null, repairs: [] });
  },
);

// g[verify report.repaired]
it('the leader shows an edit and a deletion for seven days, and no file that was lost at a boot', async () => {
  const { leader, site, machine, start, read, expectBack } = await leaderAndSite();
  const repairs = async () => {
    const { apps } = await leader.json('members', 'site');
    return Object.fromEntries(
      apps.flatMap(({ app, repaired }: { app: string; repaired?: object }) =>
        repaired ? [[app, repaired]] : [],
      ),
    );
  };
  const repairOf = (name: string) => ({ path: join(machine, name), count: 1, at: expect.any(String) });
  await site.run('apps', 'hold', 'route');
  rmSync(join(machine, 'route.conf'));
  expect(await site.run('apps', 'resume', 'route')).toContain('route is resumed');
  const route = repairOf('route.conf');
  await soon(async () => expect(await repairs()).toEqual({ route }));

  await site.close();
  rmSync(join(machine, 'shop.conf'));
  const booted = await start();
  await soon(() => expect(read('shop.conf')).toMatch(/^2 /));
  await leader.run('set', 'release', '3', '--wait');
  expect(await repairs()).toEqual({ route });

  // No comparison sees this edit: the change that waited overwrites it.
  await booted.run('apps', 'hold', 'shop');
  writeFileSync(join(machine, 'shop.conf'), 'edited');
  await leader.run('set', 'release', '4');
  await soon(() => expect(read('route.conf')).toBe('4'));
  await leader.run('apps', 'resume', 'shop', '--on', 'site', '--wait');
  await expectBack(booted, '4');
  expect(await repairs()).toEqual({ route, shop: repairOf('shop.conf') });
  expect((await leader.attempt('apps', 'fleet')).stdout).toContain(
    `site: a hand edit of ${machine}/shop.conf was repaired`,
  );

  const later = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 7 * 24 * 3_600_000);
  onTestFinished(() => later.mockRestore());
  expect(booted.system.ownSite().repairs).toEqual([]);
});

const gibibyte = 2 ** 30;

it.each([
  [10, 0.9, true, true],
  [10, 1.2, false, true],
  [10, 1.6, false, false],
  [500, 1.9, true, true],
  [500, 2.5, false, true],
  [500, 3.1, false, false],
  [0, 0, false, false],
])('a disk of %d GiB with %d free becomes low: %s, and stays low: %s', (size, free, begins, stays) => {
  const space = { bytes: size * gibibyte, freeBytes: free * gibibyte };
  expect([isLow(space, false), isLow(space, true)]).toEqual([begins, stays]);
});

it('a low disk is remembered until it is seen with room', () => {
  const [present, absent] = [temporaryDirectory(), join(temporaryDirectory(), 'absent')];
  const store = openStore({ directory: ':memory:' });
  store.keepNotes(lowDisksNote.of([present, absent]));
  expect(new DiskWatch(absent, store).problems()).toMatchObject([{ code: 'disk-low' }]);
  expect([new DiskWatch(present, store).problems(), store.note(lowDisksNote)]).toEqual([[], []]);
  store.close();
});

it("a read-only file system does not count, and one that only the node's sandbox mounts so does", () => {
  const mounts =
    '1 0 0:1 / / ro - ext4 /dev/a rw,errors=remount-ro\n2 1 0:2 / /x ro - squashfs /dev/b ro,errors=continue';
  expect([isReadOnly(mounts, 1), isReadOnly(mounts, 2)]).toEqual([false, true]);
});

it.each([
  [100_000, 9_999, true, true],
  [100_000, 12_000, false, true],
  [10_000_000, 30_000, false, false],
  [0, 0, false, false],
])('a disk with %i inodes, of which %i are free, begins to be low: %s', (files, freeFiles, begins, stays) => {
  const space = { bytes: 100, freeBytes: 90, files, freeFiles };
  expect([isLow(space, false), isLow(space, true)]).toEqual([begins, stays]);
});
