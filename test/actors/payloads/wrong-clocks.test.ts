/** Nodes whose clocks differ: nothing stops, and both sides say so until the clock is set. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { leaderClockAhead } from '../../../src/monitoring/problems/clocks.ts';
import { problemsOf, TestGrove, type TestNode } from '../test-grove.ts';

const minute = 60_000;
const threeWeeks = 21 * 24 * 60 * minute;

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove();
});
afterEach(() => grove.close());

const said = (node: TestNode) =>
  problemsOf(node).flatMap(({ code, message }) => (code === 'created-in-future' ? [message] : []));

// g[verify payload.future] g[verify payload.clock-difference]
it.each([
  ['member', -threeWeeks, 'behind', 'ahead of'],
  ['member', threeWeeks, 'ahead of', 'behind'],
  ['leader', threeWeeks, 'behind', 'ahead of'],
  ['leader', -threeWeeks, 'ahead of', 'behind'],
])(
  'a %s whose clock is off by %i ms stops nothing, and both list it until it is set',
  async (who, offMs, ofMember, ofLeader) => {
    const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
    grove.advance(6 * minute);
    expect([said(leader), said(member)]).toEqual([[], []]);
    const { clock } = who === 'leader' ? leader : member;
    clock.wallOffsetMs += offMs;
    await leader.set('ntp-server', '192.0.2.2');
    grove.advance(1_000);
    expect(member.param('ntp-server')).toBe('192.0.2.2');
    grove.advance(80_000);
    expect(said(leader)).toEqual([expect.stringMatching(`^the clock of node-2 is 2[01] days ${ofMember} `)]);
    expect(said(member)).toEqual([expect.stringMatching(`^the leader's clock is 2[01] days ${ofLeader} `)]);
    clock.wallOffsetMs -= offMs;
    grove.advance(80_000);
    expect([said(leader), said(member)]).toEqual([[], []]);
  },
);

// i[verify server.status]
it('a node joins with a clock that is three weeks behind, and knows the difference at once', async () => {
  const [leader] = (await grove.formed(1)) as [TestNode];
  const joiner = grove.node(2);
  joiner.clock.wallOffsetMs -= threeWeeks;
  await leader.change({ kind: 'invite', member: joiner.member });
  expect(await joiner.join(leader)).toMatchObject({ ok: true });
  expect(leaderClockAhead(joiner)).toBeCloseTo(threeWeeks / 1_000, -2);
});

// g[verify payload.clock-difference]
it('a member that was cut off for hours has no wrong clock', async () => {
  const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
  grove.advance(minute);
  grove.network.cut(leader.transport, member.transport);
  grove.advance(3 * 60 * minute);
  expect([said(leader), said(member)]).toEqual([[], []]);
  grove.network.heal(leader.transport, member.transport);
  for (let minutes = 0; minutes < 15; minutes += 1) {
    grove.advance(minute);
    expect([said(leader), said(member)]).toEqual([[], []]);
  }
});
