/**
 * What the flight recorder stores of XState's inspection events, how many entries it keeps, and that it never
 * fails the machines.
 */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createActor, fromCallback, sendParent, setup } from 'xstate';
import { systemClock } from '../../src/daemon/system-ports.ts';
import type { MachineRecord, Past } from '../../src/inspector/contract.ts';
import {
  FlightRecorder,
  type Inspectable,
  type InspectionObserver,
} from '../../src/inspector/feed/flight-recorder.ts';
import { failuresKept, pastBytesMax, recordBytesMax, recordsKept } from '../../src/inspector/limits.ts';

const child = setup({ types: { events: {} as { type: 'ask' } } }).createMachine({
  id: 'child',
  on: { ask: { actions: sendParent({ type: 'answered' }) } },
});

const guest = setup({}).createMachine({
  id: 'guest',
  initial: 'arriving',
  states: { arriving: { always: 'greeting' }, greeting: { entry: sendParent({ type: 'answered' }) } },
});

function mistake(): never {
  throw new RangeError('a secret value');
}

const parent = setup({
  types: {
    events: {} as
      | { type: 'go' | 'publish' | 'payload.verified' }
      | { type: 'answered' | 'crash' }
      | { type: 'payload.rejected'; reason: string; secret: string }
      | { type: 'count'; seq: number; secret: string },
  },
  actors: { child, guest, brittle: fromCallback(mistake) },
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
        crash: 'crashing',
      },
    },
    asking: {
      entry: ({ self }) => self.getSnapshot().children.child?.send({ type: 'ask' }),
      on: { answered: 'done' },
    },
    crashing: { invoke: { src: 'brittle', id: 'brittle', onError: 'waiting' } },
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

it('the recorder keeps the last publish after newer records have filled its ring', () => {
  const { actor, recorder } = record();
  actor.send({ type: 'publish' });
  actor.send({ type: 'payload.verified' });
  const publish = recorder.past().records;
  expect(publish[0]).toMatchObject({ event: { type: 'publish' } });
  for (let seq = 0; seq < recordsKept; seq += 1) actor.send({ type: 'count', seq, secret: '' });
  expect(recorder.past().records.slice(0, publish.length)).toEqual(publish);
});

describe('the past that a page gets', () => {
  const story = ({ records }: Past) =>
    records.flatMap((one) => (one.kind === 'event' ? one.event.type : one.kind === 'gap' ? 'gap' : []));

  it('lists each record before and after the last publish once, and a gap only for missing records', () => {
    vi.useFakeTimers({ toFake: ['Date'] });
    onTestFinished(() => void vi.useRealTimers());
    const { actor, recorder } = record();
    const count = () => actor.send({ type: 'count', seq: 1, secret: '' });
    count();
    expect(story(recorder.past())).toEqual(['count']);
    actor.send({ type: 'publish' });
    actor.send({ type: 'payload.verified' });
    vi.advanceTimersByTime(1_000);
    count();
    expect(story(recorder.past())).toEqual(['count', 'publish', 'payload.verified', 'count']);
    actor.send({ type: 'payload.rejected', reason: 'late', secret: '' });
    for (let sent = 0; sent < recordsKept; sent += 1) count();
    actor.send({ type: 'go' });
    const later = story(recorder.past()).filter((type) => type !== 'count');
    expect(later.join(' ')).toBe('gap publish payload.verified payload.rejected gap go ask answered');
  });

  it('has the newest failures of each kind, after routine and other failures have filled the ring', () => {
    const { actor, recorder } = record();
    actor.send({ type: 'crash' });
    for (let sent = 0; sent < 2 * failuresKept; sent += 1)
      actor.send({ type: 'payload.rejected', reason: 'late', secret: '' });
    for (let seq = 0; seq < recordsKept; seq += 1) actor.send({ type: 'count', seq, secret: '' });
    const past = recorder.past();
    const rejections = Array.from({ length: failuresKept }, () => 'payload.rejected');
    expect(story(past).filter((type) => type !== 'count' && type !== 'gap')).toEqual([
      'xstate.error.actor.brittle',
      ...rejections,
    ]);
    expect(story(past).slice(0, 3)).toEqual(['gap', 'xstate.error.actor.brittle', 'gap']);
    expect(past.actors.map(({ name }) => name)).toContain('brittle');
  });

  it('has the step in which an app failed, after routine has filled the ring', () => {
    const app = setup({}).createMachine({
      id: 'app',
      initial: 'probation',
      states: { probation: { on: { 'probation.failed': 'undoing' } }, undoing: {} },
    });
    const actor = createActor(app).start();
    const idle = () => {};
    const recorder = new FlightRecorder(actor as unknown as Inspectable, systemClock, idle, idle, mistake);
    actor.send({ type: 'probation.failed' });
    for (let sent = 0; sent < recordsKept; sent += 1) actor.send({ type: 'tick' });
    const [, step] = recorder.past().records;
    expect(step).toMatchObject({ value: 'undoing', transitions: [{ event: 'probation.failed' }] });
  });

  it('goes on after a dial attempt has failed at its creation', () => {
    const failures: unknown[] = [];
    const broken = setup({}).createMachine({ id: 'dialAttempt', context: mistake });
    const dialling = setup({ actors: { broken } }).createMachine({
      initial: 'idle',
      states: {
        idle: { on: { go: 'dialling' } },
        dialling: { invoke: { src: 'broken', id: 'dial', onError: 'idle' } },
      },
    });
    const actor = createActor(dialling).start();
    const idle = () => {};
    const recorder = new FlightRecorder(actor as unknown as Inspectable, systemClock, idle, idle, (error) =>
      failures.push(error),
    );
    actor.send({ type: 'go' });
    expect([failures, story(recorder.past())]).toEqual([[], ['go', 'xstate.error.actor.dial']]);
  });

  it('is bounded in bytes', () => {
    const { actor, recorder } = record();
    const rejected = { type: 'payload.rejected', reason: 'x'.repeat(200), secret: '' } as const;
    for (let sent = 0; sent < recordsKept; sent += 1) actor.send(rejected);
    expect(JSON.stringify(recorder.past().records).length).toBeLessThan(pastBytesMax + 2 * recordBytesMax);
  });

  it('names an actor that has failed, with its error’s class, and has the reason of a refusal', () => {
    const { actor, recorder } = record();
    actor.send({ type: 'crash' });
    actor.send({ type: 'payload.rejected', reason: 'signature_invalid', secret: 'a secret value' });
    const past = recorder.past();
    const [, failed, rejected] = past.records.filter((one) => one.kind === 'event');
    expect(failed?.event).toMatchObject({ actorId: 'brittle', error_class: 'RangeError' });
    expect(past.actors.find(({ id }) => id === failed?.from)).toMatchObject({
      name: 'brittle',
      parent: actor.sessionId,
    });
    expect(rejected?.event).toMatchObject({ reason: 'signature_invalid' });
    expect(JSON.stringify(past)).not.toContain('a secret value');
  });
});
