/**
 * One app of this node, in the phases through which a state is put in force, judged, and undone if it does
 * not work. This actor alone writes the app's phase. Its worker proposes steps, and its health actor and the
 * file watch send findings.
 *
 * A phase must survive a power cut, and a full disk may refuse it. So the app stores first and moves
 * afterwards, within one step of its own: the rules name the events that have happened, `phaseAfter` computes
 * the resulting phase, that phase is stored, and the events are raised. When the store fails, nothing is
 * raised, and the proposer tries again.
 *
 * What must always hold: the state of this chart is the stored phase. A step without a transition is not
 * stored, and fails the actor.
 */
import { type AnyMachineSnapshot, setup, transition } from 'xstate';
import { expectType } from '../../../../machines/expect-type.ts';
import { stopChild, withoutLog } from '../../../../machines/failed-child.ts';
import { unprovidedAction, unprovidedActor } from '../../../../machines/unprovided.ts';
import type { AppPhase, PhaseEvent } from '../rules/index.ts';
import { appDelays } from './app-delays.ts';
import type {
  AppFinding,
  AppSeed,
  AppsToApp,
  HealthPace,
  HealthToApp,
  StepProposed,
  WorkerToApp,
} from './app-events.ts';
import { healthMachine } from './health-machine.ts';
import type { ProbeInput } from './worker-context.ts';
import { workerMachine } from './worker-machine.ts';
import { activePhase, isProbing, isUndoDue } from './worker-steps.ts';

export interface PhaseContext {
  readonly seed: AppSeed;
  /**
   * Where `resuming` leads: the stored phase at a start, and later the phase in which the app was stopped.
   */
  readonly resumes: AppPhase['is'];
  readonly pace: HealthPace;
  /** The time that the running probation had when its probes began. */
  readonly withinMs: number;
  /** The health actor has failed, and is not replaced yet. */
  readonly isHealthDown: boolean;
  /** From the health actor's record, for the inspector. Null for an app without a health check. */
  readonly checks: { readonly health: string; readonly recentFailures: number } | null;
}

export type AppEvent =
  | PhaseEvent
  | StepProposed
  | AppFinding
  | AppsToApp
  | WorkerToApp
  | HealthToApp
  | { readonly type: 'probation.expired' | 'health.restart' }
  | { readonly type: 'xstate.error.actor.health'; readonly error: unknown };

const phases = [
  'settled',
  'changing',
  'repairing',
  'probation',
  'baking',
  'promoted',
  'undoing',
  'undone',
  'mending',
  'stopped',
] as const satisfies readonly AppPhase['is'][];

const base = setup({
  types: {
    context: {} as PhaseContext,
    events: {} as AppEvent,
    input: {} as AppSeed,
  },
  actors: {
    worker: workerMachine,
    health: healthMachine,
    awaitRetry: unprovidedActor<ProbeInput>('awaitRetry'),
  },
  actions: {
    storeStep: unprovidedAction<undefined>('storeStep'),
    storeFinding: unprovidedAction<undefined>('storeFinding'),
    logFailure: withoutLog,
  },
  guards: {
    wasThere: ({ context }, phase: AppPhase['is']) => context.resumes === phase,
    isTried: ({ event }) => 'isTried' in event && event.isTried,
    isRepair: ({ event }) => 'isRepair' in event && event.isRepair,
    isBad: ({ event }) => 'isBad' in event && event.isBad,
    needsUndo: ({ event }) => 'needsUndo' in event && event.needsUndo,
    wasPaused: ({ context }) => context.pace === 'paused',
    isProbing: ({ context }) => context.pace === 'probation',
  },
  delays: { within: ({ context }) => context.withinMs, healthRestart: appDelays.healthRestart },
});

/**
 * The transitions out of `undoing` and `mending`, which restore the last good state. Both phases include
 * their own probation.
 */
const undoEnds = {
  'undo.succeeded': [{ guard: 'isBad', target: 'undone' }, { target: 'settled' }],
  'change.superseded': 'settled',
} as const;

export const phaseMachine = base
  .extend({
    actions: {
      passToWorker: base.sendTo('worker', ({ event }) => event),
      judgeGood: base.sendTo('worker', { type: 'verdict.reached', verdict: 'good' }),
      judgeBad: base.sendTo('worker', { type: 'verdict.reached', verdict: 'bad' }),
      endProbes: base.enqueueActions(({ context, enqueue }) => {
        if (!context.isHealthDown) enqueue.sendTo('health', { type: 'probation.expired' });
      }),
      // g[impl change.probation]
      // The time limit is the app's own, so that a probation ends also when its health actor keeps failing.
      setPace: base.enqueueActions(({ context, event, enqueue }) => {
        const news = expectType(event, ['operation.began', 'worker.rested']);
        const pace = paceAfter(news);
        if (!context.isHealthDown) enqueue.sendTo('health', { type: 'health.pace', pace });
        if (pace === context.pace) return;
        enqueue.assign({ pace, withinMs: ('timedPhase' in news && news.timedPhase?.probationMs) || 0 });
        if (pace === 'probation')
          enqueue.raise({ type: 'probation.expired' }, { id: 'within', delay: 'within' });
        else if (context.pace === 'probation') enqueue.cancel('within');
      }),
      noteResumed: base.assign({ resumes: ({ event }) => expectType(event, 'app.resumed').phase }),
      noteHealth: base.assign(({ event }) => {
        const { health, recentFailures } = expectType(event, 'health.changed');
        return { checks: { health, recentFailures } };
      }),
      startHealth: base.enqueueActions(({ context: { seed, pace }, enqueue }) => {
        enqueue.spawnChild('health', { id: 'health', input: { app: seed.app } });
        enqueue.assign({ isHealthDown: false });
        if (pace !== 'paused') enqueue.sendTo('health', { type: 'health.pace', pace });
      }),
      // g[impl actuation.isolated]
      replaceHealthLater: base.enqueueActions(({ context, enqueue, self }) => {
        stopChild(enqueue, self, 'health', { name: `app.${context.seed.app}.health`, holdsSecrets: true });
        enqueue.assign({ isHealthDown: true });
        enqueue.raise({ type: 'health.restart' }, { id: 'healthRestart', delay: 'healthRestart' });
      }),
    },
  })
  .createMachine({
    id: 'app',
    context: ({ input }) => ({
      seed: input,
      resumes: input.phase ?? 'settled',
      pace: 'paused',
      withinMs: 0,
      isHealthDown: false,
      checks: null,
    }),
    entry: 'startHealth',
    invoke: { src: 'worker', id: 'worker', input: ({ context }) => context.seed },
    on: {
      'app.request': { actions: 'passToWorker' },
      'app.work': { actions: 'passToWorker' },
      'step.proposed': { actions: 'storeStep' },
      'files.differ': { actions: 'storeFinding' },
      'operation.began': { actions: 'setPace' },
      'worker.rested': { actions: 'setPace' },
      'probes.passed': { guard: 'isProbing', actions: 'judgeGood' },
      'probation.expired': { actions: ['endProbes', 'judgeBad'] },
      'health.changed': { actions: 'noteHealth' },
      'xstate.error.actor.health': { actions: 'replaceHealthLater' },
      'health.restart': { actions: 'startHealth' },

      // Newer values and operators do not wait for the end of a phase. Only a change that can be undone
      // passes through `changing`.
      'change.began': '.changing',
      'repair.began': '.repairing',
      'change.applied': [{ guard: 'isTried', target: '.baking' }, { target: '.settled' }],
      'change.failed': [{ guard: 'needsUndo', target: '.undoing' }, { target: '.settled' }],
      'backup.outdated': '.settled',
      'rollback.asked': '.undoing',
      'run.cancelled': '.stopped',
      'node.kept-ending': '.stopped',
    },
    initial: 'resuming',
    // g[impl apps.phase]
    states: {
      // A history state that outlives the process.
      resuming: {
        always: phases.map((target) => ({ guard: { type: 'wasThere', params: target } as const, target })),
      },
      settled: {
        on: {
          // Needed only in `settled`: in other phases the retry runs the app anyway, or an unhealthy trial is
          // undone.
          'retry.check-failed': { actions: 'storeFinding' },
          'files.drifted': 'mending',
          'trial.found': 'baking',
        },
      },
      changing: {
        on: {
          'steps.succeeded': 'probation',
          'change.withdrawn': 'undoing',
          'node.started-twice': 'undoing',
        },
      },
      repairing: { on: { 'steps.succeeded': 'probation' } },
      probation: {
        on: {
          'probation.passed': [{ guard: 'isTried', target: 'baking' }, { target: 'settled' }],
          'probation.failed': [{ guard: 'isRepair', target: 'repairing' }, { target: 'undoing' }],
          'change.withdrawn': 'undoing',
          'node.started-twice': 'undoing',
        },
      },
      // g[impl change.tried-undone]
      // The member undoes a tried value by itself, because the leader may be off. In no other phase does a
      // failed check undo anything.
      baking: {
        on: {
          'health.failed': { actions: 'judgeBad' },
          'trial.promoted': 'promoted',
          'trial.failed': 'undoing',
          'change.withdrawn': 'undoing',
        },
      },
      promoted: { on: { 'promotion.noted': 'settled' } },
      undoing: { on: undoEnds },
      // g[impl change.unknown] g[impl change.first-retried]
      undone: {
        invoke: { src: 'awaitRetry', id: 'awaitRetry', input: ({ context }) => ({ app: context.seed.app }) },
        on: {
          // The wait for a retry begins anew after a hold.
          'worker.rested': { guard: 'wasPaused', target: 'undone', reenter: true, actions: 'setPace' },
          'link.back': { actions: 'storeFinding' },
          'templates.seen': { actions: 'storeFinding' },
          'change.superseded': 'settled',
          'templates.changed': 'settled',
          'files.drifted': 'mending',
        },
      },
      mending: { on: undoEnds },
      stopped: { on: { 'app.resumed': { target: 'resuming', actions: 'noteResumed' } } },
    },
  });

/** Computes the phase after these events, without side effects. */
export function phaseAfter(
  { machine, value, context }: AnyMachineSnapshot,
  events: readonly PhaseEvent[],
): unknown {
  return events.reduce(
    (from, event) => transition(machine, machine.resolveState({ value: from, context }), event)[0].value,
    value,
  );
}

/** The checks pause while steps run, because a service that restarts fails them, and during a hold. */
function paceAfter(news: WorkerToApp): HealthPace {
  if (news.type === 'operation.began') return 'paused';
  const { timedPhase, failed } = news;
  if (isProbing(timedPhase)) return 'probation';
  return !failed && (activePhase(timedPhase) === null || isUndoDue(timedPhase)) ? 'paused' : 'routine';
}
