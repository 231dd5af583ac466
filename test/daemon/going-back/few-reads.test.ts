/** A leader that has just started reads few stored versions, and answers as if it had read all. */
// g[verify store.scopes]
import { expect, it, vi } from 'vitest';
import { releasesOf } from '../../../src/deploy/operate/fleet/releases.ts';
import { places, ReleaseGrove } from './release-grove.ts';

async function restart(sites: ReleaseGrove) {
  await sites.leader.stop();
  const { store } = sites.start(1);
  sites.settle();
  return store;
}

it('lists releases, removes a member and goes back without reading the versions in between', async () => {
  const sites = await ReleaseGrove.formed();
  await sites.deploy('A');
  const to = sites.leader.seq;
  await sites.deploy('B');
  await sites.node(5).crash();
  await sites.deploy('C');
  await sites.leader.set('count', '1');
  await sites.deploy('D');
  await sites.leader.set('count', '2');
  sites.settle();
  await sites.node(4).crash();
  await sites.leader.set('count', '3');
  const reads = vi.spyOn(await restart(sites), 'payloadAt');
  expect((await releasesOf(sites.view, 'shop')).map(({ message }) => message).join('')).toBe('DCBA');
  await sites.publish({ kind: 'revoke', fp: sites.node(2).fingerprint });
  expect(reads.mock.calls.filter(([seq]) => [1, 2].includes(seq - to))).toEqual([]);
  await sites.rollBack({ to });
  expect(sites.leader.store.inForce()?.payload.returns?.[0]?.left).toHaveLength(3);
  expect(reads.mock.calls.filter(([seq]) => [3, 5].includes(seq - to))).toEqual([]);
});

it('knows of old failed trials, and of the failures of members that are off', async () => {
  const sites = await ReleaseGrove.formed();
  await sites.deploy('A');
  await sites.deploy('staged', 'staging');
  for (const title of ['staged', 'tried']) {
    sites.brokenOn.set(title, places.sites);
    await sites.deploy(title, 'sites', [3]);
  }
  // Removing the group, and ten further releases that never run, take both off every list.
  await sites.publish({
    kind: 'settings',
    unset: [{ name: 'app-shop', on: 'staging' }],
    dropGroups: ['staging'],
  });
  await sites.setHours('never');
  for (const title of '0123456789X') await sites.deploy(title);
  sites.brokenOn.set('X', places.sites);
  await sites.setHours('always');
  for (const number of places.sites) await sites.node(number).crash();
  await sites.leader.set('count', '1');
  const answers = async () => [await releasesOf(sites.view, 'shop'), await sites.wayBack()] as const;
  await restart(sites);
  const quick = await answers();
  expect(quick[0].flatMap(({ failed, message }) => (failed ? message : []))).toEqual([
    'X',
    'tried',
    'staged',
  ]);
  vi.spyOn(await restart(sites), 'scopeAt').mockReturnValue(null);
  expect(await answers()).toEqual(quick);
});

it('renames a member without judging a release that is decided, and counts that member once', async () => {
  const sites = await ReleaseGrove.formed();
  await sites.deploy('A');
  await sites.leader.set('count', '1');
  const { releases } = sites.leader.store;
  const ranOn = () => releases.releaseLog('shop')?.places[0]?.[1].inForce?.ranOn.toSorted();
  expect(ranOn()).toEqual(['node-3', 'node-4', 'node-5']);
  const reads = vi.spyOn(releases, 'releaseLog');
  await sites.publish({ kind: 'rename', fp: sites.node(3).fingerprint, label: 'corner' });
  // Collecting the reports would read the log a second time.
  expect(reads).toHaveBeenCalledOnce();
  expect(ranOn()).toEqual(['node-4', 'node-5']);
  await sites.publish({ kind: 'revoke', fp: sites.node(2).fingerprint });
  expect(ranOn()).toEqual(['corner', 'node-4', 'node-5']);
});

it('judges an undecided release by the reports when it renames a member', async () => {
  const sites = await ReleaseGrove.formed();
  await sites.deploy('A');
  await sites.publish({ kind: 'rename', fp: sites.node(2).fingerprint, label: 'corner' });
  expect(sites.leader.store.releases.releaseLog('shop')?.places[0]?.[1].inForce?.ranOn).toHaveLength(3);
});
