/** Joining another grove in place of one's own, and a recovery that trusts nothing of the stolen key. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { joinInstead, type SettledRequest } from '../../actors/index.ts';
import { revocationReportersNote } from '../../actors/payloads/stored-grove.ts';
import { signRecovery } from '../../src/node/protocol/index.ts';
import { createPureSigner } from '../support/pure-signer.ts';
import { forged, HandMadePeer } from './hand-made-peer.ts';
import { operator, TestGrove, type TestNode, until } from './test-grove.ts';

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove({ isBare: true });
});
afterEach(() => grove.close());

const paper = createPureSigner('a4'.repeat(32));

function instead(
  node: TestNode,
  leader: TestNode,
  address = leader.transport.address,
): Promise<SettledRequest> {
  const { groveId = null, succession } = leader.context.membership ?? {};
  const key = succession?.recoveryKey ?? null;
  const pin = { leaderFingerprint: leader.fingerprint, leaderKey: null, groveId, acceptRollback: false };
  const targets = [{ address, fingerprint: leader.fingerprint }];
  const request = { type: 'join', requestId: 'instead', actor: operator, targets } as const;
  return new Promise((resolve) =>
    joinInstead(node.system, { ...request, pin: key === null ? pin : { ...pin, recoveryKey: key } }, resolve),
  );
}

function recover(node: TestNode, number = 0, from?: number | string) {
  const groveId = node.context.membership?.groveId ?? '';
  const grant = signRecovery({ groveId, recovery: number, leaderFingerprint: node.fingerprint }, paper);
  const change = { kind: 'take-over', recovery: { number, grant } } as const;
  return node.change(from === undefined ? change : { ...change, from }, { force: true });
}

// g[verify membership.instead]
describe('join --instead', () => {
  it('on a node that suspects its removal asks the leader, and succeeds only after a new invite', async () => {
    const directory = grove.directory();
    const [leader, member] = (await grove.formed(2, (number) => (number === 2 ? { directory } : {}))) as [
      TestNode,
      TestNode,
    ];
    await member.stop();
    await leader.change({ kind: 'revoke', fp: member.fingerprint });
    const again = grove.node(2, { directory });
    grove.advance(10_000);
    expect(again.state).toEqual({ member: { following: 'suspectedRevoked' } });
    expect(await until(grove, instead(again, leader))).toMatchObject({ reason: { code: 'unauthorized' } });
    await leader.change({ kind: 'invite', member: again.member });
    expect(await until(grove, instead(again, leader))).toMatchObject({
      ok: true,
      value: { seq: leader.seq },
    });
  });

  it('does not make a node forget the word of its removal, which a new invite then ends', async () => {
    const directory = grove.directory();
    const nodes = await grove.formed(2, (number) => (number === 2 ? { directory } : {}));
    const [leader, member] = nodes as [TestNode, TestNode];
    await member.stop();
    await leader.change({ kind: 'revoke', fp: member.fingerprint });
    const again = grove.node(2, { directory });
    grove.advance(10_000);
    grove.network.cut(leader.transport, again.transport);
    expect(await until(grove, instead(again, leader))).toMatchObject({ ok: false });
    expect(again.state).toEqual({ member: { following: 'suspectedRevoked' } });
    grove.network.heal(leader.transport, again.transport);
    await leader.change({ kind: 'invite', member: again.member });
    grove.advance(700_000);
    expect([again.seq, again.store.note(revocationReportersNote)]).toEqual([leader.seq, []]);
  });

  it('leaves a leader its whole grove when the join fails, and the members follow it on', async () => {
    const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
    const other = grove.node(3);
    await other.found();
    await leader.set('release', '1');
    const history = leader.store.history({ limit: 10 });
    expect(await until(grove, instead(leader, other))).toMatchObject({
      reason: { message: expect.stringContaining('back in its grove') },
    });
    expect(leader.store.history({ limit: 10 })).toEqual(history);
    await leader.set('release', '2');
    grove.advance(5_000);
    expect(member.param('release')).toBe('2');
  });

  it('leaves a node its grove when it loses power during the join', async () => {
    const directory = grove.directory();
    const [leader] = (await grove.formed(1, () => ({ directory }))) as [TestNode];
    const other = grove.node(3);
    await other.found();
    const { hash } = leader;
    void instead(leader, other, '10.9.9.9:7891');
    expect(leader.state).toBe('joining');
    await leader.crash();
    expect(grove.node(1, { directory }).hash).toBe(hash);
  });

  it('brings back a member that was off while the recovery key was made and used', async () => {
    const directory = grove.directory();
    const nodes = await grove.formed(3, (number) => (number === 3 ? { directory } : {}));
    const [old, next, off] = nodes as [TestNode, TestNode, TestNode];
    await off.stop();
    await old.change({ kind: 'recovery-key', key: paper.publicKey });
    grove.advance(1_000);
    await recover(next);
    const back = grove.node(3, { directory });
    grove.advance(5_000);
    expect(back.hash).not.toBe(next.hash);
    expect(await until(grove, instead(back, next))).toMatchObject({ ok: true });
    expect(back.store.history({ limit: 10 }).map(({ version }) => version.hash)).toEqual([next.hash]);
  });
});

describe('a recovery', () => {
  async function withKey() {
    const nodes = (await grove.formed(3)) as [TestNode, TestNode, TestNode];
    await nodes[0].change({ kind: 'recovery-key', key: paper.publicKey });
    await nodes[0].change({ kind: 'standby', add: true, fp: nodes[2].fingerprint });
    grove.advance(1_000);
    return nodes;
  }

  // g[verify recovery.standbys]
  it('keeps the standbys only if the sitting leader makes it', async () => {
    const [old, next, standby] = await withKey();
    await recover(old);
    grove.advance(1_000);
    expect(old.context.membership?.succession?.standby).toEqual([standby.fingerprint]);
    await recover(next, 1);
    expect(next.context.membership?.succession?.standby).toEqual([]);
  });

  // g[verify recovery.unknown-parts]
  it('drops unknown fields and kinds, so that the new leader can publish', async () => {
    const [old, next] = await withKey();
    await old.stop();
    const thief = new HandMadePeer(grove, 1);
    thief.dial(next);
    thief.hello(next, { protocol_version: 2, line: next.context.membership?.version.termChain ?? '' });
    const params = [{ name: 'odd', kind: 'hologram', value: '' }];
    thief.say(forged(next, { seq: next.seq + 1, odd: true, params, secrets: [{ name: 'x' }] }).message);
    expect(next.param('odd')).toBe('');
    expect(await recover(next)).toMatchObject({ ok: true });
    expect(next.store.membership()?.signed.payload).toMatchObject({ params: [], secrets: [] });
    expect(next.store.membership()?.signed.payload).not.toHaveProperty('odd');
  });

  // g[verify recovery.from]
  it('goes on from a named version, also a set-aside one, and refuses one that does not list the node', async () => {
    const [old, next] = await withKey();
    const good = old.seq;
    await old.set('motd', 'thief');
    grove.advance(1_000);
    const { hash } = old;
    expect(await recover(next, 0, 999)).toMatchObject({ reason: { code: 'not_found' } });
    await recover(next, 0, good);
    expect(next.param('motd')).toBeNull();
    await recover(next, 1, hash.slice(0, 12));
    expect(next.param('motd')).toBe('thief');
    grove.advance(1_000);
    await next.change({ kind: 'revoke', fp: old.fingerprint });
    grove.advance(1_000);
    expect(await recover(old, 2, old.seq)).toMatchObject({
      reason: { message: expect.stringContaining('does not list this node') },
    });
  });

  // g[verify recovery.join-by-address]
  it('leaves joining by address and fingerprints possible, with the new leader only', async () => {
    const [old, next] = await withKey();
    await recover(next);
    const late = grove.node(4);
    await next.change({ kind: 'invite', member: late.member });
    expect(await late.join(next, { leader: old.fingerprint })).toMatchObject({ ok: false });
    expect(await late.join(next)).toMatchObject({ ok: true });
    await next.set('motd', 'hello');
    grove.advance(1_000);
    expect(late.param('motd')).toBe('hello');
  });
});
