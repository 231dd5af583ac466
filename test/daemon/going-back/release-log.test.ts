/** The leader's release log, in the situations that random histories lack or seldom reach. */
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { readFleet } from '../../../src/deploy/operate/fleet/read-fleet.ts';
import { releasesOf } from '../../../src/deploy/operate/fleet/releases.ts';
import { progressOfVersion } from '../../../src/deploy/operate/fleet/version-progress.ts';
import { completeReleaseLog } from '../../../src/deploy/releases/actors/keep-release-log.ts';
import { operator } from '../../actors/test-grove.ts';
import { places, ReleaseGrove } from './release-grove.ts';

let sites: ReleaseGrove;
const served = () => places.sites.map((number) => sites.served.get(number)).join();
const own = (number: number) => sites.node(number).fingerprint;
async function canRollBack() {
  const fleet = await readFleet(sites.view, { members_limit: 0, members_offset: 0 }, false);
  return fleet.ok ? fleet.value.apps[0]?.can_roll_back : fleet;
}

beforeEach(async () => {
  sites = await ReleaseGrove.formed();
  await sites.deploy('A');
});

it('a rollback takes a hotfix, although staging had the next release before it', async () => {
  sites.brokenOn.set('B', places.sites);
  await sites.deploy('B', 'staging');
  await sites.deploy('H');
  await sites.deploy('B');
  expect(await sites.wayBack()).toEqual(['H']);
});

it('a release that has run on the leader counts, also if the next one comes before its report', async () => {
  sites.fields = { confirm: undefined, window: undefined };
  await sites.deploy('L', own(1));
  vi.spyOn(sites, 'settle').mockImplementation(() => sites.grove.advance(100));
  for (const title of 'MN') await sites.deploy(title, own(1));
  await sites.rollBack({ on: own(1) });
  expect(sites.served.get(1)).toBe('M');
});

it('a rollback names the releases that it passes over, and the history says where one failed', async () => {
  sites.brokenOn.set('X', [3, 4]);
  await sites.deploy('T', 'sites', [3]);
  await sites.endTrial('abort');
  await sites.deploy('X', 'staging');
  await sites.deploy('X');
  await sites.setHours('never');
  await sites.deploy('W');
  await sites.deploy('B');
  await sites.setHours('always');
  expect(await sites.wayBack()).toEqual(['A', 'W never-ran', 'X failed', 'T unpromoted']);
  const failed = (await releasesOf(sites.view, 'shop')).filter(({ failed_at }) => failed_at);
  expect(failed).toMatchObject([{ message: 'X', failed_at: [{ group: 'sites' }] }]);
});

it('a release that most members run has worked, also when those members try the next one', async () => {
  sites.brokenOn.set('B', [5]);
  await sites.deploy('B');
  await sites.deploy('C', 'sites', [3, 4]);
  await sites.endTrial('promote');
  expect(await sites.wayBack()).toEqual(['B']);
  expect((await releasesOf(sites.view, 'shop')).filter(({ failed }) => failed)).toEqual([]);
});

it('a later failure on staging does not stop a rollback to a release that worked on the sites', async () => {
  await sites.deploy('B');
  sites.brokenOn.set('A', places.staging);
  await sites.deploy('A', 'staging');
  await sites.rollBack();
  expect(served()).toBe('A,A,A');
});

it('a listed release that fails on its return leaves the list, and the one that runs enters it again', async () => {
  for (const title of 'BC') await sites.deploy(title);
  sites.brokenOn.set('B', places.sites);
  await sites.rollBack();
  await sites.deploy('D');
  expect(await sites.wayBack()).toEqual(['C', 'B failed']);
});

it('a release that has failed at a place stays off the list when a member goes back to it', async () => {
  sites.brokenOn.set('B', [3, 4]).set('X', places.sites);
  for (const title of 'BX') await sites.deploy(title);
  expect([served(), await sites.wayBack()]).toEqual(['A,A,B', ['A', 'B failed']]);
});

it('a release that one of two sites runs has worked', async () => {
  await sites.publish({ kind: 'revoke', fp: own(5) });
  sites.brokenOn.set('B', [4]);
  for (const title of 'BC') await sites.deploy(title);
  expect(await sites.wayBack()).toEqual(['B']);
});

it('a rollback refuses the unhealthy release that the sites are back on, and names the one before', async () => {
  const to = sites.leader.seq;
  sites.fields = { ...sites.fields, confirm: { command: ['/bin/ask', 'health'], every: '10s' } };
  await sites.deploy('X');
  sites.sickOn = places.sites;
  sites.settle();
  await sites.deploy('fix');
  const message = expect.stringMatching(`"X" of shop, and report it unhealthy.*shop --to ${to} --on sites`);
  expect(await sites.rollBack()).toMatchObject({ reason: { message } });
  expect(await canRollBack()).toBe(false);
  await sites.rollBack({ to });
  expect(served()).toBe('A,A,A');
});

it('a rollback takes the release that the sites are back on, although one of them is unhealthy', async () => {
  sites.fields = { ...sites.fields, confirm: { command: ['/bin/ask', 'health'], every: '10s' } };
  await sites.deploy('X');
  sites.sickOn = [4];
  sites.settle();
  sites.brokenOn.set('fix', places.sites);
  await sites.deploy('fix');
  expect([await sites.wayBack(), await canRollBack()]).toEqual([['X'], true]);
});

it('a deploy of an old release keeps the later ones on the list', async () => {
  for (const title of 'BCB') await sites.deploy(title);
  await sites.rollBack();
  expect([served(), await sites.wayBack()]).toEqual(['C,C,C', ['A', 'B taken-back']]);
});

it('a promoted rollback drops the later releases, also for a member that inherits it', async () => {
  await sites.deploy('A', own(4));
  await sites.publish({ kind: 'settings', unset: [{ name: 'app-shop', on: own(4) }] });
  for (const title of 'BC') await sites.deploy(title);
  await sites.rollBack({ try_on: ['node-3'] });
  await sites.leader.set('count', '1');
  await sites.endTrial('promote');
  for (const on of ['sites', 'node-4']) expect(await sites.wayBack(on)).toEqual(['A', 'C taken-back']);
});

it('a trial stops the rollback only for the members that it concerns, and stays a deploy', async () => {
  await sites.deploy('B');
  await sites.deploy('S', 'staging');
  await sites.deploy('T', 'staging', [2]);
  for (const on of ['staging', 'node-2']) expect(await sites.wayBack(on)).toEqual(['operation_in_progress']);
  await sites.rollBack();
  expect([served(), sites.served.get(2), await sites.endTrial('promote')]).toEqual(['A,A,A', 'T', true]);
  expect(await sites.wayBack('staging')).toEqual(['S']);
});

it('a release has worked if the reports of its success arrive after the next release', async () => {
  // In a grove without an earlier release, only the late reports give the fleet a way back.
  sites = await ReleaseGrove.formed();
  const settle = vi.spyOn(sites, 'settle').mockImplementation(() => {});
  await sites.deploy('B');
  for (let ms = 0; ms < 5_000 && served() !== 'B,B,B'; ms += 1) sites.grove.advance(1);
  await sites.setHours('never');
  await sites.deploy('C');
  settle.mockRestore();
  sites.settle();
  expect([served(), await sites.wayBack(), await canRollBack()]).toEqual(['B,B,B', ['B'], true]);
});

it('a release has worked although a later value keeps it from starting', async () => {
  await sites.deploy('B');
  sites.brokenOn.set('B', places.sites);
  await sites.leader.set('greeting', 'wrong');
  sites.settle();
  await sites.deploy('C');
  expect(await sites.wayBack()).toEqual(['B']);
});

it('a restored leader empties the list only where the release has changed since its backup', async () => {
  for (const title of 'ST') await sites.deploy(title, 'staging');
  const restore = await sites.backUp();
  for (const title of 'BCD') await sites.deploy(title);
  await restore();
  expect([await sites.wayBack(), await sites.wayBack('staging')]).toEqual([['not_found'], ['S']]);
  await sites.deploy('E');
  expect(await sites.wayBack()).toEqual(['D']);
});

it('a new leader that has missed releases does not go back behind them', async () => {
  await sites.node(2).stop();
  for (const title of 'BCD') await sites.deploy(title);
  sites.start(2);
  sites.settle();
  await sites.publish({ kind: 'hand-over', fp: own(2) });
  sites.leaderNumber = 2;
  expect(await sites.wayBack()).toEqual(['not_found']);
});

it('a former leader takes in the versions that have replaced its own after a takeover', async () => {
  await sites.publish({ kind: 'standby', add: true, fp: own(2) });
  await sites.deploy('B');
  await sites.node(2).stop();
  await sites.deploy('lost');
  await sites.leader.set('count', '1');
  for (const number of [1, ...places.sites]) await sites.node(number).stop();
  sites.start(2);
  sites.leaderNumber = 2;
  // The new leader reaches the number of the log's last version, with other content.
  await sites.publish({ kind: 'take-over' });
  await sites.publish({ kind: 'republish' });
  for (const number of [1, ...places.sites]) sites.start(number);
  sites.settle();
  await sites.publish({ kind: 'hand-over', fp: own(1) });
  sites.leaderNumber = 1;
  expect([served(), (await sites.wayBack())[0]]).toEqual(['B,B,B', 'A']);
});

it('a release that a rollback leaves for an unlisted one does not enter the list', async () => {
  await sites.deploy('S', 'staging');
  const to = sites.leader.system.membership?.version.seq ?? 0;
  await sites.deploy('B');
  await sites.rollBack({ to });
  expect([served(), await sites.wayBack()]).toEqual(['S,S,S', ['A', 'B taken-back']]);
});

it('a release that waits for the window of an unhealthy app has not run', async () => {
  sites.fields = { ...sites.fields, confirm: { command: ['/bin/ask', 'health'], every: '10s' } };
  await sites.deploy('B');
  sites.sickOn = places.sites;
  await sites.setHours('never');
  for (const title of 'XC') await sites.deploy(title);
  expect(await sites.wayBack()).toEqual(['B', 'X never-ran']);
});

it('a hold, or the removal of the last member, does not take a release off the list', async () => {
  sites.fields = {};
  await sites.deploy('B', 'staging');
  await sites.node(2).askApp('shop', { what: 'hold', lastGood: false, forMs: null });
  sites.settle();
  await sites.deploy('C', 'staging');
  expect(await sites.wayBack('staging')).toEqual(['B']);
  await sites.publish({ kind: 'revoke', fp: own(3), others: [own(4), own(5)] });
  await sites.deploy('C');
  expect(await sites.wayBack()).toEqual(['A']);
});

it('a new leader passes over an unproven release that it knows to have failed', async () => {
  for (const title of 'BC') await sites.deploy(title);
  await sites.publish({ kind: 'hand-over', fp: own(2) });
  sites.leaderNumber = 2;
  sites.brokenOn.set('B', places.staging);
  await sites.deploy('B', 'staging');
  expect(await sites.rollBack({ accept: ['unproven'] })).toMatchObject({
    value: { passed_over: [{ reason: 'failed' }] },
  });
  expect(served()).toBe('A,A,A');
});

it('the leader has stored the reports when it says that a version is in effect', async () => {
  await sites.leader.set('greeting', 'kia ora');
  const seq = sites.leader.system.membership?.version.seq ?? 0;
  sites.grove.advance(4_000);
  const stored = () => sites.leader.store.reports().find(({ fingerprint }) => fingerprint === own(3));
  expect(stored()?.report.seq).toBe(seq - 1);
  await progressOfVersion(sites.view, seq);
  expect(stored()?.report.seq).toBe(seq);
});

it('two colleagues who roll back at the same moment publish one version, and the second is told so', async () => {
  for (const title of 'BC') await sites.deploy(title);
  const answers = await Promise.all([sites.rollBack(), sites.rollBack()]);
  expect([answers.map(({ ok }) => ok).sort(), served()]).toEqual([[false, true], 'B,B,B']);
});

it('the last ten releases keep their texts and names when the history is pruned', async () => {
  for (const title of 'BCDEFGHIJKL') await sites.deploy(title);
  for (let count = 0; count < 205; count += 1) await sites.leader.set('count', String(count));
  for (const message of 'KJIHGFEDCB') {
    expect(await sites.rollBack()).toMatchObject({
      value: { release: { message, author: 'ada', seq: expect.any(Number) } },
    });
    expect(sites.served.get(3)).toBe(message);
  }
  expect(await sites.wayBack()).toEqual(['not_found']);
});

it("a member's first own release inherits the group's list, which then passes to its replacement", async () => {
  sites.brokenOn.set('B', [3]);
  await sites.deploy('B');
  for (const number of [3, 4]) await sites.deploy('own', own(number));
  expect([await sites.wayBack('node-3'), await sites.wayBack('node-4')]).toEqual([['A', 'B failed'], ['B']]);
  await sites.node(4).stop();
  await sites.deploy('later');
  await sites.add(6, 'sites', 'node-4');
  await sites.rollBack({ on: 'node-4' });
  expect(sites.served.get(6)).toBe('B');
});

it('after a handover the list comes from the history, and a rollback says that it is unproven', async () => {
  const handOver = async (number: number) => {
    await sites.publish({ kind: 'hand-over', fp: own(number) });
    sites.leaderNumber = number;
  };
  const goBack = async () => {
    const answer = await sites.rollBack({ accept: ['unproven'] });
    return answer.ok ? [served(), answer.value.unproven] : answer;
  };
  for (const title of 'BC') await sites.deploy(title);
  await handOver(2);
  await sites.deploy('D');
  expect(await goBack()).toEqual(['C,C,C', undefined]);
  expect(await goBack()).toEqual(['B,B,B', true]);
  for (const title of 'EF') await sites.deploy(title);
  await handOver(1);
  expect(await goBack()).toEqual(['E,E,E', true]);
  expect(await goBack()).toEqual(['B,B,B', undefined]);
});

describe('a new leader whose history takes several turns', () => {
  const walk = () =>
    completeReleaseLog(sites.leader.store, () => sites.leader.system.membership?.version.hash);

  beforeEach(async () => {
    const set = (name: string, value: string) =>
      sites.publish({ kind: 'params', set: [{ name, kind: 'text', value }], unset: [] });
    for (const name of ['one', 'two', 'three']) await set(name, 'x'.repeat(60_000));
    for (const title of 'BC') await sites.deploy(title);
    for (let count = 0; count < 30; count += 1) await set('count', String(count));
    await sites.publish({ kind: 'hand-over', fp: own(2) });
    sites.leaderNumber = 2;
  });

  it('reads each version once', () => {
    const reads = vi.spyOn(sites.leader.store, 'payloadAt');
    expect([...walk()].length).toBeGreaterThan(1);
    const seqs = reads.mock.calls.map(([seq]) => seq);
    expect(seqs).toEqual([...new Set(seqs)]);
    expect(sites.leader.store.releases.progress()?.hash).toBe(sites.leader.system.membership?.version.hash);
  });

  it('reads and stores each version once when two requests take turns', () => {
    const reads = vi.spyOn(sites.leader.store, 'payloadAt');
    const writes = vi.spyOn(sites.leader.store.releases, 'keep');
    const second = walk();
    for (const _turn of walk()) second.next();
    expect(second.next().done).toBe(true);
    const read = reads.mock.calls.map(([seq]) => seq);
    expect(read).toEqual([...new Set(read)]);
    const stored = writes.mock.calls.map(([{ progress }]) => progress.seq);
    expect(stored).toEqual(stored.map((_, index) => index + Number(stored[0])));
    expect(stored.at(-1)).toBe(sites.leader.system.membership?.version.seq);
  });

  it('records a version published between two turns', () => {
    const { store, system } = sites.leader;
    const paused = walk();
    expect(paused.next().done).toBe(false);
    const change = { kind: 'params', set: [], unset: ['count'] } as const;
    // Unlike `request`, `ask` does not complete the log first.
    const answer = vi.fn();
    system.ask(
      { type: 'publish', requestId: 'meanwhile', change, expectSeq: null, force: false, actor: operator },
      answer,
    );
    expect(answer).toHaveBeenCalledWith(expect.objectContaining({ ok: true }));
    Array.from(paused);
    expect(store.releases.progress()?.hash).toBe(system.membership?.version.hash);
  });
});

it('the fleet says whether an app has a release to go back to, also after a failed rollback', async () => {
  expect(await canRollBack()).toBe(false);
  await sites.deploy('B');
  expect(await canRollBack()).toBe(true);
  sites.brokenOn.set('A', places.sites);
  await sites.rollBack();
  expect([await sites.wayBack(), await canRollBack()]).toEqual([['B'], true]);
  await sites.rollBack();
  expect([await sites.wayBack(), await canRollBack()]).toEqual([['not_found'], false]);
});

it.each([
  ['as the published release', undefined],
  ['on trial', places.staging],
])('the fleet counts no unproven release that has just failed elsewhere %s', async (_title, canaries) => {
  await sites.deploy('B');
  await sites.publish({ kind: 'hand-over', fp: own(2) });
  sites.leaderNumber = 2;
  expect(await canRollBack()).toBe(true);
  sites.brokenOn.set('A', places.staging);
  await sites.deploy('A', 'staging', canaries);
  expect([await sites.wayBack(), await canRollBack()]).toEqual([['not_found'], false]);
});
