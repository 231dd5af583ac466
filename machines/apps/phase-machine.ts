/**
 * One app of this node, in the phases through which a state is put in force, judged, and undone if it does not work. The app has
 * two actors. Its worker decides, runs and stores one thing at a time, and its health actor runs the checks and keeps their record.
 * The phase sets the pace of the checks, and says what their result leads to.
 *
 * A phase must survive a power cut, so the store has the last word: `src/apps/rules/app-decisions.ts` decides, and the chart moves
 * when the worker has stored the step. Each guard asks whether its arrow leads to the stored phase. Where no arrow does, as when
 * newer values end a probation, the app starts over from `settled`. A node that starts finds its phase along the same arrows.
 */
import { and, not, or, setup, stateIn } from 'xstate';
import { expectType } from '../changes.ts';
import { unprovidedActor } from '../unprovided.ts';
import type { LinkBack, ProbeInput } from './app-context.ts';
import type {
  ActuatorToApp,
  AppPhaseName,
  AppSeed,
  HealthPace,
  HealthToApp,
  PhaseReached,
  ToHealth,
} from './app-events.ts';
import { workerMachine } from './worker-machine.ts';

export interface PhaseContext extends Omit<PhaseReached, 'type'> {
  readonly seed: AppSeed;
  /** From the health actor's record, for the inspector. Null for an app without a health check. */
  readonly checks: { readonly health: string; readonly recentFailures: number } | null;
}

type PhaseEvent = ActuatorToApp | PhaseReached | HealthToApp | LinkBack;

/** The checks pause while steps run, because a service that restarts fails them. */
const paces: { readonly [Phase in AppPhaseName]: HealthPace } = {
  settled: 'routine',
  changing: 'paused',
  repairing: 'paused',
  probation: 'probation',
  baking: 'routine',
  promoted: 'routine',
  undoing: 'paused',
  undone: 'routine',
  failing: 'routine',
  held: 'paused',
};

/** The guard of an arrow from which these phases are reached. */
function leadsTo(...goals: readonly AppPhaseName[]) {
  return ({ context }: { readonly context: PhaseContext }) => goals.includes(context.phase);
}

const isAtStoredPhase = or(
  Object.keys(paces).map((phase) => and([({ context }) => context.phase === phase, stateIn(phase)])),
);

const base = setup({
  types: {
    context: {} as PhaseContext,
    events: {} as PhaseEvent,
    input: {} as AppSeed,
  },
  actors: {
    worker: workerMachine,
    health: unprovidedActor<ProbeInput, ToHealth>('health'),
    awaitRetry: unprovidedActor<ProbeInput>('awaitRetry'),
  },
  guards: {
    wantsNewState: leadsTo('changing', 'probation', 'baking', 'promoted', 'undoing', 'undone'),
    needsRepair: leadsTo('repairing'),
    needsNoProbation: leadsTo('settled'),
    changeHasRun: leadsTo('probation', 'baking', 'promoted'),
    repairHasRun: leadsTo('probation'),
    undoHasRun: leadsTo('probation', 'undone'),
    stepFailed: leadsTo('undoing', 'undone'),
    passed: leadsTo('settled'),
    passedInTrial: leadsTo('baking', 'promoted'),
    undoPassed: leadsTo('undone'),
    changeFailed: leadsTo('undoing'),
    lastGoodFailed: leadsTo('failing'),
    trialPromoted: leadsTo('promoted'),
    turnedUnhealthy: leadsTo('undoing'),
    isLastGoodNow: leadsTo('settled'),
    undoIsRetried: leadsTo('undoing'),
    runFailed: and([leadsTo('failing'), not(stateIn('failing'))]),
    isHeldOrStopped: and([leadsTo('held'), not(stateIn('held'))]),
    startsOver: not(isAtStoredPhase),
  },
  delays: { within: ({ context }) => context.withinMs },
});

export const phaseMachine = base
  .extend({
    actions: {
      passToWorker: base.sendTo('worker', ({ event }) => event),
      wakeWorker: base.sendTo('worker', { type: 'app.work', params: [] }),
      judgeGood: base.sendTo('worker', { type: 'verdict.reached', verdict: 'good' }),
      judgeBad: base.sendTo('worker', { type: 'verdict.reached', verdict: 'bad' }),
      endProbes: base.sendTo('health', { type: 'probation.expired' }),
      setPace: base.sendTo('health', ({ context }) => ({ type: 'health.pace', pace: paces[context.phase] })),
      notePhase: base.assign(({ event }) => {
        const { phase, withinMs } = expectType(event, 'phase.reached');
        return { phase, withinMs };
      }),
      noteHealth: base.assign(({ event }) => {
        const { health, recentFailures } = expectType(event, 'health.changed');
        return { checks: { health, recentFailures } };
      }),
    },
  })
  .createMachine({
    id: 'app',
    context: ({ input }) => ({ seed: input, phase: 'settled', withinMs: 0, checks: null }),
    invoke: [
      { src: 'health', id: 'health', input: ({ context }) => ({ app: context.seed.app }) },
      { src: 'worker', id: 'worker', input: ({ context }) => context.seed },
    ],
    on: {
      'app.request': { actions: 'passToWorker' },
      'app.work': { actions: 'passToWorker' },
      'phase.reached': { actions: ['notePhase', 'setPace'] },
      'health.changed': { actions: 'noteHealth' },
    },
    always: [
      { guard: 'runFailed', target: '.failing' },
      { guard: 'isHeldOrStopped', target: '.held' },
      { guard: 'startsOver', target: '.settled' },
    ],
    initial: 'settled',
    states: {
      settled: {
        always: [
          { guard: 'wantsNewState', target: 'changing' },
          { guard: 'needsRepair', target: 'repairing' },
        ],
      },
      changing: {
        always: [
          { guard: 'changeHasRun', target: 'probation' },
          { guard: 'stepFailed', target: 'undoing' },
          { guard: 'needsNoProbation', target: 'settled' },
        ],
      },
      repairing: { always: { guard: 'repairHasRun', target: 'probation' } },
      undoing: { always: { guard: 'undoHasRun', target: 'probation' } },
      // g[impl change.probation]
      probation: {
        on: { 'probation.passed': { actions: 'judgeGood' } },
        after: { within: { actions: ['endProbes', 'judgeBad'] } },
        always: [
          { guard: 'passed', target: 'settled' },
          { guard: 'passedInTrial', target: 'baking' },
          { guard: 'undoPassed', target: 'undone' },
          { guard: 'changeFailed', target: 'undoing' },
          { guard: 'lastGoodFailed', target: 'failing' },
        ],
      },
      // g[impl change.tried-undone]
      // The member undoes a tried value by itself, because the leader may be off. In no other phase does a failed check undo anything.
      baking: {
        on: { 'health.failed': { actions: 'judgeBad' } },
        always: [
          { guard: 'trialPromoted', target: 'promoted' },
          { guard: 'turnedUnhealthy', target: 'undoing' },
        ],
      },
      promoted: { always: { guard: 'isLastGoodNow', target: 'settled' } },
      // g[impl change.unknown] g[impl change.first-retried]
      undone: {
        invoke: { src: 'awaitRetry', id: 'awaitRetry', input: ({ context }) => ({ app: context.seed.app }) },
        on: { 'link.back': { actions: 'wakeWorker' } },
      },
      failing: { always: { guard: 'undoIsRetried', target: 'undoing' } },
      held: {},
    },
  });
