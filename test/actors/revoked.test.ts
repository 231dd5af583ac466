/** How a removed member learns of its removal, what it keeps, and how it comes back; on whole nodes. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { forged, HandMadePeer } from './hand-made-peer.ts';
import { lookAtCommits, TestGrove, type TestNode } from './test-grove.ts';

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove({ isBare: true });
});
afterEach(() => grove.close());

describe('a member that is revoked', () => {
  // g[verify membership.revoked]
  it('is sent the proof, keeps its params, and stays so over a restart until it leaves', async () => {
    const directory = grove.directory();
    const [leader, member, other] = (await grove.formed(3, (number) =>
      number === 2 ? { directory } : {},
    )) as [TestNode, TestNode, TestNode];
    await leader.set('greeting', 'kia ora');
    grove.advance(1_000);
    await leader.change({ kind: 'revoke', fp: member.fingerprint });
    grove.advance(5_000);
    expect([member.state, member.seq, member.param('greeting'), member.context.links]).toEqual([
      'revoked',
      5,
      'kia ora',
      {},
    ]);
    expect(member.store.membership()?.revokedAtSeq).toBe(5);
    expect(other.eventsOfType('grove.member-revoked')).toEqual([{ fp: member.fingerprint }]);
    await member.stop();
    const again = grove.node(2, { directory });
    grove.advance(3_600_000);
    expect([again.state, again.param('greeting'), again.context.links]).toEqual(['revoked', 'kia ora', {}]);
    expect(await again.set('greeting', 'mine')).toMatchObject({
      ok: false,
      reason: { message: 'this node was revoked: run `leave`, then join with a new invite' },
    });
    await leader.change({ kind: 'invite', member: again.member });
    expect(await again.leave()).toMatchObject({ ok: true });
    expect(await again.join(other)).toMatchObject({ ok: true, value: { seq: 6 } });
  });

  // g[verify membership.return]
  it('dials the leader ever more seldom, and is a member again soon after it is invited again', async () => {
    const directory = grove.directory();
    const [leader, member, other] = (await grove.formed(3, (number) =>
      number === 2 ? { directory } : {},
    )) as [TestNode, TestNode, TestNode];
    await leader.change({ kind: 'revoke', fp: member.fingerprint });
    grove.advance(10_000);
    expect(member.state).toBe('revoked');
    await leader.change({ kind: 'invite', member: member.member });
    await leader.set('greeting', 'welcome back');
    grove.advance(20_000);
    expect([member.state, member.param('greeting')]).toEqual([
      { member: { following: 'trusted' } },
      'welcome back',
    ]);
    expect(Object.keys(member.context.links)).toHaveLength(2);

    await leader.change({ kind: 'revoke', fp: member.fingerprint });
    grove.advance(10_000);
    await member.stop();
    const again = grove.node(2, { directory });
    grove.advance(3_600_000);
    const dials = again.transport.dials;
    grove.advance(3_600_000);
    expect(again.transport.dials - dials).toBeGreaterThanOrEqual(10);
    expect(again.transport.dials - dials).toBeLessThanOrEqual(30);
    await leader.change({ kind: 'invite', member: again.member });
    // The leader dials it, whose next own dial is minutes away.
    grove.advance(2_000);
    expect([again.state, again.seq, other.seq]).toEqual([{ member: { following: 'trusted' } }, 8, 8]);
  });

  // g[verify membership.return] g[verify store.labels]
  it.each([
    ['', false],
    [' in a grove with a standby', true],
  ])('is fetched back%s within seconds by a leader that has restarted since', async (_where, hasStandby) => {
    const directory = grove.directory();
    const [leader, member, other] = (await grove.formed(3, (number) =>
      number === 1 ? { directory } : {},
    )) as [TestNode, TestNode, TestNode];
    if (hasStandby) await leader.change({ kind: 'standby', add: true, fp: other.fingerprint });
    await leader.change({ kind: 'revoke', fp: member.fingerprint });
    grove.advance(10_000);
    expect(member.state).toBe(hasStandby ? 'removed' : 'revoked');
    await leader.stop();
    const restarted = grove.node(1, { directory });
    grove.advance(3_600_000);
    await restarted.change({ kind: 'invite', member: member.member });
    grove.advance(2_000);
    expect([member.state, member.seq]).toEqual([{ member: { following: 'trusted' } }, restarted.seq]);
  });

  // g[verify membership.revoked]
  it('stores none of the payloads that waited for the disk, and can join again', async () => {
    let full = true;
    const [leader, member] = (await grove.formed(2, (number) =>
      number === 2
        ? {
            wrapStore: (store) =>
              lookAtCommits(store, ({ version }) => {
                if (full && version.seq > 2) throw storeError();
              }),
          }
        : {},
    )) as [TestNode, TestNode];
    const third = new HandMadePeer(grove, 3);
    await leader.change({ kind: 'invite', member: { fp: third.fingerprint, label: 'third' } });
    grove.advance(1_000);
    expect(member.context.degraded).not.toBeNull();
    // Two payloads are queued behind the payload with the unfit value. Neither lists this member.
    const members = [leader.member, { fp: third.fingerprint, label: 'third' }].sort((a, b) =>
      a.fp < b.fp ? -1 : 1,
    );
    const link = member.system.supervisor.getSnapshot().children.applier;
    for (const seq of [4, 5]) {
      const { message } = forged(leader, { seq, members });
      link?.send({ type: 'candidate', linkId: 'none', fingerprint: leader.fingerprint, boot: null, message });
    }
    full = false;
    grove.advance(11_000);
    expect([member.state, member.seq]).toEqual(['revoked', 4]);
    // The leader had not signed these payloads and accepted them from any peer.
    await leader.change({ kind: 'invite', member: member.member });
    await leader.set('greeting', 'one');
    await member.leave();
    expect(await member.join(leader)).toMatchObject({ ok: true, value: { seq: leader.seq } });
  });

  // g[verify membership.suspected]
  it('suspects its removal when the leader reports it, dials rarely, and recovers when the leader accepts it again', async () => {
    const directory = grove.directory();
    const [leader, member] = (await grove.formed(2, (number) => (number === 2 ? { directory } : {}))) as [
      TestNode,
      TestNode,
    ];
    await member.stop();
    await leader.change({ kind: 'revoke', fp: member.fingerprint });
    const again = grove.node(2, { directory });
    grove.advance(10_000);
    expect([again.state, again.seq]).toEqual([{ member: { following: 'suspectedRevoked' } }, 2]);
    const dials = again.transport.dials;
    grove.advance(3_600_000);
    expect(again.transport.dials - dials).toBeGreaterThanOrEqual(4);
    expect(again.transport.dials - dials).toBeLessThanOrEqual(8);
    await leader.change({ kind: 'invite', member: again.member });
    grove.advance(1_000_000);
    expect([again.state, again.seq]).toEqual([{ member: { following: 'trusted' } }, 4]);
  });
});

describe('members', () => {
  // g[verify membership.trust]
  it('nodes accept links from the members of the current payload and from no other node', async () => {
    const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
    const third = new HandMadePeer(grove, 3);
    third.dial(member);
    expect(third.end).toEqual(['peer', 1, 'not a member of this grove']);
    await leader.change({ kind: 'invite', member: { fp: third.fingerprint, label: 'third' } });
    grove.advance(1_000);
    third.dial(member);
    third.hello(member);
    expect([third.end, Object.keys(member.context.links).length]).toEqual([null, 2]);
    await leader.change({ kind: 'revoke', fp: third.fingerprint });
    grove.advance(2_000);
    expect(third.end).toEqual(['peer', 4, 'seq=4']);
    third.dial(member);
    expect(third.end).toEqual(['peer', 4, 'seq=4']);
  });
});

function storeError(): Error {
  return Object.assign(new Error('the disk is full'), { name: 'StoreError', code: 'disk_full' });
}
