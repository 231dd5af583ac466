/** An ordinary payload is verified, forwarded and stored before the machines of the node hear of it. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { SettledRequest } from '../../actors/index.ts';
import { ShortWay } from '../../actors/short-way.ts';
import { afterAnswers } from '../../src/daemon/system-ports.ts';
import type { Change, VersionMessage } from '../../src/protocol/types.ts';
import { appOf, create, map } from './apps/app-fixture.ts';
import { operator, TestGrove, type TestNode, until } from './test-grove.ts';

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove();
});
afterEach(() => grove.close());

const linkMs = 5;

/** The version that the node's machines know, read without making them catch up. */
function machinesOf(node: TestNode): () => number | undefined {
  const { supervisor } = node.system;
  return () => supervisor.getSnapshot().context.standing?.version.seq;
}

function versionsOf({ system, store }: TestNode) {
  return { inForce: system.standing?.version.seq, stored: store.membership()?.current.seq };
}

describe('an ordinary payload', () => {
  it('is in force, stored and reported on every node before the machines get its event, and reported once', async () => {
    const nodes = await grove.formed(3);
    const [leader] = nodes as [TestNode];
    const seen = nodes.map((node) => ({ node, machines: machinesOf(node) }));
    for (const { events } of nodes) events.splice(0);
    const seq = leader.seq + 1;
    await leader.set('greeting', 'kia ora');
    grove.advance(linkMs);
    const applied = { seq, params_changed: ['greeting'], members_changed: false };
    for (const { node, machines } of seen) {
      expect([versionsOf(node), machines()]).toEqual([{ inForce: seq, stored: seq }, seq - 1]);
      expect(node.told('grove.payload-applied')).toEqual([applied]);
    }
    grove.advance(1_000);
    for (const { node, machines } of seen) {
      expect(machines()).toBe(seq);
      expect(node.told('grove.payload-applied')).toEqual([applied]);
      expect(node.told('grove.payload-received')).toHaveLength(node === leader ? 0 : 1);
    }
  });

  it('is in the state of a node’s machines as soon as a program reads that state', async () => {
    const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
    const seen: unknown[] = [];
    member.system.events.subscribe(null, (delivery) => {
      if (delivery.kind === 'event') seen.push([delivery.event.type, member.seq]);
      return true;
    });
    const seq = leader.seq + 1;
    await leader.set('greeting', 'kia ora');
    grove.advance(1_000);
    expect(seen).toEqual([
      ['grove.payload-received', seq],
      ['grove.payload-applied', seq],
    ]);
  });

  it('reaches apps that follow its params within a moment', async () => {
    const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
    const machines = machinesOf(member);
    await leader.set('greeting', 'kia ora');
    grove.advance(60 + linkMs);
    expect(machines()).toBe(leader.seq);
  });

  it('does not delay the next payload', async () => {
    const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
    const machines = machinesOf(member);
    const seq = leader.seq;
    for (const value of ['one', 'two', 'three']) {
      await leader.set('greeting', value);
      grove.advance(linkMs);
    }
    expect([versionsOf(member).stored, machines()]).toEqual([seq + 3, seq + 2]);
    expect(member.param('greeting')).toBe('three');
  });
});

// g[verify leader.answer-first]
describe('a leader that answers before it sends', () => {
  let leader: TestNode;
  let member: TestNode;
  /** The numbers that the leader had stored when it sent a `version` line. */
  let sent: (number | undefined)[];
  let seq: number;
  const nextTurn = () => new Promise((resolve) => setImmediate(resolve));

  beforeEach(async () => {
    [leader, member] = (await grove.formed(2, () => ({ afterAnswers }))) as [TestNode, TestNode];
    seq = leader.seq;
    sent = [];
    leader.transport.onSend = (line) => {
      if (Buffer.from(line).includes('"type":"version"')) sent.push(versionsOf(leader).stored);
    };
  });

  function set(value: string): Promise<SettledRequest> {
    const change: Change = { kind: 'params', set: [{ name: 'greeting', kind: 'text', value }], unset: [] };
    const wanted = { change, expectSeq: null, force: false, actor: operator };
    return leader.system.request({ type: 'publish', requestId: value, ...wanted });
  }

  it('has stored the payload at its answer, and sends it once, without waiting for a timer', async () => {
    await set('one');
    expect([versionsOf(leader).stored, sent]).toEqual([seq + 1, []]);
    await nextTurn();
    expect(sent).toEqual([seq + 1]);
    grove.advance(5_000);
    expect([sent, member.param('greeting')]).toEqual([[seq + 1], 'one']);
  });

  it('sends the payload once when a program reads its machines right after the answer', async () => {
    await set('one');
    expect([leader.seq, sent]).toEqual([seq + 1, [seq + 1]]);
    await nextTurn();
    grove.advance(5_000);
    expect(sent).toEqual([seq + 1]);
  });

  it('sends each payload before it stores the next one', async () => {
    await Promise.all([set('one'), set('two')]);
    await set('three');
    await nextTurn();
    grove.advance(5_000);
    expect([sent, member.param('greeting')]).toEqual([[seq + 1, seq + 2, seq + 3], 'three']);
  });

  it('sends the payload before it stops', async () => {
    await set('one');
    await leader.stop();
    grove.advance(5_000);
    expect([sent, member.param('greeting')]).toEqual([[seq + 1], 'one']);
  });
});

it('a payload reaches the machines at once while somebody follows their events', async () => {
  const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
  const machines = [machinesOf(leader), machinesOf(member)];
  for (const { system } of [leader, member]) system.follow();
  const seq = leader.seq + 1;
  await leader.set('greeting', 'kia ora');
  grove.advance(linkMs);
  expect(machines.map((read) => read())).toEqual([seq, seq]);
});

it('at most sixteen copies of a payload wait with it, and no other payload', async () => {
  const node = grove.node(1);
  await node.found();
  const { standing } = node.system;
  const payload = node.store.membership()?.signed;
  if (standing === null || payload === undefined) throw new Error('the node founded no grove');
  const shortWay = new ShortWay(node.clock, () => undefined);
  const told: string[] = [];
  const copy: VersionMessage = { type: 'version', payload: payload.payload, signature: payload.signature };
  const postpone = (message: VersionMessage) => shortWay.postponeCopy(message, () => told.push('copy'));
  shortWay.finish({}, { standing, news: [], announceMs: 30 }, () => told.push('payload'));
  expect(postpone({ ...copy, signature: 'ab'.repeat(64) })).toBe(false);
  expect(Array.from({ length: 17 }, () => postpone(copy))).toEqual([...Array(16).fill(true), false]);
  expect(told).toEqual([]);
  grove.advance(30);
  expect(told).toEqual(['payload', ...Array(16).fill('copy')]);
});

it('a payload that changes the members reaches the machines at once', async () => {
  const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
  const machines = [machinesOf(leader), machinesOf(member)];
  const seq = leader.seq + 1;
  await leader.change({ kind: 'invite', member: grove.node(3).member });
  grove.advance(linkMs);
  expect(machines.map((read) => read())).toEqual([seq, seq]);
});

describe('a subscriber that uses its node while it is told of an event', () => {
  let leader: TestNode;
  let member: TestNode;
  beforeEach(async () => {
    [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
    await leader.set('hail', 'first');
    grove.advance(1_000);
  });

  /** Calls `act` at the next event of this type. */
  function atNext({ system }: TestNode, type: string, act: () => void): void {
    const subscription = system.events.subscribe(null, (delivery) => {
      if (delivery.kind !== 'event' || delivery.event.type !== type) return true;
      subscription.close();
      act();
      return true;
    });
  }

  /** Requests a change without letting time pass. */
  function request(requestId: string, change: Change): Promise<SettledRequest> {
    return leader.system.request({
      type: 'publish',
      requestId,
      change,
      expectSeq: null,
      force: false,
      actor: operator,
    });
  }

  function setting(name: string, value: string): Change {
    return { kind: 'params', set: [{ name, kind: 'text', value }], unset: [] };
  }

  async function followHail(node: TestNode): Promise<void> {
    await create(node, appOf('web'));
    await map(node, 'web', 'greeting', 'hail');
    node.events.splice(0);
  }

  /** Lets the grove settle, and checks that both nodes reported these versions once each and hold the last one. */
  function expectPublished(seqs: readonly number[]): void {
    grove.advance(1_000);
    for (const node of [leader, member]) {
      const applied = node.told('grove.payload-applied').map(({ seq }) => Number(seq));
      expect(applied.filter((seq) => seq >= Math.min(...seqs))).toEqual(seqs);
      expect([node.seq, node.warnings, node.failures]).toEqual([seqs.at(-1), [], []]);
    }
  }

  it('reads the newest version when a command of an app ends right after a publish', async () => {
    await followHail(leader);
    leader.hooks.manner = () => ({ ms: 500 });
    const seq = leader.seq;
    await request('starts the command', setting('hail', 'second'));
    expect([leader.seq, leader.hooks.runs.length]).toEqual([seq + 1, 2]);
    grove.advance(495);
    const read: number[] = [];
    atNext(leader, 'OperationFinished', () => read.push(leader.seq));
    await request('just before its end', setting('other', 'one'));
    grove.advance(100);
    await request('afterwards', setting('other', 'two'));
    expect(read).toEqual([seq + 2]);
    expectPublished([seq + 1, seq + 2, seq + 3]);
  });

  it.each([
    ['short', 10],
    ['long', 9_000],
  ])('publishes the next version when a %s payload is applied', async (_, length) => {
    const seq = leader.seq;
    const answers: Promise<SettledRequest>[] = [];
    atNext(leader, 'grove.payload-applied', () => answers.push(request('inner', setting('ack', 'yes'))));
    answers.unshift(request('outer', setting('hail', 'x'.repeat(length))));
    expectPublished([seq + 1, seq + 2]);
    expect(await Promise.all(answers)).toMatchObject([
      { value: { seq: seq + 1 } },
      { value: { seq: seq + 2 } },
    ]);
  });

  it.each(['at once', 'later'])('invites a member when an app follows a param %s', async (when) => {
    await followHail(leader);
    if (when === 'at once') leader.system.follow();
    const seq = leader.seq;
    const answers: Promise<SettledRequest>[] = [];
    const invite: Change = { kind: 'invite', member: grove.node(3).member };
    atNext(leader, 'ParamSet', () => answers.push(request('inner', invite)));
    await request('outer', setting('hail', 'second'));
    expectPublished([seq + 1, seq + 2]);
    expect(await until(grove, Promise.all(answers))).toMatchObject([{ value: { seq: seq + 2 } }]);
  });

  it('stops the node, and the published change is answered as done', async () => {
    const seq = leader.seq;
    atNext(leader, 'grove.payload-applied', () => void leader.system.stop());
    await member.stop();
    grove.advance(1_000);
    expect(await leader.set('hail', 'second')).toMatchObject({ ok: true, value: { seq: seq + 1 } });
  });

  it('throws: the change is answered, others get the event, and the error is thrown from a timer', async () => {
    const seq = leader.seq;
    const seen: string[] = [];
    atNext(leader, 'grove.payload-applied', () => {
      throw new Error('a mistake of the subscriber');
    });
    atNext(leader, 'grove.payload-applied', () => seen.push('applied'));
    expect(await request('one', setting('hail', 'second'))).toMatchObject({ value: { seq: seq + 1 } });
    expect(seen).toEqual(['applied']);
    expect(() => grove.advance(1)).toThrow('a mistake of the subscriber');
    expectPublished([seq + 1]);
  });

  it('reads the state, and the events of the payload still come before those of apps', async () => {
    await followHail(member);
    atNext(member, 'grove.payload-received', () => member.seq);
    await leader.set('hail', 'second');
    grove.advance(linkMs);
    expect(member.events.slice(0, 2).map(({ type }) => type)).toEqual([
      'grove.payload-received',
      'grove.payload-applied',
    ]);
  });
});
