/**
 * Situations in which a member must not be called up to date, and in which a wait must not succeed, on whole
 * nodes.
 */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { AppDefinition } from '../../../../src/deploy/apps/rules/index.ts';
import { withFollowers } from '../../../../src/deploy/operate/fleet/followers.ts';
import { rolloutCountsOf, statusesOf } from '../../../../src/deploy/operate/fleet/rollout.ts';
import { problemsOf, rollout, TestGrove, type TestNode } from '../../../actors/test-grove.ts';
import { appOf, create, map, paramOf } from './app-fixture.ts';

type Three = [TestNode, TestNode, TestNode];
const dayMs = 24 * 3_600_000;

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove();
});
afterEach(() => grove.close());

function seen(leader: TestNode, { fingerprint }: TestNode) {
  return rollout(leader).members.find((member) => member.fingerprint === fingerprint);
}

/** The app `shop` of the second node follows `greeting`. */
async function withShop(count: number, definition: Partial<AppDefinition> = {}): Promise<Three> {
  const nodes = (await grove.formed(count)) as Three;
  await nodes[0].set('greeting', 'hello');
  grove.advance(1_000);
  await create(nodes[1], appOf('shop', definition));
  await map(nodes[1], 'shop', 'greeting', 'greeting');
  grove.advance(10_000);
  return nodes;
}

// g[verify report.lost-after] g[verify report.through]
it('a member that vanishes before it confirms is lost after that version, and only off after the next', async () => {
  const [leader, member] = await withShop(3);
  member.hooks.manner = () => ({ ms: 20_000 });
  await leader.set('greeting', 'kia ora');
  const { seq } = leader;
  grove.advance(2_000);
  await member.crash();
  grove.advance(60_000);
  expect(seen(leader, member)).toMatchObject({
    state: 'off',
    lost: true,
    text: `lost after this version, off since 12:00; the likely cause is version ${seq} (greeting)`,
    next: expect.stringContaining(`revert ${seq - 1}\`;`),
  });
  expect(rollout(leader).is_through).toBe(false);
  const partsOf = (node: TestNode) => ({ ...node, ownFingerprint: node.fingerprint, loopbackOnly: false });
  expect(rolloutCountsOf(partsOf(leader))).toEqual({
    states: new Map(Object.entries({ 'up-to-date': 2, off: 1, revoked: 0 })),
    ...{ lost: 1, unhealthy: 0, isThrough: false },
  });
  expect(statusesOf(partsOf(leader), new Set([member.fingerprint]))).toMatchObject([
    { state: 'off', lost: true },
  ]);
  await leader.set('greeting', 'hello');
  grove.advance(5_000);
  expect(seen(leader, member)).toMatchObject({ state: 'off', lost: false, lost_after: seq });
  expect(seen(leader, member)).toMatchObject({
    next: expect.stringMatching(/: a later version has replaced those values/),
  });
  expect(rollout(leader).is_through).toBe(true);
});

// g[verify report.lost-after]
it('a member that stopped just before the publish, or after it confirmed, is not lost', async () => {
  const [leader, before, after] = (await grove.formed(3)) as Three;
  await before.stop();
  await leader.set('greeting', 'kia ora');
  grove.advance(2_000);
  await after.stop();
  grove.advance(5_000);
  const off = { state: 'off', lost: false, lost_after: null };
  expect([seen(leader, before), seen(leader, after)]).toMatchObject([off, off]);
  expect(rollout(leader).is_through).toBe(true);
});

// g[verify report.through]
it('a version that has reached none of the members that have joined is not through', async () => {
  const [leader, member] = (await grove.formed(2)) as Three;
  await member.stop();
  await leader.set('greeting', 'kia ora');
  grove.advance(10_000);
  expect(rollout(leader).is_through).toBe(false);
});

// g[verify report.lost-links]
it('the leader knows of every member that stops, also of more than a report can list', async () => {
  const [leader, ...members] = (await grove.formed(13)) as Three;
  for (const member of members.slice(1)) await member.stop();
  grove.advance(10_000);
  expect(rollout(leader).up_to_date).toBe(2);
});

// g[verify report.lost-links]
it('a member that left the grove is not up to date', async () => {
  const [leader, member] = (await grove.formed(3)) as Three;
  await member.leave();
  grove.advance(1_000);
  expect(seen(leader, member)).toMatchObject({ state: 'off', text: 'left the grove, off since 12:00' });
});

// g[verify report.own-standing]
it('a member without any link does not call itself up to date', async () => {
  const [leader, member] = (await grove.formed(2)) as Three;
  await leader.stop();
  grove.advance(1_000);
  expect(rollout(member)).toMatchObject({
    up_to_date: 0,
    sentences: [{ text: 'Has version 2, which may be old: no link with any member since 12:00.' }],
  });
});

// g[verify report.missing]
it('an app that follows a name which the grove lacks is a problem on the member and on the leader', async () => {
  const [leader, member] = await withShop(2);
  await leader.change({ kind: 'params', set: [], unset: ['greeting'] });
  grove.advance(5_000);
  expect(seen(leader, member)).toMatchObject({
    state: 'failing',
    text: 'shop follows greeting, which the grove does not have for this member, since 12:00',
  });
  expect([problemsOf(member), problemsOf(leader)]).toMatchObject([
    [{ code: 'param-missing', message: expect.stringContaining('greeting of shop follows greeting') }],
    [{ code: 'param-missing', message: expect.stringContaining('apps on node-2 follow greeting') }],
  ]);
  await leader.set('greeting', 'kia ora');
  grove.advance(5_000);
  expect([rollout(leader).is_through, problemsOf(leader), problemsOf(member)]).toEqual([true, [], []]);
});

// g[verify report.missing]
it('a param that only other members have is not called unknown, and the advice names --on', async () => {
  const [leader, member] = await withShop(2);
  const own = { name: 'greeting', kind: 'text', value: 'hello', on: leader.fingerprint } as const;
  await leader.change({ kind: 'settings', set: [own], unset: [{ name: 'greeting' }] });
  grove.advance(5_000);
  const message = expect.stringMatching(
    /greeting, which only other members have\. Add the site's row.*--on node-2/,
  );
  expect([problemsOf(member), problemsOf(leader)]).toMatchObject([[{ message }], [{ message }]]);
});

// g[verify report.apps] g[verify report.details]
it('the leader names the app that fails, with the step and its exit code, and learns no output and no value', async () => {
  const [leader, member] = await withShop(2);
  member.hooks.manner = () => ({ exitCode: 3, output: 'no such till' });
  await leader.set('greeting', 'kia ora');
  grove.advance(120_000);
  expect(rollout(leader).sentences[1]?.text).toMatch(
    /^node-2: shop failed \d times, on_change exited with 3, since 12:00\.$/,
  );
  expect(JSON.stringify(leader.store.reports())).not.toMatch(/till|kia ora/);
});

// g[verify report.apps]
it.each([
  ['is not installed', { install: appOf('till').on_change }],
  ['waits for a required value', { params: [paramOf('greeting'), paramOf('motto', { required: true })] }],
])('a member is not up to date while an app that follows the grove %s', async (words, definition) => {
  const [leader, member] = await withShop(2);
  await create(member, appOf('till', definition));
  await map(member, 'till', 'greeting', 'greeting');
  grove.advance(10_000);
  expect(seen(leader, member)).toMatchObject({
    state: 'applying',
    text: expect.stringContaining(`till ${words}`),
  });
});

// g[verify report.followers]
it('the leader counts the members that follow each param', async () => {
  const [leader] = await withShop(3);
  await create(leader, appOf('shop'));
  await map(leader, 'shop', 'greeting', 'greeting');
  const params = ['greeting', 'motto'].map(
    (name) => ({ name, kind: 'text', value: '', version_seq: 1, source: 'grove' }) as const,
  );
  const { system, store, fingerprint: ownFingerprint } = leader;
  expect(withFollowers({ system, store, ownFingerprint }, params)).toMatchObject([
    { followers: 2, followers_unknown: 0 },
    { followers: 0 },
  ]);
});

// g[verify report.standing]
it('a member without the key of the secrets is not up to date', async () => {
  const [leader] = (await grove.formed(2)) as Three;
  const secret = { name: 'token', secretKind: 'password', for: null } as const;
  expect(await leader.change({ kind: 'secret', ...secret }, { secretValue: 'hunter2' })).toMatchObject({
    ok: true,
  });
  const late = grove.node(3);
  await leader.change({ kind: 'invite', member: late.member });
  await late.join(leader);
  grove.advance(70_000);
  expect(seen(leader, late)).toMatchObject({
    state: 'failing',
    reason: 'it has not got the key of the secrets',
  });
  await leader.change({ kind: 'share-keys' });
  grove.advance(5_000);
  expect(rollout(leader).up_to_date).toBe(3);
});

// g[verify report.steady]
it.each([21 * dayMs, -21 * dayMs])(
  '"off since" stays ten minutes ago when clocks step by %i ms',
  async (stepMs) => {
    const directory = grove.directory();
    const [leader, member, other] = (await grove.formed(3, (number) =>
      number === 1 ? { directory } : {},
    )) as Three;
    await member.stop();
    grove.advance(60_000);
    leader.clock.wallOffsetMs += stepMs;
    other.clock.wallOffsetMs -= stepMs;
    await leader.set('greeting', 'kia ora');
    grove.advance(540_000);
    const minutesAgo = (date: string | null | undefined) =>
      Math.round((leader.clock.now() - Date.parse(date ?? '')) / 60_000);
    expect([seen(leader, member)?.lost, minutesAgo(seen(leader, member)?.since)]).toEqual([false, 10]);
    // The next start reads the dates from the disk.
    const stored = leader.store.reports().find(({ fingerprint }) => fingerprint === member.fingerprint);
    expect(minutesAgo(stored?.heardAt)).toBe(10);
  },
);

// g[verify report.standing]
it('a new leader does not take the old report of a member that is off for a sign of life', async () => {
  const [leader, next, gone] = (await grove.formed(3)) as Three;
  await gone.stop();
  grove.advance(600_000);
  await leader.change({ kind: 'hand-over', fp: next.fingerprint });
  grove.advance(60_000);
  expect(seen(next, gone)).toMatchObject({
    state: 'off',
    lost: false,
    heard_at: expect.stringContaining('T12:00'),
  });
  expect(rollout(next)).toMatchObject({ is_complete: true, is_through: true });
});

// g[verify report.undone]
it('a version is not through during a probation, and the leader says which param a member undid', async () => {
  const confirm = { command: appOf('shop').on_change, link: false, for_ms: 5_000, within_ms: 60_000 };
  const [leader, member] = await withShop(2, { confirm, spread_ms: 1_000 });
  grove.advance(60_000);
  expect(seen(leader, member)).toMatchObject({ state: 'up-to-date', takes_seconds: 61 });
  member.hooks.manner = ({ environment }) => ({ exitCode: Number(environment.OPERATION === 'confirm') });
  await leader.set('greeting', 'kia ora');
  grove.advance(30_000);
  expect(rollout(leader)).toMatchObject({
    is_through: false,
    sentences: [
      { mood: 'working' },
      { text: 'node-2: shop has the new values, and is on probation, since 12:01.' },
    ],
  });
  grove.advance(40_000);
  expect(rollout(leader).sentences[1]?.text).toMatch(/^node-2 undid greeting: the health check failed: /);
  expect(seen(leader, member)?.problems).toEqual(['app-rolled-back']);
});

// g[verify report.undone]
it('the leader shows an app that an operator holds', async () => {
  const [leader, member] = await withShop(2);
  await member.askApp('shop', { what: 'hold', lastGood: false, forMs: null });
  await leader.set('greeting', 'kia ora');
  grove.advance(5_000);
  expect(seen(leader, member)).toMatchObject({
    state: 'failing',
    text: 'shop is held by an operator, and takes no change, since 12:00',
  });
});

// g[verify report.words]
it('the advice for a member that does not answer is to wait only at first, also when more versions follow', async () => {
  const [leader, member] = (await grove.formed(2)) as Three;
  // The link stays up, and no line arrives.
  const deliveries = vi.spyOn(grove.network, 'later').mockImplementation(() => {});
  await leader.set('greeting', 'kia ora');
  grove.advance(10_000);
  expect(seen(leader, member)?.next).toContain('wait half a minute');
  grove.advance(23 * 60_000);
  await leader.set('greeting', 'tena koe');
  expect(seen(leader, member)).toMatchObject({
    text: 'has not answered since 12:00',
    next: expect.stringContaining('run `seedling-ctl doctor` on it'),
  });
  deliveries.mockRestore();
});

// g[verify report.lost-after]
it('a member without a link to the leader is not lost when it stopped half a second before the publish', async () => {
  const [leader, , far] = (await grove.formed(3)) as Three;
  grove.network.cut(leader.transport, far.transport);
  grove.advance(70_000);
  // Its report for this version shows that it runs on without the leader's link.
  await leader.set('greeting', 'hello');
  grove.advance(20_000);
  await far.stop();
  grove.advance(500);
  await leader.set('greeting', 'kia ora');
  grove.advance(5_000);
  expect(seen(leader, far)).toMatchObject({ state: 'off', lost: false });
});

// g[verify report.apps]
it('the time that a member asks for covers apps that are on probation one after the other', async () => {
  const confirm = { command: null, link: true, for_ms: 100_000, within_ms: 120_000 };
  const [leader, member] = await withShop(2, { confirm });
  for (const app of ['till', 'door']) {
    await create(member, appOf(app, { confirm }));
    await map(member, app, 'greeting', 'greeting');
  }
  grove.advance(600_000);
  await leader.set('greeting', 'kia ora');
  grove.advance(250_000);
  expect(seen(leader, member)).toMatchObject({ state: 'applying', takes_seconds: 320 });
  grove.advance(70_000);
  expect(seen(leader, member)?.state).toBe('up-to-date');
});

// g[verify report.details]
it('the time that a member asks for covers commands with long time-outs, until the change has failed', async () => {
  const slow = { command: ['/bin/slow'], timeout_ms: 300_000, working_directory: null };
  const [leader, member] = await withShop(2, { check: slow, on_change: slow });
  expect(seen(leader, member)).toMatchObject({ state: 'up-to-date', takes_seconds: 0 });
  member.hooks.manner = () => ({ ms: 100_000, exitCode: 1 });
  await leader.set('greeting', 'kia ora');
  grove.advance(5_000);
  expect(seen(leader, member)).toMatchObject({ state: 'applying', takes_seconds: 600 });
  grove.advance(100_000);
  expect(seen(leader, member)).toMatchObject({ state: 'failing', takes_seconds: 0 });
});

// g[verify report.likely-cause]
describe('the likely cause', () => {
  const forLeader = (leader: TestNode) =>
    leader.change({
      kind: 'settings',
      set: [{ name: 'greeting', kind: 'text', value: 'own', on: leader.fingerprint }],
    });
  const others = {
    'a value of another member': forLeader,
    'an invitation': (leader: TestNode) => leader.change({ kind: 'invite', member: grove.node(9).member }),
  };

  it.each(Object.entries(others))('of a loss is not %s', async (_, publish) => {
    const [leader, member] = await withShop(3);
    await publish(leader);
    await member.crash();
    grove.advance(120_000);
    expect(seen(leader, member)).toMatchObject({
      lost: true,
      cause_seq: null,
      text: expect.stringMatching(/^off since/),
      next: expect.not.stringMatching(/undo|revert/),
    });
  });

  // g[verify report.wait-first]
  it('of a loss follows the advice to wait, for five minutes', async () => {
    const [leader, member] = await withShop(3);
    await leader.set('greeting', 'just before a reboot');
    await member.crash();
    grove.advance(240_000);
    expect(seen(leader, member)?.next).toMatch(/^wait .*likely cause.*take it back/);
    grove.advance(120_000);
    expect(seen(leader, member)?.next).toMatch(/^see what that version changed/);
  });

  it('is no version between invite and join, even after a restart of the leader', async () => {
    const directory = grove.directory();
    const [leader] = (await grove.formed(2, (number) => (number === 1 ? { directory } : {}))) as Three;
    const site = grove.node(9);
    site.hooks.manner = ({ environment }) => ({ exitCode: environment.PARAM_GREETING === 'kia ora' ? 1 : 0 });
    await site.askApp('shop', {
      what: 'apply',
      definition: appOf('shop', { follow: { greeting: 'greeting' } }),
    });
    await leader.change({ kind: 'invite', member: site.member });
    await leader.set('greeting', 'kia ora');
    await site.join(leader);
    grove.advance(20_000);
    await leader.stop();
    const again = grove.node(1, { directory });
    grove.advance(120_000);
    expect(seen(again, site)).toMatchObject({ state: 'failing', cause_seq: null });
  });

  it("of a loss is the member's own change, although another version came after it", async () => {
    const [leader, member] = await withShop(3);
    member.hooks.manner = () => ({ ms: 20_000 });
    await leader.set('greeting', 'kia ora');
    const { seq } = leader;
    grove.advance(2_000);
    await member.crash();
    await forLeader(leader);
    grove.advance(120_000);
    expect(seen(leader, member)).toMatchObject({
      cause_seq: seq,
      next: expect.stringContaining(`undo ${seq}\``),
    });
  });

  // g[verify report.since]
  it('of a failure stays the same over later versions, and so does its time', async () => {
    const [leader, member] = await withShop(3);
    member.hooks.manner = () => ({ exitCode: 3 });
    await leader.set('greeting', 'kia ora');
    const { seq } = leader;
    grove.advance(10_000);
    const { since } = seen(leader, member) ?? {};
    grove.advance(300_000);
    await leader.set('motd', 'other');
    grove.advance(10_000);
    expect(seen(leader, member)).toMatchObject({ state: 'failing', since, cause_seq: seq });
  });

  it('of a new app that fails is no version that had passed', async () => {
    const [leader, member] = await withShop(2);
    member.hooks.manner = () => ({ exitCode: 3 });
    await create(member, appOf('till', { follow: { greeting: 'greeting' } }));
    grove.advance(30_000);
    expect(seen(leader, member)).toMatchObject({ state: 'failing', cause_seq: null });
  });
});
