/** What the leader and its members report about the progress of the newest version. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { appOf, create, map } from '../../deploy/apps/actors/app-fixture.ts';
import { HandMadePeer } from '../hand-made-peer.ts';
import { adviceOf, problemsOf, rollout, TestGrove, type TestNode } from '../test-grove.ts';

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove();
});
afterEach(() => grove.close());

function texts(node: TestNode): readonly string[] {
  return rollout(node).sentences.map(({ text }) => text);
}

// g[verify report.rollout] g[verify report.words]
it('the leader names the members that are up to date and those that have not joined, with the next step for each', async () => {
  const [leader] = (await grove.formed(3)) as [TestNode];
  expect(texts(leader)).toEqual(['All 3 members are up to date.']);
  await leader.change({ kind: 'invite', member: grove.node(4).member });
  grove.advance(5_000);
  expect(texts(leader)).toEqual([
    '3 of 4 members are up to date.',
    'node-4: invited, has not joined, since 12:00.',
  ]);
  expect(rollout(leader).sentences[1]?.next).toContain('seedling-ctl invite');
});

// g[verify report.rollout]
it('a member’s status says "up to date" and the time of its last news from the leader', async () => {
  const [, member] = (await grove.formed(2)) as [TestNode, TestNode];
  expect(texts(member)).toEqual(['Up to date; heard from the leader less than a minute ago.']);
  expect(rollout(member).is_complete).toBe(false);
});

// g[verify report.rollout]
it('a member whose own app fails does not begin with "Up to date"', async () => {
  const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
  await leader.set('greeting', 'hello');
  grove.advance(1_000);
  await create(member, appOf('printer'));
  await map(member, 'printer', 'greeting', 'greeting');
  member.hooks.manner = () => ({ exitCode: 1 });
  await leader.set('greeting', 'kia ora');
  grove.advance(5_000);
  expect(rollout(member).sentences).toMatchObject([
    {
      text: 'This node: printer failed 3 times, on_change exited with 1, since 12:00.',
      next: 'run `seedling-ctl apps show printer`',
      actions: [{ run: 'seedling-ctl apps show printer', on: 'here' }],
    },
  ]);
  expect(rollout(leader).sentences[1]).toMatchObject({
    next: expect.stringContaining('run `seedling-ctl retry printer --on '),
    actions: [
      { command: 'undo', on: 'here' },
      { command: 'retry', args: ['printer', '--on', member.fingerprint.slice(0, 8)], on: 'here' },
    ],
  });
});

// g[verify report.too-old]
it.each(['the leader', 'another member'])(
  'the leader names a member that %s refuses as too old, until that member is upgraded',
  async (refuser) => {
    const directory = grove.directory();
    const nodes = await grove.formed(3, (number) => (number === 3 ? { directory } : {}));
    const [leader, hub, site] = nodes as [TestNode, TestNode, TestNode];
    await site.stop();
    await leader.set('greeting', 'kia ora');
    grove.advance(120_000);
    const old = new HandMadePeer(grove, 3);
    const shown = () => rollout(leader).members.find(({ label }) => label === 'node-3');
    const dial = () => {
      old.dial(refuser === 'the leader' ? leader : hub);
      old.hello(leader, { large: false });
      grove.advance(120_000);
    };
    dial();
    const text = 'refused since 12:02, because its program is too old';
    expect(shown()).toMatchObject({
      state: 'off',
      text,
      lost_after: null,
      next: expect.stringContaining('upgrade'),
    });
    dial();
    expect(texts(leader)).toContain(`node-3: ${text}.`);

    grove.network.detach(old.transport);
    grove.node(3, { directory });
    grove.advance(60_000);
    expect(shown()).toMatchObject({ state: 'up-to-date' });
  },
);

// g[verify report.removed]
it('the status of a removed member begins with the removal, not with “Up to date”', async () => {
  const [leader, member] = (await grove.formed(3)) as [TestNode, TestNode];
  await leader.change({ kind: 'revoke', fp: member.fingerprint });
  grove.advance(1_000);
  expect(texts(member)).toEqual(['Revoked since 12:00.']);
  expect(rollout(member).sentences[0]?.next).toContain('invited again');
});

// g[verify report.rollout]
it('a member lists which version its peers have, and refers to the leader for the whole grove', async () => {
  const nodes = await grove.formed(4);
  const [leader, member, other] = nodes as [TestNode, TestNode, TestNode];
  grove.network.cut(member.transport, other.transport);
  grove.advance(60_000);
  await leader.set('greeting', 'kia ora');
  grove.advance(10_000);
  const { members, is_complete } = rollout(member);
  const states = Object.fromEntries(members.map(({ label, text }) => [label, text]));
  expect([is_complete, states]).toEqual([
    false,
    {
      'node-1': 'has version 5',
      'node-2': 'up to date',
      'node-3': 'no link since 12:00',
      'node-4': 'has version 5',
    },
  ]);
});

it('a node without a grove says how to found or join one', () => {
  const { is_member, sentences } = rollout(grove.node(1));
  expect([is_member, sentences[0]?.text]).toEqual([false, 'This node is in no grove.']);
});

// g[verify report.rollout]
it('a member without an address of another member does not report that member as not joined', async () => {
  const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
  await leader.change({ kind: 'invite', member: grove.node(3).member });
  grove.advance(5_000);
  const states = (node: TestNode) => rollout(node).members.map(({ state }) => state);
  expect([states(leader).includes('invited'), states(member).includes('invited')]).toEqual([true, false]);
});

// g[verify report.after-start]
it('a leader that starts again waits a minute for its members, and says then who is off', async () => {
  const directory = grove.directory();
  const nodes = await grove.formed(3, (number) => (number === 1 ? { directory } : {}));
  // All lose power at once: nobody reports a lost link.
  await Promise.all(nodes.map((node) => node.crash()));
  grove.advance(3_600_000);
  const leader = grove.node(1, { directory });
  const silent = (label: string) => `${label}: has not answered since 12:00.`;
  expect(texts(leader)).toEqual(['1 of 3 members is up to date.', silent('node-2'), silent('node-3')]);
  expect(rollout(leader).is_through).toBe(false);
  await grove.node(2).join(leader);
  grove.advance(60_000);
  expect(texts(leader)).toEqual(['2 of 3 members are up to date.', 'node-3: off since 12:00.']);
  expect(rollout(leader).is_through).toBe(true);
});

it('a leader is advised to make the recovery key, whose lack is a problem once a second key can lead', async () => {
  const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
  expect(adviceOf(leader)).toEqual([expect.stringContaining('recovery-key create')]);
  await leader.change({ kind: 'standby', add: true, fp: member.fingerprint });
  expect(problemsOf(leader)).toMatchObject([{ code: 'recovery-key-needed' }]);
});

it('a leader says that nobody can publish while the member it handed the grove to is off', async () => {
  const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
  await member.stop();
  await leader.change({ kind: 'hand-over', fp: member.fingerprint });
  const waits = expect.stringMatching(/handed over to node-2.* nobody can publish/);
  expect(adviceOf(leader)).toEqual([waits]);
  grove.advance(60_000);
  await leader.change({ kind: 'take-over' }, { force: true });
  expect(adviceOf(leader)).not.toContainEqual(waits);
});
