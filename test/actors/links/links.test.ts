/** How links between whole nodes open and close. Only the network and the clock are simulated. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { runTurns, signRun } from '../../../src/node/protocol/index.ts';
import { HandMadePeer } from '../hand-made-peer.ts';
import { problemsOf, signerOf, TestGrove, type TestNode } from '../test-grove.ts';

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove();
});
afterEach(() => grove.close());

describe('a node that stops', () => {
  // g[verify gossip.stopping]
  it('tells members that dial it that it stops, not that they are strangers', async () => {
    const leader = grove.node(1);
    await leader.found();
    const peer = new HandMadePeer(grove, 2);
    await leader.change({ kind: 'invite', member: { fp: peer.fingerprint, label: 'played' } });
    peer.dial(leader);
    peer.hello(leader);
    const stopped = leader.system.stop();
    grove.advance(20);
    expect(peer.end).toEqual(['peer', 7, 'this node stops']);
    peer.dial(leader);
    expect(peer.end).toEqual(['peer', 7, 'this node stops']);
    await stopped;
    peer.dial(leader);
    expect(peer.end).toEqual(['peer', 7, 'this node stops']);
  });
});

// g[verify run.carried] g[verify message.run]
it('a member answers a turn of run only if the leader has signed it, and not the hub', async () => {
  const [leader, hub, site] = (await grove.formed(3)) as [TestNode, TestNode, TestNode];
  const route = [leader, hub, site].map(({ fingerprint }) => fingerprint);
  await hub.stop();
  grove.advance(1_000);
  const peer = new HandMadePeer(grove, hub.number);
  peer.dial(site);
  peer.hello(site);
  const [ofLeader] = [leader, hub].map(({ number }) => {
    const id = crypto.randomUUID();
    peer.say(signRun({ id, turn: runTurns.route, route }, 'ask', '', signerOf(number)));
    return id;
  });
  grove.advance(1_000);
  expect(peer.received.filter(({ type }) => type === 'run').map(({ id }) => id)).toEqual([ofLeader]);
});

describe('a node whose network changes', () => {
  // g[verify dial.own-addresses]
  it('tells its peers its new addresses', async () => {
    const [, other] = (await grove.formed(2)) as [TestNode, TestNode];
    grove.advance(60_000);
    const reported: string[] = [];
    other.transport.onSend = (line) => reported.push(Buffer.from(line).toString());
    const changed = '192.0.2.9:7891';
    other.transport.addresses = () => [changed];
    other.clock.wallOffsetMs += 60_000;
    grove.advance(30_000);
    expect(reported.filter((line) => line.includes(changed))).toHaveLength(1);
  });
});

describe('a node that restarts with another configuration', () => {
  // g[verify hint.names] g[verify hint.tell]
  it('tells its members the names and addresses that it advertises now, and they keep them over a restart', async () => {
    const directories = [grove.directory(), grove.directory()];
    const [leader, member] = (await grove.formed(2, (number) => ({
      directory: directories[number - 1] ?? '',
    }))) as [TestNode, TestNode];
    grove.advance(60_000);
    await member.stop();
    const advertised = ['clinic.example.org:7891', '192.0.2.9:7891'];
    const again = grove.node(2, {
      directory: directories[1] ?? '',
      wrapTransport: (transport) => ({
        ...transport,
        addresses: () => [...advertised, ...transport.addresses()],
        listen: (accept) => transport.listen(accept),
        dial: (target, handler) => transport.dial(target, handler),
        setTrust: (judge) => transport.setTrust(judge),
      }),
    });
    grove.advance(60_000);
    const known = (node: TestNode) =>
      node.store
        .peers()
        .find(({ fingerprint }) => fingerprint === again.fingerprint)
        ?.addresses.map(({ address }) => address);
    grove.advance(60_000);
    expect(known(leader)).toEqual(expect.arrayContaining(advertised));
    await leader.stop();
    const restarted = grove.node(1, { directory: directories[0] ?? '' });
    grove.advance(120_000);
    expect(known(restarted)).toEqual(expect.arrayContaining(advertised));
  });
});

describe('two nodes that dial each other at the same time', () => {
  it('exchange their addresses over only one of the two links', async () => {
    const [one, other] = (await grove.formed(2)) as [TestNode, TestNode];
    grove.advance(60_000);
    const reported: string[] = [];
    for (const { transport, number } of [one, other]) {
      transport.onSend = (line) => {
        if (Buffer.from(line).includes('"type":"peers"')) reported.push(`node ${number}`);
      };
    }
    dialAtOnce(one, other);
    grove.advance(1_000);
    expect([
      one.eventsOfType('grove.peer-connected'),
      other.eventsOfType('grove.peer-connected'),
    ]).toMatchObject([{ length: 3 }, { length: 3 }]);
    expect(reported.sort()).toEqual(['node 1', 'node 2']);
  });

  // g[verify gossip.duplicate-links]
  it('keep the remaining link eager even when one node received a payload over both links', async () => {
    const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
    grove.advance(60_000);
    dialAtOnce(leader, member);
    grove.advance(3);
    await leader.set('greeting', 'kia ora');
    grove.advance(5_000);
    expect([member.param('greeting'), leader.transport.links.size]).toEqual(['kia ora', 1]);
    await leader.set('greeting', 'morena');
    grove.advance(10);
    expect(member.param('greeting')).toBe('morena');
  });
});

describe('a second process with the key of a node', () => {
  const minute = 60_000;

  // g[verify gossip.clone]
  it('a second process with one key is reported once, as soon as the first one dials again, and both keep their links', async () => {
    const [leader, member] = (await grove.formed(3)) as [TestNode, TestNode];
    const clone = new HandMadePeer(grove, 2, 99);
    clone.dial(leader);
    clone.hello(leader);
    grove.advance(5_000);
    expect(leader.eventsOfType('grove.identity-conflict')).toEqual([{ fp: member.fingerprint }]);
    expect(problemsOf(leader)).toEqual([expect.objectContaining({ code: 'identity-conflict' })]);
    const linksBefore = leader.eventsOfType('grove.peer-connected').length;
    grove.advance(9 * minute);
    expect(leader.eventsOfType('grove.identity-conflict')).toHaveLength(1);
    expect(clone.end).toBeNull();
    expect(leader.eventsOfType('grove.peer-connected').length - linksBefore).toBeLessThan(20);
    clone.hangUp();
    grove.advance(11 * minute);
    expect(problemsOf(leader)).toEqual([]);
    expect(linkOf(leader, member)).toMatchObject({ boot: member.context.input.boot });
  });

  // g[verify report.conflicts]
  it('a conflict lasts ten minutes from the last meeting, whatever the wall clock does', async () => {
    const [leader] = (await grove.formed(2)) as [TestNode];
    const { clock } = leader;
    const meet = () => {
      const clone = new HandMadePeer(grove, 1, 99);
      clone.dial(leader);
      clone.hello(leader);
    };
    meet();
    const metAt = clock.now();
    const wall = vi.spyOn(clock, 'now').mockReturnValue(metAt + 60 * minute);
    expect(leader.system.reporter.conflicts()).toEqual([leader.fingerprint]);
    wall.mockRestore();
    grove.advance(5 * minute);
    meet();
    grove.advance(9 * minute);
    expect(leader.system.reporter.conflicts()).toEqual([leader.fingerprint]);
    grove.advance(2 * minute);
    const setBack = vi.spyOn(clock, 'now').mockReturnValue(metAt + 5 * minute);
    expect(leader.system.reporter.conflicts()).toEqual([]);
    setBack.mockRestore();
  });

  // g[verify gossip.clone]
  it('a node that dials a process with its own key reports the conflict', async () => {
    const [leader] = (await grove.formed(2)) as [TestNode];
    const clone = new HandMadePeer(grove, 1, 99);
    for (let round = 0; round < 3; round += 1) {
      clone.dial(leader);
      clone.hello(leader);
      expect(clone.end).toEqual(['peer', 5, 'this is the node itself']);
    }
    expect(leader.eventsOfType('grove.identity-conflict')).toEqual([{ fp: leader.fingerprint }]);
    clone.dial(leader);
    clone.hello(leader, { nonce: Number(leader.context.input.boot) });
    expect(leader.eventsOfType('grove.identity-conflict')).toHaveLength(1);
  });
});

function linkOf({ context }: TestNode, { fingerprint }: TestNode) {
  return Object.values(context.links).find((link) => link.fingerprint === fingerprint);
}

/** Breaks the link between two nodes, which answer that with a dial each. */
function dialAtOnce(one: TestNode, other: TestNode): void {
  grove.network.cut(one.transport, other.transport);
  grove.network.heal(one.transport, other.transport);
}
