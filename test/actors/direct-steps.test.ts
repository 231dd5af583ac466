/** Direct steps give the results of XState's interpreter, and leave to it what they cannot do. */
import fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import {
  and,
  assign,
  createActor,
  enqueueActions,
  fromCallback,
  SimulatedClock,
  StateMachine,
  setup,
} from 'xstate';
import { withDirectSteps } from '../../actors/direct-steps/index.ts';
import { trackInspectors } from '../../actors/inspected.ts';
import { TestGrove, type TestNode } from './test-grove.ts';

afterEach(() => {
  vi.restoreAllMocks();
});

const simple = ['count', 'tell', 'later', 'cancel', 'any.thing', 'unknown', 'rest', 'wake'];
const others = ['double', 'spawn', 'now', 'combined', 'nest', 'again', 'fail', 'end'];

/** A chart with each kind of transition and action. The machine writes each action to `log`. */
function chartOf(log: string[]) {
  const note = (what: string) => ({ type: 'note', params: { what } }) as const;
  return setup({
    types: { context: {} as { count: number; name: string } },
    actors: { child: fromCallback(({ receive }) => receive(({ type }) => void log.push(`child ${type}`))) },
    guards: { isOdd: ({ context }) => context.count % 2 === 1, isHigh: ({ context }) => context.count > 5 },
    delays: { soon: ({ context }) => 5 + context.count },
    actions: {
      note: ({ context }, params) => void log.push(`${JSON.stringify(params)} ${context.count}`),
      count: assign(({ context }) => ({ count: context.count + 1 })),
      reset: assign({ count: 0, name: 'reset' }),
      double: assign({ count: ({ context }) => context.count * 2 }),
      tell: enqueueActions(({ enqueue }) => {
        enqueue.assign({ name: 'told' });
        enqueue.sendTo('child', ({ context }) => ({ type: context.name }));
        enqueue.emit({ type: 'told' });
      }),
      later: enqueueActions(({ enqueue }) =>
        enqueue.raise({ type: 'count' }, { id: 'timer', delay: 'soon' }),
      ),
      cancel: enqueueActions(({ enqueue }) => enqueue.cancel('timer')),
      now: enqueueActions(({ enqueue }) => enqueue.raise({ type: 'count' })),
      spawn: enqueueActions(({ context, enqueue }) =>
        enqueue.spawnChild('child', { id: `child${context.count}` }),
      ),
      fail: () => {
        throw new Error('an action failed');
      },
    },
  }).createMachine({
    context: { count: 0, name: '' },
    invoke: { src: 'child', id: 'child' },
    initial: 'awake',
    on: {
      count: { actions: [note('before'), 'count', note('after')] },
      tell: { actions: ['tell', note('telling')] },
      later: { actions: 'later' },
      cancel: { actions: 'cancel' },
      'any.*': { actions: note('any') },
      double: { actions: 'double' },
      spawn: { actions: [note('spawning'), 'tell', 'spawn'] },
      now: { actions: [note('raising'), 'now'] },
      combined: { guard: and([({ context }) => context.count > 2]), actions: 'reset' },
    },
    states: {
      awake: {
        exit: note('exit'),
        always: { guard: 'isHigh', target: 'resting', actions: 'reset' },
        on: {
          'any.thing': { guard: 'isOdd', actions: note('odd') },
          rest: { target: 'resting', actions: 'count' },
          again: { target: 'awake', reenter: true },
          nest: 'nested',
        },
      },
      resting: { entry: note('entry'), on: { wake: 'awake', tell: {} } },
      nested: {
        initial: 'inner',
        after: { soon: 'awake' },
        on: { end: 'over' },
        states: {
          inner: { on: { fail: { actions: ['tell', 'fail'] }, '*': { guard: 'isOdd', actions: 'count' } } },
        },
      },
      over: { type: 'final' },
    },
  });
}

function played(types: readonly string[], wrap: typeof withDirectSteps): readonly string[] {
  const log: string[] = [];
  const clock = new SimulatedClock();
  const actor = createActor(wrap(chartOf(log)), { clock });
  actor.on('*', ({ type }) => log.push(`emitted ${type}`));
  actor.subscribe({
    next: (snapshot) => log.push(JSON.stringify(snapshot)),
    error: (error) => log.push(String(error)),
  });
  actor.start();
  for (const type of types) {
    if (actor.getSnapshot().status === 'active') actor.send({ type });
    clock.increment(2);
  }
  return log;
}

/** Returns a function that lists the events for which the interpreter has searched transitions. */
function watchInterpreter(): () => readonly string[] {
  const search = vi.spyOn(StateMachine.prototype, 'getTransitionData');
  return () => search.mock.calls.map(([, event]) => event.type);
}

describe('direct steps', () => {
  it('give the snapshots, actions, events and errors of the interpreter in the same order', () => {
    const events = fc.array(fc.constantFrom(...simple, ...others), { minLength: 20, maxLength: 60 });
    fc.assert(
      fc.property(events, (types) => {
        expect(played(types, withDirectSteps)).toEqual(played(types, (machine) => machine));
      }),
      { numRuns: 300 },
    );
  });

  it('take simple transitions, and leave the others to the interpreter', () => {
    const interpreted = watchInterpreter();
    played([...simple, 'spawn', 'nest'], withDirectSteps);
    expect(interpreted()).toEqual(['spawn', 'nest']);
  });

  it('are not taken until the last inspector has left', () => {
    const actor = createActor(withDirectSteps(chartOf([]))).start();
    trackInspectors(actor.system, false);
    const interpreted = watchInterpreter();
    const [first, second] = [actor.system.inspect(() => {}), actor.system.inspect(() => {})];
    first.unsubscribe();
    first.unsubscribe();
    actor.send({ type: 'count' });
    second.unsubscribe();
    actor.send({ type: 'tell' });
    expect(interpreted()).toEqual(['count']);
  });

  it('take every event of an ordinary publish, with its announcements and reports', async ({
    onTestFinished,
  }) => {
    const grove = new TestGrove();
    onTestFinished(() => grove.close());
    const [leader, member] = (await grove.formed(3)) as [TestNode, TestNode];
    grove.advance(5_000);
    const interpreted = watchInterpreter();
    await leader.set('greeting', 'kia ora');
    grove.advance(2_000);
    expect([member.param('greeting'), interpreted()]).toEqual(['kia ora', []]);
  });
});
