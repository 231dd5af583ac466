/**
 * How payloads spread among whole nodes, some of them played by the test; everything real but network and
 * clock.
 */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { DeployStore } from '../../../src/deploy/ports.ts';
import { diffCanonical, digestPayload, encodePatchLine } from '../../../src/node/protocol/index.ts';
import { StoreError } from '../../../src/node/store/store-error.ts';
import { forged, HandMadePeer } from '../hand-made-peer.ts';
import { lookAtCommits, rollout, signerOf, TestGrove, type TestNode } from '../test-grove.ts';

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove();
});
afterEach(() => grove.close());

const longValue = 'x'.repeat(20_000);

/** A grove of `count` nodes and members played by the test, invited by the leader. */
async function groveWith(count: number, ...numbers: number[]) {
  const nodes = await grove.formed(count);
  const [leader] = nodes as [TestNode];
  const played = numbers.map((number) => new HandMadePeer(grove, number));
  for (const [index, { fingerprint }] of played.entries())
    await leader.change({ kind: 'invite', member: { fp: fingerprint, label: `played ${index}` } });
  grove.advance(1_000);
  return { nodes, leader, played: played as [HandMadePeer, ...HandMadePeer[]] };
}

/** What a played member was sent since the last call, the numbers of hellos and payloads in order. */
function heard(peer: HandMadePeer): readonly string[] {
  return peer.received.splice(0).flatMap((message) => {
    const { type, our_seq, reason } = message;
    if (type === 'hello') return [`hello ${our_seq}`];
    if (type === 'version') return [`version ${(message.payload as { seq: number }).seq}`];
    return type === 'abort' ? [`abort ${typeof reason === 'string' ? reason : JSON.stringify(reason)}`] : [];
  });
}

describe('a payload', () => {
  // g[verify gossip.relay-before-store]
  it('a member with a full disk forwards a payload and never claims it', async () => {
    let full = false;
    const wrapStore = (store: DeployStore) =>
      lookAtCommits(store, () => {
        if (full) throw new StoreError('disk_full', 'the disk is full: make room');
      });
    const nodes = await grove.formed(3, (number) => (number === 2 ? { wrapStore } : {}));
    const [leader, between, last] = nodes as [TestNode, TestNode, TestNode];
    grove.network.cut(leader.transport, last.transport);
    grove.advance(1_000);
    const claimed: number[] = [];
    between.transport.onSend = (line) => {
      const { type, our_seq } = JSON.parse(Buffer.from(line).toString('utf8'));
      if (type === 'hello') claimed.push(our_seq);
    };
    full = true;
    await leader.set('greeting', 'kia ora');
    grove.advance(1_000);
    expect([leader.seq, between.seq, last.seq]).toEqual([4, 3, 4]);
    expect(claimed.filter((seq) => seq > 3)).toEqual([]);
    full = false;
    grove.advance(11_000);
    expect(between.seq).toBe(4);
  });

  // g[verify gossip.relay-before-store]
  it('a member sends a payload on before it begins to store it', async () => {
    const steps: string[] = [];
    const wrapStore = (store: DeployStore) => lookAtCommits(store, () => steps.push('stores it'));
    const nodes = await grove.formed(3, (number) => (number === 2 ? { wrapStore } : {}));
    const [leader, between, last] = nodes as [TestNode, TestNode, TestNode];
    grove.network.cut(leader.transport, last.transport);
    grove.advance(1_000);
    between.transport.onSend = (line) => {
      const { type } = JSON.parse(Buffer.from(line).toString('utf8'));
      if (type === 'version' || type === 'patch') steps.push('sends it');
    };
    steps.length = 0;
    await leader.set('greeting', 'kia ora');
    grove.advance(1_000);
    expect(steps).toEqual(['sends it', 'stores it']);
  });

  // g[verify store.flush-later]
  it('is in force at a member at once, and flushed to its disk within a second', async () => {
    const flushed: number[] = [];
    const nodes = await grove.formed(2, (number) => ({
      directory: grove.directory(),
      flushFile: (_descriptor, done) => {
        flushed.push(number);
        done(null);
      },
    }));
    const [leader, member] = nodes as [TestNode, TestNode];
    grove.advance(2_000);
    flushed.length = 0;
    await leader.set('greeting', 'kia ora');
    grove.advance(100);
    expect([member.seq, member.param('greeting'), flushed]).toEqual([3, 'kia ora', []]);
    grove.advance(1_000);
    expect(flushed).toEqual([2]);
  });

  // g[verify gossip.announce-first] g[verify gossip.pull] g[verify gossip.once]
  it('that is long is announced and sent when asked for, and a second time only to who asks on', async () => {
    const { leader, played } = await groveWith(1, 2);
    const [peer] = played;
    peer.dial(leader);
    peer.hello(leader);
    heard(peer);
    await leader.set('greeting', longValue);
    grove.advance(1_000);
    expect(heard(peer)).toEqual(['hello 3']);
    const before = { our_seq: 2, our_payload_hash: 'ab'.repeat(32) };
    peer.hello(leader, before);
    expect(heard(peer)).toEqual(['version 3']);
    peer.hello(leader, before);
    grove.advance(5_000);
    expect(heard(peer)).toEqual(['hello 3']);
    peer.hello(leader, before);
    expect(heard(peer)).toEqual(['version 3']);
  });

  // g[verify gossip.joiner]
  // g[verify gossip.announce-first]
  it('a short payload is announced first when the operator lowered the limit', async () => {
    const leader = grove.node(1, { announceFirstBytes: 100 });
    await leader.found();
    const peer = new HandMadePeer(grove, 2);
    await leader.change({ kind: 'invite', member: { fp: peer.fingerprint, label: 'played' } });
    peer.dial(leader);
    peer.hello(leader);
    heard(peer);
    await leader.set('greeting', 'kia ora');
    grove.advance(10);
    expect(heard(peer)).toEqual(['hello 3']);
    peer.hello(leader, { our_seq: 2, our_payload_hash: 'ab'.repeat(32) });
    expect(heard(peer)).toEqual(['version 3']);
  });

  it('a long payload is sent to a joining node without an announcement', async () => {
    const { leader, played } = await groveWith(1, 2);
    const [peer] = played;
    await leader.set('greeting', longValue);
    peer.dial(leader);
    const grove_id = '00000000-0000-0000-0000-000000000000';
    peer.hello(leader, { grove_id, our_seq: 0, our_payload_hash: '' });
    expect(heard(peer)).toEqual(['hello 3', 'version 3']);
  });

  // g[verify gossip.prune]
  it('a second copy of a payload makes its link lazy until a payload is requested over it', async () => {
    const { nodes, played } = await groveWith(2, 3);
    const [peer] = played;
    const member = nodes[1] as TestNode;
    peer.dial(member);
    peer.hello(member);
    const current = member.store.membership()?.signed;
    peer.say({ type: 'version', ...current });
    const prunes = peer.received.filter(({ push }) => push === 'hello');
    expect(prunes).toHaveLength(1);

    const { message, hash } = forged(member, { seq: 4 });
    peer.received.splice(0);
    peer.hello(member, { our_seq: 4, our_payload_hash: hash });
    expect(peer.received).toEqual([]);
    grove.advance(60);
    expect(peer.received).toEqual([expect.objectContaining({ our_seq: 3, push: 'version' })]);
    peer.say(message);
    expect(member.seq).toBe(4);
  });

  // g[verify gossip.announcement]
  it('a payload is announced after a moment to every peer that was not sent it', async () => {
    const { leader, played } = await groveWith(1, 2, 3);
    const [reported, sent] = played as [HandMadePeer, HandMadePeer];
    for (const peer of played) peer.dial(leader);
    reported.hello(leader, { push: 'hello' });
    sent.hello(leader);
    for (const peer of played) heard(peer);
    await leader.set('greeting', 'kia ora');
    grove.advance(1_000);
    expect([heard(reported), heard(sent)]).toEqual([['hello 4'], ['version 4']]);
  });

  // g[verify gossip.advice]
  it('that a member sets aside for its date is no reason to end the link', async () => {
    const { leader, played } = await groveWith(1, 2);
    const [peer] = played;
    peer.dial(leader);
    peer.hello(leader);
    await leader.set('greeting', 'kia ora');
    grove.advance(100);
    peer.say({ type: 'abort', reason: { other: 'created_in_future' } });
    heard(peer);
    await leader.set('greeting', 'mōrena');
    grove.advance(1_000);
    expect([heard(peer), peer.end]).toEqual([['version 4'], null]);
  });

  // g[verify gossip.advice] g[verify gossip.refused]
  it('a payload from the future is parked, reported to its sender once and not requested again', async () => {
    const [leader, member] = (await grove.formed(2, () => ({ strictTimestampWindow: true }))) as [
      TestNode,
      TestNode,
    ];
    const peer = new HandMadePeer(grove, 3);
    await leader.change({ kind: 'invite', member: { fp: peer.fingerprint, label: 'played' } });
    grove.advance(1_000);
    grove.network.cut(leader.transport, member.transport);
    const { message, hash } = forged(member, { seq: 4, created_at: '2027-01-01T00:00:00Z' });
    peer.dial(member);
    peer.hello(member);
    heard(peer);
    peer.say(message);
    peer.say(message);
    peer.hello(member, { our_seq: 4, our_payload_hash: hash });
    grove.advance(10_000);
    expect([heard(peer), peer.end]).toEqual([['abort {"other":"created_in_future"}'], null]);
    expect(member.seq).toBe(3);
  });

  // g[verify message.patch]
  it.each([
    ['is taken with the leader’s signature', 'leader', true],
    ['is neither taken nor passed on with its sender’s signature', 'sender', false],
    ['is neither taken nor passed on with the signature of its base', 'base', false],
  ] as const)('that comes as a patch %s', async (_title, signedBy, isTaken) => {
    const { nodes, played } = await groveWith(2, 3, 4);
    const [sender, listener] = played as [HandMadePeer, HandMadePeer];
    const member = nodes[1] as TestNode;
    for (const peer of played) {
      peer.dial(member);
      peer.hello(member);
    }
    heard(listener);
    const change = { seq: member.seq + 1, params: [{ name: 'greeting', kind: 'text', value: 'forged' }] };
    const base = forged(member, {});
    const next = forged(member, change);
    const { signature } = { leader: next, sender: forged(member, change, signerOf(3)), base }[signedBy]
      .message;
    const canonicalOf = ({ message }: typeof base) => digestPayload(message.payload).canonical;
    const line = encodePatchLine(base.hash, diffCanonical(canonicalOf(base), canonicalOf(next)), signature);
    sender.say(JSON.parse(Buffer.from(line).toString()));
    grove.advance(1_000);
    expect(member.hash).toBe(isTaken ? next.hash : base.hash);
    expect(heard(listener)).toEqual(isTaken ? [`version ${change.seq}`] : []);
  });
});

describe('a fork', () => {
  // g[verify gossip.fork]
  it('a fork ends with the smaller hash on every member, even without the leader and with few links', async () => {
    const { leader, nodes, played } = await groveWith(4, 5);
    const [, first, second, third] = nodes as [TestNode, TestNode, TestNode, TestNode];
    const [peer] = played;
    await leader.stop();
    grove.network.cut(first.transport, third.transport);
    grove.advance(1_000);
    const forks = ['one', 'two'].map((value) =>
      forged(first, { seq: 6, params: [{ name: 'greeting', kind: 'text', value }] }),
    );
    const [smaller, larger] = forks.sort((left, right) => (left.hash < right.hash ? -1 : 1));
    peer.dial(first);
    peer.hello(first);
    peer.say(larger?.message ?? {});
    grove.advance(1_000);
    expect([first, second, third].map(({ hash }) => hash)).toEqual(Array(3).fill(larger?.hash));
    peer.say(smaller?.message ?? {});
    peer.say(larger?.message ?? {});
    grove.advance(1_000);
    const hashes = forks.map(({ hash }) => hash);
    for (const node of [first, second, third]) {
      expect(node.hash).toBe(smaller?.hash);
      expect(node.eventsOfType('grove.fork-detected')).toEqual([expect.objectContaining({ seq: 6, hashes })]);
    }
  });

  // g[verify gossip.fork]
  it('is shown to whoever sends the losing payload', async () => {
    const { leader, nodes, played } = await groveWith(2, 3);
    const [peer] = played;
    const member = nodes[1] as TestNode;
    grove.network.cut(leader.transport, member.transport);
    const forks = ['one', 'two'].map((value) =>
      forged(member, { seq: 4, params: [{ name: 'greeting', kind: 'text', value }] }),
    );
    const [smaller, larger] = forks.sort((left, right) => (left.hash < right.hash ? -1 : 1));
    peer.dial(member);
    peer.hello(member);
    peer.say(smaller?.message ?? {});
    expect(member.hash).toBe(smaller?.hash);
    peer.hangUp();
    peer.dial(member);
    peer.hello(member, { our_seq: 3, our_payload_hash: 'ab'.repeat(32), push: 'hello' });
    heard(peer);
    peer.say(larger?.message ?? {});
    expect(heard(peer)).toEqual(['version 4']);
  });
});

describe('a member that is revoked', () => {
  // g[verify gossip.revocation]
  it('a removed member receives the payload that removes it if it held the previous one, and otherwise only its number', async () => {
    const { leader, played } = await groveWith(1, 2, 3);
    const [level, behind] = played as [HandMadePeer, HandMadePeer];
    for (const peer of played) peer.dial(leader);
    level.hello(leader);
    behind.hello(leader, { our_seq: 2, our_payload_hash: 'ab'.repeat(32), push: 'hello' });
    for (const peer of played) heard(peer);
    await leader.change({ kind: 'revoke', fp: level.fingerprint });
    grove.advance(2_000);
    expect([heard(level), level.end]).toEqual([['version 4'], ['peer', 4, 'seq=4']]);
    heard(behind);
    await leader.change({ kind: 'revoke', fp: behind.fingerprint });
    grove.advance(2_000);
    expect([heard(behind), behind.end]).toEqual([[], ['peer', 4, 'seq=5']]);
  });

  // g[verify gossip.trust]
  it('a removed member is refused with the reason when it dials again', async () => {
    const { leader, played } = await groveWith(1, 2);
    const [peer] = played;
    const stranger = new HandMadePeer(grove, 9);
    await leader.change({ kind: 'revoke', fp: peer.fingerprint });
    peer.dial(leader);
    stranger.dial(leader);
    expect([peer.end, stranger.end]).toEqual([
      ['peer', 4, 'seq=3'],
      ['peer', 1, 'not a member of this grove'],
    ]);
  });
});

describe('a member whose peers say that it was removed', () => {
  // g[verify gossip.suspicion] g[verify report.removed]
  it('believes the leader or two other members, and stops believing a peer that greets it again', async () => {
    const { leader, nodes, played } = await groveWith(2, 3, 4);
    const [one, two] = played as [HandMadePeer, HandMadePeer];
    const member = nodes[1] as TestNode;
    const isSuspicious = () => JSON.stringify(member.state).includes('suspectedRevoked');
    const accuse = (peer: HandMadePeer) => {
      peer.dial(member);
      peer.hello(member);
      peer.hangUp(4, 'seq=9');
    };
    accuse(one);
    accuse(one);
    expect(isSuspicious()).toBe(false);
    accuse(two);
    expect(isSuspicious()).toBe(true);
    expect(rollout(member).sentences[0]?.text).toMatch(/^Perhaps revoked:/);
    one.dial(member);
    one.hello(member);
    expect(isSuspicious()).toBe(false);
    expect(leader.seq).toBe(member.seq);
  });
});

describe('two links to one member', () => {
  // g[verify gossip.duplicate-links]
  it('the older of two links to a peer closes after a second when the peer dials again', async () => {
    const { leader, played } = await groveWith(1, 2);
    const [peer] = played;
    peer.dial(leader);
    peer.hello(leader);
    const first = Object.keys(leader.context.links);
    peer.dial(leader);
    peer.hello(leader);
    expect(Object.keys(leader.context.links)).toHaveLength(2);
    grove.advance(2_000);
    expect(Object.keys(leader.context.links)).toHaveLength(1);
    expect(Object.keys(leader.context.links)).not.toEqual(first);
    heard(peer);
    peer.say({ type: 'version', ...leader.store.membership()?.signed });
    expect(heard(peer)).toEqual(['hello 2']);
  });

  // g[verify gossip.duplicate-links]
  it('two links in opposite directions are reduced to one by both nodes', async () => {
    const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
    grove.network.cut(leader.transport, member.transport);
    grove.advance(1_000);
    grove.network.heal(leader.transport, member.transport);
    for (const node of [leader, member])
      node.system.supervisor.getSnapshot().children.dialLoop?.send({ type: 'wake' });
    grove.advance(10);
    expect([leader, member].map(({ context }) => Object.keys(context.links).length)).toEqual([2, 2]);
    grove.advance(3_000);
    expect([leader, member].map(({ context }) => Object.keys(context.links).length)).toEqual([1, 1]);
    expect([leader, member].map(({ transport }) => transport.links.size)).toEqual([1, 1]);
  });
});

describe('two machines with one key', () => {
  // g[verify gossip.clone]
  it('two processes with one key are detected by alternating boot numbers; a restart is not', async () => {
    const { leader, played } = await groveWith(1, 2);
    const [peer] = played;
    for (const nonce of [7, 8, 9]) {
      peer.dial(leader);
      peer.hello(leader, { nonce });
    }
    expect(leader.eventsOfType('grove.identity-conflict')).toEqual([]);
    peer.dial(leader);
    peer.hello(leader, { nonce: 8 });
    expect(leader.eventsOfType('grove.identity-conflict')).toEqual([{ fp: peer.fingerprint }]);
  });

  // g[verify gossip.once]
  it('do not count as one: what the first brings, the second is sent', async () => {
    const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
    const clone = new HandMadePeer(grove, 1, 99);
    clone.dial(member);
    clone.hello(member, { our_role: 'leader' });
    await leader.set('greeting', 'kia ora', { force: true });
    grove.advance(20);
    const news = clone.received.filter(({ type }) => type === 'version');
    expect(news).toEqual([
      expect.objectContaining({ payload: expect.objectContaining({ seq: leader.seq }) }),
    ]);
    expect([member.seq, clone.end]).toEqual([leader.seq, null]);
  });
});
