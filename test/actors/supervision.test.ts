/** Actors that fail: each is replaced and the node goes on, until it happens too often. */

import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { AnyActorRef } from 'xstate';
import { plainWork } from '../../actors/index.ts';
import type { DeployStore } from '../../src/deploy/ports.ts';
import { verdictsOf } from '../../src/deploy/rollouts/actors/member-verdicts.ts';
import type { PayloadCommit, Signer } from '../../src/node/ports/index.ts';
import { LinkChunks, restartsMax } from '../../src/node/protocol/index.ts';
import { lookAtCommits, operator, TestGrove, type TestNode, until } from './test-grove.ts';

let grove: TestGrove;
/** How often the mistake of a test still happens. */
let mistakes = 0;
beforeEach(() => {
  grove = new TestGrove();
  mistakes = 0;
});
afterEach(() => grove.close());

function mistake(): void {
  if (mistakes === 0) return;
  mistakes -= 1;
  throw new Error('a mistake of ours');
}

function mistakenCommit(store: DeployStore): DeployStore {
  return lookAtCommits(store, mistake);
}

function mistakenAfterCommit(store: DeployStore): DeployStore {
  const failing = (commit: DeployStore['commitPayload']) => (version: PayloadCommit) => {
    commit(version);
    mistake();
  };
  const commitPayload = failing(store.commitPayload);
  return { ...store, commitPayload, commitPayloadUnflushed: commitPayload };
}

function mistaken(method: 'savePeers' | 'formerMembers' | 'parked' | 'appendEvents') {
  return (store: DeployStore): DeployStore => ({
    ...store,
    [method]: (...parameters: never[]) => {
      mistake();
      return (store[method] as (...given: never[]) => unknown)(...parameters);
    },
  });
}

function mistakenSigner(signer: Signer): Signer {
  return {
    ...signer,
    sign: (message) => {
      mistake();
      return signer.sign(message);
    },
  };
}

/** Every node has the leader's newest payload, and no supervisor gave up. */
async function expectGoesOn(nodes: readonly TestNode[], more: { restarts: number }): Promise<void> {
  const [leader] = nodes as [TestNode];
  grove.advance(40_000);
  const answer = await leader.set('greeting', 'still here');
  expect(answer).toMatchObject({ ok: true });
  grove.advance(5_000);
  expect(nodes.map((node) => [node.param('greeting'), node.failures])).toEqual(
    nodes.map(() => ['still here', []]),
  );
  expect(Math.max(...nodes.map((node) => node.context.restarts))).toBe(more.restarts);
}

/** Makes a child of the supervisor throw while it handles an event. */
function failActor({ system: { supervisor } }: TestNode, name: string): void {
  const get = () => {
    throw new Error('a mistake of ours');
  };
  const before = supervisor.system.get(name);
  // The endpoint has to fail in its own code, where it stops listening.
  before.send(
    Object.defineProperty({ type: 'link.reject' }, name === 'endpoint' ? 'linkId' : 'type', { get }),
  );
  expect(supervisor.system.get(name), name).not.toBe(before);
}

describe('an actor that fails is replaced', () => {
  // g[verify membership.subscribers]
  it.each([
    ['the leader', 0],
    ['a hub', 1],
    ['a member behind the hub', 2],
  ])('every member confirms a publish after each actor of %s has failed', async (_who, index) => {
    const nodes = await grove.formed(3);
    const [leader, , far] = nodes as [TestNode, TestNode, TestNode];
    const node = nodes[index] as TestNode;
    grove.advance(60_000);
    grove.network.cut(leader.transport, far.transport);
    const names = Object.keys(node.system.supervisor.getSnapshot().children);
    expect(names).toEqual(expect.arrayContaining(['links', 'reports', 'tree']));
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    for (const name of names) {
      grove.advance(60_000);
      const links = Object.keys(node.context.links);
      expect(links).toHaveLength(index === 1 ? 2 : 1);
      const { children = {} } = node.system.supervisor.system.get(name).getSnapshot();
      failActor(node, name);
      // g[verify membership.failure-logged]
      expect(node.failedActors.splice(0), name).toMatchObject([{ actor: name, error: 'Error' }]);
      expect(await leader.set('greeting', name)).toMatchObject({ ok: true });
      grove.advance(15_000);
      const states = verdictsOf(leader.system, leader.clock)?.members.map(({ verdict }) => verdict.state);
      expect(states, name).toEqual(['up-to-date', 'up-to-date', 'up-to-date']);
      const statuses = Object.values<AnyActorRef>(children).map((child) => child.getSnapshot().status);
      expect(statuses, name).not.toContain('active');
      expect(node.system.enrolments.peers(), name).toHaveLength(links.length);
      expect(node.system.linkCount(), name).toBe(links.length);
      // A new dial loop begins its first round before it hears of the links, and the newer of two links
      // stays.
      const rereads = name === 'publisher' || (name === 'applier' && links.length === 1);
      if (name !== 'links' && name !== 'dialLoop' && !rereads)
        expect(Object.keys(node.context.links), name).toEqual(links);
    }
    // The peer actors of the failed links actor end after their parent, and XState warns of nothing else.
    for (const [warning] of warn.mock.calls)
      expect(warning).toMatch(/done\.actor\.peer.*stopped actor "links/);
  });

  // g[verify membership.supervision]
  it("the leader still knows each member's state after its reports actor has failed", async () => {
    const [leader, , off] = (await grove.formed(3)) as [TestNode, TestNode, TestNode];
    grove.advance(60_000);
    await off.stop();
    grove.advance(120_000);
    const states = () => verdictsOf(leader.system, leader.clock)?.members.map(({ verdict }) => verdict.state);
    failActor(leader, 'reports');
    expect(states()?.toSorted()).toEqual(['off', 'up-to-date', 'up-to-date']);
  });

  // g[verify membership.supervision]
  it('a join is answered when the links actor fails while the inviter is greeted', async () => {
    const [leader, member] = [grove.node(1), grove.node(2)];
    await leader.found();
    await leader.change({ kind: 'invite', member: member.member });
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    member.transport.onSend = () => {
      member.transport.onSend = () => {};
      member.clock.setTimeout(() => failActor(member, 'links'), 0);
    };
    expect(await member.join(leader)).toMatchObject({ ok: false });
    expect([member.state, member.system.linkCount()]).toEqual(['outside', 0]);
    expect(await member.join(leader)).toMatchObject({ ok: true });
  });

  // g[verify membership.supervision] g[verify membership.reread]
  it('a member with one link still gets the version at which its applier failed', async () => {
    const nodes = await grove.formed(2, (number) => (number === 2 ? { wrapStore: mistakenCommit } : {}));
    const [leader, member] = nodes as [TestNode, TestNode];
    mistakes = 1;
    await leader.set('greeting', 'sent twice');
    grove.advance(1_000);
    expect([member.seq, member.context.restarts, mistakes]).toEqual([3, 1, 0]);
    expect(member.failedActors).toMatchObject([{ actor: 'applier', detail: 'a mistake of ours' }]);
    await expectGoesOn(nodes, { restarts: 1 });
  });

  // g[verify membership.reread]
  it.each([2, 4])(
    'in a grove of %i, a version that the applier can never take does not end the member',
    async (size) => {
      const nodes = await grove.formed(size, (number) => (number === 2 ? { wrapStore: mistakenCommit } : {}));
      const [leader, member] = nodes as [TestNode, TestNode];
      grove.advance(60_000);
      mistakes = 100;
      await leader.set('greeting', 'never');
      grove.advance(600_000);
      // One failure for each peer that brings the version, or for the one peer and two rereads.
      expect(member.failedActors.length).toBeOneOf([2, 3]);
      mistakes = 0;
      await expectGoesOn(nodes, { restarts: 0 });
    },
  );

  // g[verify membership.supervision] g[verify membership.reread]
  it('a member that returns to six peers survives a version that its applier can never take', async () => {
    const nodes = await grove.formed(7, (number) => (number === 2 ? { wrapStore: mistakenCommit } : {}));
    const [leader, member] = nodes as [TestNode, TestNode];
    const others = nodes.filter((node) => node !== member);
    grove.advance(60_000);
    for (const { transport } of others) grove.network.cut(transport, member.transport);
    await leader.set('greeting', 'never');
    grove.advance(5_000);
    mistakes = 100;
    for (const { transport } of others) grove.network.heal(transport, member.transport);
    grove.advance(300_000);
    // The first link is alone and causes a reread. Then each peer brings the version.
    expect(member.failedActors.length).toBeGreaterThan(restartsMax);
    expect(member.failures).toEqual([]);
  });

  // g[verify membership.reread]
  it('a member with two links works with the version that its applier stored before it failed', async () => {
    const nodes = await grove.formed(3, (number) => (number === 2 ? { wrapStore: mistakenAfterCommit } : {}));
    const [leader, member] = nodes as [TestNode, TestNode];
    grove.advance(60_000);
    expect(Object.keys(member.context.links)).toHaveLength(2);
    mistakes = 1;
    await leader.set('greeting', 'stored');
    grove.advance(5_000);
    expect([member.hash, member.failedActors.length]).toEqual([leader.hash, 1]);
  });

  // g[verify membership.reread] g[verify leader.failed-publish]
  it('a leader spreads the version that its publisher stored before it failed, and publishes on top of it', async () => {
    const nodes = await grove.formed(2, (number) => (number === 1 ? { wrapStore: mistakenAfterCommit } : {}));
    const [leader, member] = nodes as [TestNode, TestNode];
    mistakes = 1;
    expect(await leader.set('greeting', 'stored')).toMatchObject({
      reason: { message: expect.stringContaining('see whether the change is in') },
    });
    grove.advance(5_000);
    expect([member.param('greeting'), leader.failedActors.length]).toEqual(['stored', 1]);
    await expectGoesOn(nodes, { restarts: 1 });
  });

  // g[verify membership.reread]
  it('a node leads the grove that its publisher founded before it failed', async () => {
    const node = grove.node(1, { wrapStore: mistakenAfterCommit });
    mistakes = 1;
    const answer = await until(
      grove,
      node.system.request({ type: 'found', requestId: 'f', label: 'one', actor: operator }),
    );
    expect([answer.ok, node.state]).toEqual([false, { member: 'leading' }]);
  });

  // g[verify membership.supervision] g[verify leader.failed-publish]
  it('when it is the publisher, whose changes are answered', async () => {
    const nodes = await grove.formed(2, (number) => (number === 1 ? { wrapSigner: mistakenSigner } : {}));
    const [leader] = nodes as [TestNode];
    mistakes = 1;
    expect(await leader.set('greeting', 'lost')).toEqual({
      ok: false,
      reason: {
        code: 'internal',
        message:
          'publishing failed inside the node: read `status` to see whether the change is in, then try again',
      },
    });
    expect([leader.context.publishing, leader.settled.length, new Set(leader.settled).size]).toEqual([
      [],
      3,
      3,
    ]);
    expect(leader.failedActors).toEqual([
      {
        actor: 'publisher',
        error: 'Error',
        stack: expect.arrayContaining([expect.stringContaining('signPayload')]),
      },
    ]);
    const started = grove.manual.now();
    expect(await leader.set('greeting', 'next')).toMatchObject({ ok: true });
    expect(grove.manual.now() - started).toBeLessThan(1_000);
    await expectGoesOn(nodes, { restarts: 1 });
  });

  // g[verify membership.supervision]
  it('a failed peer actor closes its link, which is then dialled again', async () => {
    const nodes = await grove.formed(3);
    const [leader, member] = nodes as [TestNode, TestNode];
    mistakes = 1;
    member.transport.onSend = mistake;
    await leader.set('greeting', 'one');
    grove.advance(1_000);
    expect([mistakes, member.context.restarts]).toEqual([0, 0]);
    expect(member.failedActors).toMatchObject([
      { actor: expect.stringMatching(/^peer\./), detail: 'a mistake of ours' },
    ]);
    const reasons = nodes
      .flatMap((node) => node.eventsOfType('grove.peer-disconnected'))
      .map(({ reason }) => reason);
    expect(reasons).toContain('protocol_error: internal mistake on this link');
    await expectGoesOn(nodes, { restarts: 0 });
    expect(nodes.map((node) => Object.keys(node.context.links).length)).toEqual([2, 2, 2]);
  });

  // g[verify membership.supervision]
  it('when it is the dial loop, which learns again who is linked', async () => {
    const nodes = await grove.formed(2);
    const [leader, member] = nodes as [TestNode, TestNode];
    const { dialLoop } = member.system.supervisor.getSnapshot().children;
    dialLoop?.send({ type: 'hints', from: leader.fingerprint, entries: null } as never);
    expect(member.context.restarts).toBe(1);
    const dials = member.transport.dials;
    grove.advance(600_000);
    expect(member.transport.dials).toBe(dials);
    grove.network.cut(leader.transport, member.transport);
    grove.advance(1_000);
    grove.network.heal(leader.transport, member.transport);
    await expectGoesOn(nodes, { restarts: 0 });
  });

  // g[verify membership.supervision]
  it('a failed store writer is replaced and saves the next rows', async () => {
    const nodes = await grove.formed(2, (number) =>
      number === 2 ? { wrapStore: mistaken('savePeers') } : {},
    );
    const [leader, member] = nodes as [TestNode, TestNode];
    grove.advance(120_000);
    mistakes = 1;
    const cut = () => {
      grove.network.cut(leader.transport, member.transport);
      grove.advance(5_000);
      grove.network.heal(leader.transport, member.transport);
      grove.advance(120_000);
      return member.store.peers().find(({ fingerprint }) => fingerprint === leader.fingerprint)?.lastSeenAt;
    };
    const before = cut();
    expect(mistakes).toBe(0);
    expect(cut()).not.toBe(before);
    await expectGoesOn(nodes, { restarts: 0 });
  });

  // g[verify membership.supervision]
  it('when it is the endpoint, which trusts the members again and closes no link', async () => {
    const nodes = await grove.formed(2, (number) =>
      number === 1 ? { wrapStore: mistaken('formerMembers') } : {},
    );
    const [leader] = nodes as [TestNode];
    const third = grove.node(3);
    mistakes = 1;
    await leader.change({ kind: 'invite', member: third.member });
    expect([mistakes, leader.context.restarts]).toEqual([0, 1]);
    grove.advance(1_000);
    expect([leader.eventsOfType('grove.peer-disconnected'), leader.transport.links.size]).toEqual([[], 1]);
    expect(await third.join(leader)).toMatchObject({ ok: true });
    await expectGoesOn([...nodes, third], { restarts: 1 });
  });

  // g[verify membership.supervision]
  it('a failed endpoint is replaced and leaves no timer behind', async () => {
    const node = grove.node(1, { wrapStore: mistaken('formerMembers') });
    mistakes = 1;
    await node.found();
    expect([mistakes, node.context.restarts]).toEqual([0, 1]);
    await node.stop();
    grove.advance(60_000);
    expect(grove.manual.pending).toBe(0);
  });

  // g[verify gossip.trust]
  it('but not the endpoint when former members cannot be read: they are strangers then', async () => {
    const unread = Object.assign(new Error('the file cannot be read'), { name: 'StoreError', code: 'io' });
    const formerMembers = () => {
      throw unread;
    };
    const node = grove.node(1, { wrapStore: (store) => ({ ...store, formerMembers }) });
    await node.found();
    expect([node.context.restarts, node.warnings]).toEqual([
      0,
      ['former members are refused as strangers: they could not be read'],
    ]);
  });

  // g[verify membership.supervision]
  it('is forgiven after a minute', async () => {
    const nodes = await grove.formed(2, (number) => (number === 2 ? { wrapStore: mistakenCommit } : {}));
    const [leader, member] = nodes as [TestNode, TestNode];
    for (let count = 0; count < 12; count += 1) {
      mistakes = 1;
      await leader.set('greeting', `${count}`);
      grove.advance(30_000);
    }
    expect([member.failures, member.state]).toEqual([[], { member: { following: 'trusted' } }]);
  });
});

// g[verify membership.callbacks]
describe('a throw after a timer or the callback of a port fails one actor', () => {
  it('while storing events, and the next batch stores them', async () => {
    const nodes = await grove.formed(1, () => ({ wrapStore: mistaken('appendEvents') }));
    const [leader] = nodes as [TestNode];
    mistakes = 1;
    await leader.set('greeting', 'one');
    await expectGoesOn(nodes, { restarts: 1 });
    expect(leader.store.eventsSince(null, 100)).toEqual(leader.events);
  });

  it('while handling a jump of the wall clock', async () => {
    const nodes = await grove.formed(2);
    const [leader] = nodes as [TestNode];
    mistakes = 1;
    vi.spyOn(leader.transport, 'addresses').mockImplementationOnce(mistake as () => never);
    leader.clock.wallOffsetMs += 10_000;
    await expectGoesOn(nodes, { restarts: 1 });
  });

  it('in the chunks of a report', async () => {
    const nodes = await grove.formed(2);
    const complete = vi
      .spyOn(LinkChunks.prototype, 'complete')
      .mockImplementationOnce(mistake as () => never);
    onTestFinished(() => complete.mockRestore());
    mistakes = 1;
    await nodes[0]?.set('greeting', 'one');
    await expectGoesOn(nodes, { restarts: 0 });
  });

  it('in the news of a payload for the reports', async () => {
    const nodes = await grove.formed(1);
    const [leader] = nodes as [TestNode];
    vi.spyOn(leader.system.reporter, 'follow').mockImplementationOnce(mistake as () => never);
    mistakes = 1;
    await leader.set('greeting', 'one');
    await expectGoesOn(nodes, { restarts: 1 });
  });

  it('in the reading of a line, whose link is dialled again', async () => {
    const nodes = await grove.formed(2);
    const [leader, member] = nodes as [TestNode, TestNode];
    const parse = vi.spyOn(plainWork, 'parseMessage').mockImplementationOnce(mistake as () => never);
    onTestFinished(() => parse.mockRestore());
    mistakes = 1;
    await leader.set('greeting', 'one');
    await expectGoesOn(nodes, { restarts: 0 });
    expect(member.eventsOfType('grove.peer-disconnected')).toContainEqual({
      fp: leader.fingerprint,
      reason: expect.stringContaining('internal mistake on this link'),
    });
  });
});

describe('a node whose actors fail time and again', () => {
  // g[verify membership.failure-logged]
  it('names only the class of the publisher’s error when it gives up', async () => {
    const [leader] = (await grove.formed(1, () => ({ wrapSigner: mistakenSigner }))) as [TestNode];
    mistakes = 6;
    for (let count = 0; count < 6; count += 1) await leader.set('greeting', `${count}`);
    expect(leader.failures).toEqual(['publisher failed again after 5 restarts: Error']);
    expect(leader.failedActors).toHaveLength(6);
  });

  // g[verify membership.failure-logged]
  it('logs the failure that makes the node give up only once, also after beginning again', async () => {
    const [node] = (await grove.formed(1)) as [TestNode];
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    for (let count = 0; count < 5; count += 1) failActor(node, 'tree');
    const { supervisor } = node.system;
    mistakes = 1;
    supervisor.system.get('apps').send(Object.defineProperty({}, 'type', { get: mistake }));
    const logged = () => [node.state, node.failedActors.slice(5)];
    const line = {
      actor: 'apps',
      error: 'Error',
      stack: expect.arrayContaining([expect.any(String)]),
    };
    expect(logged()).toEqual(['failed', [line]]);
    supervisor.send({ type: 'beginning.due' });
    expect(logged()).toEqual([{ member: 'leading' }, [line]]);
  });

  // g[verify membership.supervision]
  it('gives up, says so once, closes its links and refuses every request with the reason', async () => {
    const [leader, member] = (await grove.formed(2, (number) =>
      number === 2 ? { wrapStore: mistakenCommit } : {},
    )) as [TestNode, TestNode];
    mistakes = 100;
    for (let count = 0; count < 8; count += 1) {
      await leader.set('greeting', `${count}`);
      grove.advance(1_000);
    }
    const detail = 'applier failed again after 5 restarts: a mistake of ours';
    expect([member.state, member.failures]).toEqual(['failed', [detail]]);
    grove.advance(120_000);
    expect([member.context.links, member.transport.links.size, leader.context.links]).toEqual([{}, 0, {}]);
    const dials = member.transport.dials;
    grove.advance(600_000);
    expect(member.transport.dials).toBe(dials);
    const refused = {
      ok: false,
      reason: { code: 'internal', message: `the node cannot go on and must be restarted: ${detail}` },
    };
    expect([await member.set('greeting', 'x'), await member.leave(), await member.found()]).toEqual([
      refused,
      refused,
      refused,
    ]);
  });
});

describe('a node that stops', () => {
  // g[verify membership.stop]
  it('answers what is asked then and afterwards', async () => {
    const node = grove.node(1);
    await node.found();
    const stopped = node.system.stop();
    const during = node.set('greeting', 'x');
    await until(grove, stopped);
    const after = await node.set('greeting', 'x');
    expect([await during, after].map((answer) => (answer.ok ? 'ok' : answer.reason.code))).toEqual([
      'operation_in_progress',
      'operation_in_progress',
    ]);
  });

  // g[verify membership.stop]
  it('saves what it learned about addresses, links or no links', async () => {
    const directory = grove.directory();
    const [leader, member] = (await grove.formed(2, (number) => (number === 1 ? { directory } : {}))) as [
      TestNode,
      TestNode,
    ];
    await member.stop();
    grove.advance(61_000);
    const row = () => leader.store.peers().find(({ fingerprint }) => fingerprint === member.fingerprint);
    const before = row()?.lastConnectedAt;
    const again = grove.node(2);
    await again.join(leader);
    grove.advance(1_000);
    await again.stop();
    grove.advance(1_000);
    await until(grove, leader.system.stop());
    expect(row()?.lastConnectedAt).not.toBe(before);
  });

  // g[verify membership.stop]
  it('closes its links with its reason, and no timer stays', async () => {
    const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
    await member.stop();
    grove.advance(1_000);
    expect(leader.eventsOfType('grove.peer-disconnected')).toEqual([
      { fp: member.fingerprint, reason: 'shutting_down: this node stops' },
    ]);
    await leader.stop();
    grove.advance(5_000);
    expect(grove.manual.pending).toBe(0);
  });

  it('settles a request that nobody can answer any more', async () => {
    const directory = grove.directory();
    const [first, second] = (await grove.formed(2, (number) => (number === 1 ? { directory } : {}))) as [
      TestNode,
      TestNode,
    ];
    await first.stop();
    await second.stop();
    const leader = grove.node(1, { directory });
    const waiting = leader.system.request({
      type: 'publish',
      requestId: 'waits for members',
      change: { kind: 'republish' },
      expectSeq: null,
      force: false,
      actor: operator,
    });
    await leader.stop();
    expect(await waiting).toMatchObject({ ok: false, reason: { code: 'operation_in_progress' } });
  });
});
