/** Whole nodes whose leader ends a hold. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { askedMembers } from '../../../../src/deploy/operate/fleet/asked-members.ts';
import { rollout, TestGrove, type TestNode } from '../../../actors/test-grove.ts';
import { appOf, create, paramOf } from './app-fixture.ts';

let grove: TestGrove;
let leader: TestNode;
let site: TestNode;
let directory: string;

const isHeld = () => site.store.apps.app('web')?.hold !== null;

async function hold(): Promise<void> {
  await site.askApp('web', { what: 'hold', forMs: null, lastGood: false });
  grove.advance(30_000);
}

async function resume(): Promise<void> {
  const scope = { app: 'web', on: site.fingerprint, resume: true } as const;
  const parts = { ...leader, ownFingerprint: leader.fingerprint, startedMs: 0, loopbackOnly: false };
  const found = await askedMembers(parts, scope);
  const clocks = found.ok ? found.value.clocks : undefined;
  await leader.change({ kind: 'retry', scope: { ...scope, ...(clocks && { clocks }) } });
  grove.advance(30_000);
}

beforeEach(async () => {
  grove = new TestGrove();
  directory = grove.directory();
  [leader, site] = (await grove.formed(2, (number) => (number === 2 ? { directory } : {}))) as [
    TestNode,
    TestNode,
  ];
  await leader.set('release', 'old');
  await create(site, appOf('web', { params: [paramOf('release')], follow: { release: 'release' } }));
  grove.advance(120_000);
});
afterEach(() => grove.close());

// g[verify resume.once]
it('a resume ends the hold once, and the app takes the value that waited', async () => {
  await hold();
  await leader.set('release', 'new');
  await resume();
  expect([isHeld(), site.hooks.runs.at(-1)?.environment.PARAM_RELEASE]).toEqual([false, 'new']);
  expect(rollout(leader).is_through).toBe(true);
  expect(site.events.map(({ type }) => type)).toEqual(
    expect.arrayContaining(['grove.resume-asked', 'AppResumed']),
  );
  await hold();
  await leader.set('other', 'value');
  grove.advance(30_000);
  expect(isHeld()).toBe(true);
});

// g[verify resume.clocks]
it.each([
  [0, 'before', false],
  [0, 'after', true],
  [0, 'before and after', true],
  [3_600, 'before', false],
  [3_600, 'after', true],
  [-240, 'before', false],
  [-240, 'after', true],
])(
  'a site whose clock is %i s ahead is off, and holds %s the request: held %s',
  async (seconds, when, staysHeld) => {
    site.clock.wallOffsetMs += seconds * 1_000;
    await leader.set('other', 'value');
    if (when.includes('before')) await hold();
    grove.advance(30_000);
    await site.stop();
    await resume();
    site = grove.node(2, { directory });
    site.clock.wallOffsetMs += seconds * 1_000;
    if (when.includes('after')) await hold();
    grove.advance(600_000);
    expect([site.seq, isHeld()]).toEqual([leader.seq, staysHeld]);
  },
);
