/** Programs that use their node from within a subscription to its events. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { SettledRequest } from '../../../actors/index.ts';
import type { Change } from '../../../src/node/protocol/types.ts';
import { appOf, create, map } from '../../deploy/apps/actors/app-fixture.ts';
import { operator, TestGrove, type TestNode, until } from '../test-grove.ts';

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove();
});
afterEach(() => grove.close());

const linkMs = 5;

describe('a subscriber that uses its node while it handles an event', () => {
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

  /**
   * Lets the grove settle, and checks that both nodes reported these versions once each and hold the last
   * one.
   */
  function expectPublished(seqs: readonly number[]): void {
    grove.advance(1_000);
    for (const node of [leader, member]) {
      const applied = node.eventsOfType('grove.payload-applied').map(({ seq }) => Number(seq));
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

  it('invites a member when an app follows a param', async () => {
    await followHail(leader);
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

  it('sees an app get its value before any time passes after the payload', async () => {
    await followHail(member);
    const moments: number[] = [];
    for (const type of ['grove.payload-applied', 'ParamSet'])
      atNext(member, type, () => moments.push(member.clock.now()));
    await leader.set('hail', 'second');
    grove.advance(1_000);
    expect(moments).toEqual([expect.any(Number), moments[0]]);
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
