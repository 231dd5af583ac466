/** Which received reports a node accepts, and the content of its own report. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { encodeMessage, parseMessage, signReport } from '../../../src/node/protocol/index.ts';
import type { Report } from '../../../src/node/protocol/types.ts';
import { appOf, create, map } from '../../deploy/apps/actors/app-fixture.ts';
import { rollout, TestGrove, type TestNode } from '../test-grove.ts';

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove();
});
afterEach(() => grove.close());

/** Reports in the lines that this node sends from now on. */
function listen(node: TestNode): Report[] {
  const said: Report[] = [];
  node.transport.onSend = (line) => {
    const message = parseMessage(line);
    if (message.ok && message.value.type === 'reports') said.push(...message.value.entries);
  };
  return said;
}

/** Has the leader's links bring these reports, as if the member had sent them. */
function bring(from: TestNode, entries: readonly Report[]): void {
  const [link] = [...from.transport.links];
  link?.send(encodeMessage({ type: 'reports', rank: 1, entries }));
  grove.advance(100);
}

// g[verify report.verified] g[verify report.newest] g[verify message.reports]
it('a forged report, a stranger’s and an old one change nothing on the leader', async () => {
  const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
  const said = listen(member);
  await leader.set('greeting', 'kia ora');
  grove.advance(3_000);
  await leader.set('greeting', 'tena koe');
  grove.advance(3_000);
  const [old, newest] = [said[0], said.at(-1)] as [Report, Report];
  expect(newest.count).toBeGreaterThan(old.count);
  const before = rollout(leader).members;
  expect(before.every(({ state }) => state === 'up-to-date')).toBe(true);

  const stranger = grove.node(9).signer;
  const { grove_id: groveId, at } = newest;
  bring(member, [old]);
  bring(member, [{ ...newest, seq: 1, count: newest.count + 1 }]);
  bring(member, [signReport({ ...newest, seq: 1 }, { groveId, at, count: newest.count + 1 }, stranger)]);
  // As if the author had lost its count.
  bring(member, [{ ...newest, seq: newest.seq + 1, count: 1 }]);
  expect(rollout(leader).members).toEqual(before);
  expect(leader.system.counters.forgedReports).toBe(2);
});

// g[verify report.count]
it('a member whose clock is an hour behind still reports, and the leader says what is wrong', async () => {
  const strict = (number: number) => ({ strictTimestampWindow: number === 2 });
  const [leader, member] = (await grove.formed(2, strict)) as [TestNode, TestNode];
  const said = listen(member);
  await leader.set('greeting', 'kia ora');
  grove.advance(3_000);
  const before = said.at(-1)?.count ?? 0;
  member.clock.wallOffsetMs -= 3_600_000;
  await leader.set('greeting', 'tena koe');
  grove.advance(3_000);
  expect(said.at(-1)?.count).toBe(before + 1);
  expect(said.at(-1)?.problems).toEqual(['created-in-future']);
  expect(rollout(leader).sentences.map(({ text, next }) => `${text} ${next}`)).toContainEqual(
    expect.stringMatching(
      /^node-2: behind .*dated more than five minutes ahead of its clock.*set the clocks/,
    ),
  );
});

describe('a member whose clock was an hour ahead, and which left the grove and joined again', () => {
  /** Reports once with the fast clock. */
  async function loseCount(
    leader: TestNode,
    member: TestNode,
    rejoin = () => member.join(leader),
  ): Promise<void> {
    member.clock.wallOffsetMs += 3_600_000;
    await leader.set('greeting', 'kia ora');
    grove.advance(3_000);
    member.clock.wallOffsetMs -= 3_600_000;
    await member.leave();
    expect(await rejoin()).toMatchObject({ ok: true });
  }

  // g[verify report.reminder]
  it('counts as up to date on the leader after the next publish', async () => {
    const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
    await loseCount(leader, member);
    await leader.set('greeting', 'tena koe');
    grove.advance(5_000);
    expect(states(leader)).toEqual(['up-to-date', 'up-to-date']);
  });

  // g[verify report.reminder]
  it('counts as failing when one of its apps fails, without another publish', async () => {
    const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
    await loseCount(leader, member);
    member.hooks.manner = () => ({ exitCode: 1 });
    await create(member, appOf('printer'));
    await map(member, 'printer', 'greeting', 'greeting');
    grove.advance(60_000);
    expect(states(leader)).toEqual(['up-to-date', 'failing']);
  });

  // g[verify report.reminder]
  it('counts as up to date when its reports reach the leader through another member than before', async () => {
    const [leader, one, other, member] = (await grove.formed(4)) as [TestNode, TestNode, TestNode, TestNode];
    const { network } = grove;
    for (const far of [leader, other]) network.cut(far.transport, member.transport);
    grove.advance(60_000);
    await loseCount(leader, member, () => {
      network.cut(one.transport, member.transport);
      network.heal(other.transport, member.transport);
      return member.join(other);
    });
    await leader.set('greeting', 'tena koe');
    // Only the second report after the join is late enough to prove that the member is back.
    grove.advance(7_000);
    expect(states(leader)).toEqual(Array(4).fill('up-to-date'));
  });
});

function states(leader: TestNode): readonly string[] {
  return rollout(leader).members.map(({ state }) => state);
}
