/**
 * What the flight recorder stores of XState's inspection events, how many entries it keeps, and that it never fails
 * the machines.
 */
import { describe, expect, it } from 'vitest';
import { createActor, sendParent, setup } from 'xstate';
import { systemClock } from '../../src/daemon/system-ports.ts';
import type { MachineRecord } from '../../src/inspector/contract.ts';
import {
  FlightRecorder,
  type Inspectable,
  type InspectionObserver,
} from '../../src/inspector/feed/flight-recorder.ts';
import { recordsKept } from '../../src/inspector/limits.ts';

const child = setup({ types: { events: {} as { type: 'ask' } } }).createMachine({
  id: 'child',
  on: { ask: { actions: sendParent({ type: 'answered' }) } },
});

const guest = setup({}).createMachine({
  id: 'guest',
  initial: 'arriving',
  states: { arriving: { always: 'greeting' }, greeting: { entry: sendParent({ type: 'answered' }) } },
});

const parent = setup({
  types: {
    events: {} as
      | { type: 'go' | 'publish' | 'payload.verified' }
      | { type: 'answered' }
      | { type: 'count'; seq: number; secret: string },
  },
  actors: { child, guest },
  guards: { never: () => false },
}).createMachine({
  id: 'parent',
  invoke: { src: 'child', id: 'child' },
  initial: 'waiting',
  states: {
    waiting: {
      on: {
        go: [{ guard: 'never', target: 'done' }, { target: 'asking' }],
        count: {},
      },
    },
    asking: {
      entry: ({ self }) => self.getSnapshot().children.child?.send({ type: 'ask' }),
      on: { answered: 'done' },
    },
    done: { always: 'resting' },
    resting: { on: { go: 'hosting' } },
    hosting: { invoke: { src: 'guest', id: 'guest' } },
  },
});

function record(observer: InspectionObserver = () => {}) {
  const failures: unknown[] = [];
  const actor = createActor(parent, { id: 'parent' }).start();
  const recorder = new FlightRecorder(
    actor as unknown as Inspectable,
    systemClock,
    observer,
    () => {},
    (error) => failures.push(error),
  );
  const records = () =>
    Array.from(
      { length: recorder.next - recorder.oldest },
      (_, index) => JSON.parse(recorder.json(recorder.oldest + index) ?? 'null') as MachineRecord,
    );
  return { actor, recorder, records, failures };
}

describe('the flight recorder', () => {
  it('notes each event with its sender and each step with the transitions it took', () => {
    const { actor, records } = record();
    actor.send({ type: 'go' });
    const steps = records().flatMap((one) =>
      one.kind === 'step' && one.actor === actor.sessionId ? [one.value, ...one.transitions] : [],
    );
    expect(steps).toEqual([
      'asking',
      { from: 'waiting', event: 'go', index: 1, to: ['asking'] },
      'resting',
      { from: 'asking', event: 'answered', index: 0, to: ['done'] },
      { from: 'done', event: '', index: 0, to: ['resting'] },
    ]);
    const events = records().flatMap((one) => (one.kind === 'event' ? [one] : []));
    expect(events.map(({ event }) => event.type)).toEqual(['go', 'ask', 'answered']);
    expect(events[2]?.from).toBe(events[1]?.to);
  });

  // w[verify view.sequence]
  it('notes a state after the event that led to it, and before all that its actions cause', () => {
    const { actor, records } = record();
    actor.send({ type: 'go' });
    actor.send({ type: 'go' });
    const story = records().flatMap((one) => {
      if (one.kind === 'step') return typeof one.value === 'string' ? `(${one.value})` : [];
      return one.kind === 'event' ? one.event.type : one.kind;
    });
    expect(story.join(' ')).toBe(
      'go (asking) ask answered (resting) go (hosting) started (greeting) answered (hosting)',
    );
  });

  it('notes that an actor ended', () => {
    const { actor, records } = record();
    actor.stop();
    expect(records().filter(({ kind }) => kind === 'ended')).toContainEqual(
      expect.objectContaining({ actor: actor.sessionId, status: 'stopped' }),
    );
  });

  it('keeps a fixed number of entries, and nothing an event carries unless somebody reads along', () => {
    const { actor, recorder, records } = record();
    const count = { type: 'count', seq: 7, secret: 'x' } as const;
    for (let sent = 0; sent < recordsKept; sent += 1) actor.send(count);
    expect(recorder.next).toBeGreaterThan(recordsKept);
    expect(recorder.next - recorder.oldest).toBe(recordsKept);
    expect(recorder.json(recorder.oldest - 1)).toBeNull();
    expect(recorder.json(recorder.next)).toBeNull();
    const last = () =>
      records()
        .flatMap((one) => (one.kind === 'event' ? [one.event] : []))
        .at(-1);
    expect(last()).toEqual({ type: 'count' });
    recorder.detailed = true;
    actor.send(count);
    expect(last()).toEqual({ type: 'count', seq: 7, hidden: ['secret'] });
  });

  // w[verify feed.harmless]
  it('that fails stops watching and says so once, and the actors go on', () => {
    const { actor, failures } = record(() => {
      throw new Error('a mistake');
    });
    actor.send({ type: 'go' });
    expect(actor.getSnapshot()).toMatchObject({ status: 'active', value: 'resting' });
    expect(failures).toEqual([new Error('a mistake')]);
  });

  it('leaves the machines to themselves once it is closed', () => {
    const { actor, recorder } = record();
    recorder.close();
    actor.send({ type: 'go' });
    expect(recorder.next).toBe(0);
  });
});

// w[verify view.last-publish]
it('the recorder keeps the last publish after newer records have filled its ring', () => {
  const { actor, recorder } = record();
  actor.send({ type: 'publish' });
  expect(recorder.lastPublish()).toEqual([]);
  actor.send({ type: 'payload.verified' });
  const publish = recorder.lastPublish();
  expect(publish[0]).toMatchObject({ event: { type: 'publish' } });
  for (let seq = 0; seq < recordsKept; seq += 1) actor.send({ type: 'count', seq, secret: '' });
  expect(recorder.lastPublish().slice(0, publish.length)).toEqual(publish);
});
