/**
 * `appMachine` as a program of 0.2.0 provides it: with the actors of the worker, and with `probeChange` and `awaitLink`. The machine
 * is today's chart. Its `provide` hands each source to the part that has it now.
 */

import {
  type AnyActorLogic,
  type AnyActorRef,
  type AnyEventObject,
  enqueueActions,
  sendParent,
  setup,
} from 'xstate';
import { phaseActions } from '../../actors/apps/phase-writer.ts';
import { recordStartActor } from '../../actors/apps/start-actor.ts';
import { actorOfEachNode, oncePerNode } from '../../actors/per-node.ts';
import { actorOfNode, actuatorName } from '../../machines/actor-of-node.ts';
import type { AppContext, ProbeInput } from '../../machines/apps/app-context.ts';
import type { ToHealth } from '../../machines/apps/app-events.ts';
import {
  noteChanged,
  noteChangeFailed,
  notePostponed,
  noteRecorded,
  noteRefused,
  noteVerdict,
  pauseMs,
} from '../../machines/apps/app-steps.ts';
import { phaseMachine } from '../../machines/apps/phase-machine.ts';
import { workerMachine } from '../../machines/apps/worker-machine.ts';
import { unprovidedActor } from '../../machines/unprovided.ts';
import { type ProbationPassed, timedPhaseOfCourse } from './app-course.ts';

type WorkerSources = Parameters<typeof workerMachine.provide>[0];
type DelayName = 'storeRetry' | 'operationRetry' | 'restAndSpread' | 'within' | 'holdFor';

interface ReleasedSources extends Pick<WorkerSources, 'actions' | 'guards'> {
  readonly actors?: WorkerSources['actors'] & {
    readonly [Name in 'probeChange' | 'awaitLink']?: AnyActorLogic;
  };
  readonly delays?: { readonly [Name in DelayName]?: number | ((args: { context: AppContext }) => number) };
}

type AppMachine = { provide(sources: ReleasedSources): AppMachine } & typeof phaseMachine;

/** Stands in for the health actor, which such a program does not have: it runs `probeChange` during each probation. */
const probingMachine = setup({
  types: { context: {} as ProbeInput, events: {} as ToHealth | ProbationPassed, input: {} as ProbeInput },
  actors: { probeChange: unprovidedActor<ProbeInput>('probeChange') },
  guards: { isProbation: ({ event }) => event.type === 'health.pace' && event.pace === 'probation' },
}).createMachine({
  id: 'health',
  context: ({ input }) => input,
  initial: 'resting',
  states: {
    resting: { on: { 'health.pace': { guard: 'isProbation', target: 'probing' } } },
    probing: {
      invoke: { src: 'probeChange', id: 'probe', input: ({ context }) => context },
      on: {
        'health.pace': [{ guard: 'isProbation' }, { target: 'resting' }],
        'probation.expired': 'resting',
        'probation.passed': { actions: sendParent({ type: 'probes.passed' }) },
      },
    },
  },
});

/** A program's own actors answer with `course`, where today's have `timedPhase`. */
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
    enqueueActions<AppContext, AnyEventObject, undefined>(({ context, event, enqueue }) => {
      const answer =
        event.course === undefined ? event : { ...event, timedPhase: timedPhaseOfCourse(event.course) };
      const { changes, effects } = step(context, answer as never);
      enqueue.assign(changes);
      for (const effect of effects) enqueue.sendTo(actorOfNode(actuatorName), effect);
    }),
  ]),
);

export const appMachine: AppMachine = providedWith({});

function providedWith(sources: ReleasedSources): AppMachine {
  const { actors = {}, delays = {} } = sources;
  const { probeChange = unprovidedActor('probeChange'), awaitLink = unprovidedActor('awaitLink') } = actors;
  const delayOf = (name: DelayName, context: AppContext) =>
    typeof delays[name] === 'function' ? delays[name]({ context }) : delays[name];
  const worker = workerMachine.provide({
    ...sources,
    actions: { ...takingCourse, ...sources.actions },
    actors: { recordStart: actorOfEachNode(recordStartActor), ...actors },
    delays: {
      ...delays,
      pause: ({ context }) => delayOf(pauseName(context), context) ?? pauseMs(context) ?? 0,
    },
  });
  const health: AnyActorLogic = probingMachine.provide({ actors: { probeChange } });
  const chart = phaseMachine.provide({
    actions: phaseActions(oncePerNode(({ ports, log }) => ({ apps: ports.store.apps, log }))),
    actors: { worker, health: health as never, awaitRetry: awaitLink },
    delays: { within: ({ context, self }) => delayOf('within', workerContextOf(self)) ?? context.withinMs },
  });
  const provide = (more: ReleasedSources) =>
    providedWith({
      actors: { ...actors, ...more.actors },
      delays: { ...delays, ...more.delays },
      actions: { ...sources.actions, ...more.actions },
      guards: { ...sources.guards, ...more.guards },
    });
  return Object.assign(chart, { provide });
}

function workerContextOf(app: AnyActorRef): AppContext {
  return app.getSnapshot().children.worker.getSnapshot().context;
}

/** The released name of the delay that the worker's `pause` stands for. */
function pauseName({ waitMs, failed }: AppContext): DelayName {
  if (waitMs !== null) return 'restAndSpread';
  return failed ? 'operationRetry' : 'holdFor';
}
