/**
 * `appMachine` as a program of 0.2.0 provides it: with the actors of the worker, and with `probeChange` and `awaitLink`.
 *
 * A program's own actors write the phase themselves, and answer with a `course`. So this chart cannot enforce transitions as a node's
 * does. It runs today's worker, and enters the state that the answer names.
 */

import {
  type AnyActorLogic,
  type AnyActorRef,
  type AnyEventObject,
  type AnyStateMachine,
  and,
  createMachine,
  enqueueActions,
  forwardTo,
  not,
  sendTo,
  stateIn,
} from 'xstate';
import { phaseActions } from '../../actors/apps/phase-writer.ts';
import { recordStartActor } from '../../actors/apps/start-actor.ts';
import { actorOfEachSystem, oncePerNode } from '../../actors/per-node.ts';
import { actorOfNode, actuatorName } from '../../machines/actor-of-node.ts';
import type { AppSeed } from '../../machines/apps/app-events.ts';
import type { phaseMachine } from '../../machines/apps/phase-machine.ts';
import type { AppContext as WorkerContext } from '../../machines/apps/worker-context.ts';
import { workerMachine } from '../../machines/apps/worker-machine.ts';
import { pauseMs } from '../../machines/apps/worker-steps.ts';
import { appDelays } from '../../machines/delays.ts';
import { unprovidedActor } from '../../machines/unprovided.ts';
import { type RegistryParts, registryParts } from './app-actors.ts';
import type { AppContext } from './app-context.ts';
import { courseOfTimedPhase, timedPhaseOfCourse } from './app-course.ts';
import {
  noteChanged,
  noteChangeFailed,
  notePostponed,
  noteRecorded,
  noteRefused,
  noteVerdict,
} from './app-steps.ts';

type WorkerSources = Parameters<typeof workerMachine.provide>[0];
type DelayName = 'storeRetry' | 'operationRetry' | 'restAndSpread' | 'within' | 'holdFor';

interface ReleasedSources extends Pick<WorkerSources, 'actions' | 'guards'> {
  readonly actors?: WorkerSources['actors'] & {
    readonly [Name in 'probeChange' | 'awaitLink']?: AnyActorLogic;
  };
  readonly delays?: { readonly [Name in DelayName]?: number | ((args: { context: AppContext }) => number) };
}

type AppMachine = { provide(sources: ReleasedSources): AppMachine } & typeof phaseMachine;

const stateByCourse = {
  probation: 'probation',
  undo: 'undoing',
  baking: 'baking',
  promoted: 'promoted',
  'rolled-back': 'undone',
  held: 'held',
} as const;
const states = [...Object.values(stateByCourse), 'settled', 'changing', 'failing'];

const judge = (verdict: string) => sendTo('worker', { type: 'verdict.reached', verdict });
const input = ({ context }: { readonly context: { readonly seed: AppSeed } }) => ({ app: context.seed.app });

const chart: AnyStateMachine = createMachine({
  types: { context: {} as { readonly seed: AppSeed }, input: {} as AppSeed },
  id: 'app',
  context: ({ input: seed }) => ({ seed }),
  invoke: { src: 'worker', id: 'worker', input: ({ context }) => context.seed },
  on: {
    'app.request': { actions: forwardTo('worker') },
    'app.work': { actions: forwardTo('worker') },
    'step.proposed': { actions: 'storeStep' },
    'files.differ': { actions: 'storeFinding' },
    'templates.seen': { actions: 'storeFinding' },
    'operation.began': '.changing',
    'worker.rested': states.map((state) => ({
      guard: and([({ event }) => stateAfter(event) === state, not(stateIn(state))]),
      target: `.${state}`,
    })),
  },
  initial: 'settled',
  states: {
    ...Object.fromEntries(states.map((state) => [state, {}])),
    probation: {
      invoke: { src: 'probeChange', id: 'probe', input },
      on: { 'probation.passed': { actions: 'judgeGood' } },
      after: { within: { actions: 'judgeBad' } },
    },
    undone: {
      invoke: { src: 'awaitLink', id: 'awaitLink', input },
      on: { 'link.back': { actions: sendTo('worker', { type: 'app.work', params: [] }) } },
    },
  },
});

function stateAfter({ timedPhase, failed }: AnyEventObject): string {
  const course = timedPhase ? courseOfTimedPhase(timedPhase) : null;
  if (failed && course?.kind !== 'probation') return 'failing';
  return course === null ? 'settled' : stateByCourse[course.kind];
}

/** Actions that keep both `course` and `timedPhase` in the context. An event's own `timedPhase` wins, because it is more precise. */
const takingCourse = Object.fromEntries(
  Object.entries({
    noteChanged,
    notePostponed,
    noteRefused,
    noteChangeFailed,
    noteRecorded,
    noteVerdict,
  }).map(([name, step]) => [
    name,
    enqueueActions<WorkerContext, AnyEventObject, undefined>(({ context, event, enqueue }) => {
      const { changes, effects } = step(withCourse(context), event as never);
      enqueue.assign({
        ...changes,
        timedPhase: event.timedPhase ?? timedPhaseOfCourse(changes.course ?? null),
      });
      for (const effect of effects) enqueue.sendTo(actorOfNode(actuatorName), effect);
    }),
  ]),
);

const partsOfNode = oncePerNode<RegistryParts>((resources) => resources);
const partsOf = (system: AnyActorRef['system']) => registryParts.get(system) ?? partsOfNode(system);
const storing = phaseActions(
  (system) => ({ apps: partsOf(system).ports.store.apps, log: partsOf(system).log }),
  () => [],
);
const recordStart = actorOfEachSystem((system) => recordStartActor(partsOf(system)));

export const appMachine: AppMachine = providedWith({});

function providedWith(sources: ReleasedSources): AppMachine {
  const { actors = {}, delays = {} } = sources;
  const { probeChange = unprovidedActor('probeChange'), awaitLink = unprovidedActor('awaitLink') } = actors;
  const delayOf = (name: DelayName, context: WorkerContext) =>
    typeof delays[name] === 'function' ? delays[name]({ context: withCourse(context) }) : delays[name];
  const worker = workerMachine.provide({
    ...sources,
    actions: { ...takingCourse, ...sources.actions },
    actors: { recordStart, ...actors },
    delays: {
      storeRetry: ({ context }) => delayOf('storeRetry', context) ?? appDelays.storeRetry,
      pause: ({ context }) => delayOf(pauseName(context), context) ?? pauseMs(context) ?? 0,
    },
  });
  const provided = chart.provide({
    actions: { ...storing, judgeGood: judge('good'), judgeBad: judge('bad') },
    actors: { worker, probeChange, awaitLink },
    delays: {
      within: ({ event, self }) => delayOf('within', workerContextOf(self)) ?? event.timedPhase.probationMs,
    },
  });
  const provide = (more: ReleasedSources) =>
    providedWith({
      actors: { ...actors, ...more.actors },
      delays: { ...delays, ...more.delays },
      actions: { ...sources.actions, ...more.actions },
      guards: { ...sources.guards, ...more.guards },
    });
  return Object.assign(provided as typeof phaseMachine, { provide });
}

function withCourse(context: WorkerContext): AppContext {
  return { course: null, ...context };
}

function workerContextOf(app: AnyActorRef): WorkerContext {
  return app.getSnapshot().children.worker.getSnapshot().context;
}

/** The released name of the delay that the worker's `pause` stands for. */
function pauseName({ waitMs, failed }: WorkerContext): DelayName {
  if (waitMs !== null) return 'restAndSpread';
  return failed ? 'operationRetry' : 'holdFor';
}
