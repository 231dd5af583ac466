/**
 * Schedules the health checks of one app. The app sets the pace: on probation the probes follow each other
 * quickly, until they have passed for long enough, and routine checks run as often as `every` or a trial
 * says. Every wait is a delay of this chart, and its checker runs the commands and keeps their record. This
 * actor undoes nothing: it reports results to the app.
 */
import { setup } from 'xstate';
import { expectType } from '../../../../machines/expect-type.ts';
import { unprovidedActor } from '../../../../machines/unprovided.ts';
import { appDelays } from './app-delays.ts';
import type {
  CheckerToHealth,
  CheckPlan,
  HealthPace,
  HealthToApp,
  ToChecker,
  ToHealth,
} from './app-events.ts';
import type { ProbeInput } from './worker-context.ts';

export interface HealthContext extends CheckPlan, ProbeInput {
  /** The leader has asked for a retry, and the checks have yet to show whether the app has recovered. */
  readonly isRetried: boolean;
  /** Of the running check. */
  readonly limitMs: number;
}

type HealthEvent = ToHealth | CheckerToHealth;

const isPace =
  (pace: HealthPace) =>
  ({ event }: { readonly event: HealthEvent }) =>
    event.type === 'health.pace' && event.pace === pace;

const base = setup({
  types: { context: {} as HealthContext, events: {} as HealthEvent, input: {} as ProbeInput },
  actors: { checker: unprovidedActor<ProbeInput, ToChecker>('checker') },
  guards: {
    isPaused: isPace('paused'),
    isRoutine: isPace('routine'),
    isProbation: isPace('probation'),
    isWatched: ({ event }) => event.type === 'check.planned' && event.plan.lapseMs !== null,
    hasCheck: ({ event }) => event.type === 'check.planned' && event.plan.waitMs !== null,
    isCurrent: ({ event }) => event.type === 'check.planned' && !event.isOutdated,
    hasLimit: ({ event }) => event.type === 'check.began' && event.limitMs !== null,
    isInDoubt: ({ context }) => context.isInDoubt,
  },
  delays: {
    pause: ({ context }) => context.waitMs ?? 0,
    lapse: ({ context }) => context.lapseMs ?? 0,
    checkLimit: ({ context }) => context.limitMs,
    checkSlot: appDelays.checkSlot,
    storeRetry: appDelays.storeRetry,
  },
});

const blocked = { after: { storeRetry: { actions: 'plan' } } } as const;

export const healthMachine = base
  .extend({
    actions: {
      plan: base.sendTo('checker', ({ context: { isRetried }, event }) => ({
        type: 'check.plan',
        isRetried,
        isDue: event.type === 'retry.asked',
      })),
      startCheck: base.sendTo('checker', { type: 'check.start' }),
      startProbe: base.sendTo('checker', { type: 'probe.start' }),
      cancelCheck: base.sendTo('checker', { type: 'check.cancel' }),
      yieldSlot: base.sendTo('checker', { type: 'check.yield' }),
      timeOut: base.sendTo('checker', ({ context: { limitMs } }) => ({ type: 'check.time-out', limitMs })),
      lapse: base.sendTo('checker', { type: 'record.lapse' }),
      passToChecker: base.sendTo('checker', ({ event }) => event),
      passToApp: base.enqueueActions(({ event, enqueue }) => enqueue.sendParent(event)),
      notePlan: base.assign(({ event }) => expectType(event, 'check.planned').plan),
      notePause: base.assign({ waitMs: ({ event }) => expectType(event, 'probe.ended').pauseMs }),
      noteLimit: base.assign({ limitMs: ({ event }) => expectType(event, 'check.began').limitMs ?? 0 }),
      notePass: base.assign({
        isRetried: ({ context, event }) => context.isRetried && !expectType(event, 'check.passed').isHealthy,
      }),
      beginRetry: base.assign({ isRetried: true }),
      endRetry: base.assign({ isRetried: false }),
      tellFailure: base.enqueueActions(({ context, event, enqueue }) => {
        const tell = (found: HealthToApp) => enqueue.sendParent(found);
        if (context.isRetried) tell({ type: 'retry.check-failed' });
        if (expectType(event, 'check.failed').isConclusive) tell({ type: 'health.failed' });
      }),
    },
  })
  .createMachine({
    id: 'health',
    context: ({ input: { app } }) => ({
      app,
      waitMs: null,
      lapseMs: null,
      isInDoubt: false,
      isRetried: false,
      limitMs: 0,
    }),
    invoke: { src: 'checker', id: 'checker', input: ({ context: { app } }) => ({ app }) },
    on: {
      'health.pace': [
        { guard: 'isRoutine', target: '.routine' },
        { guard: 'isProbation', target: '.probation' },
        { target: '.suspended' },
      ],
      'trial.moved': { actions: 'plan' },
      'health.changed': { actions: 'passToApp' },
    },
    initial: 'suspended',
    states: {
      suspended: {
        entry: 'plan',
        on: {
          'health.pace': { guard: 'isPaused', actions: 'plan' },
          'check.planned': [
            { guard: 'isWatched', target: '.lapsing', actions: 'notePlan' },
            { target: '.idle' },
          ],
          'check.blocked': '.blocked',
        },
        initial: 'idle',
        states: { idle: {}, lapsing: { after: { lapse: { target: 'idle', actions: 'lapse' } } }, blocked },
      },
      // g[impl report.health]
      routine: {
        entry: 'plan',
        exit: 'endRetry',
        on: {
          'health.pace': { guard: 'isRoutine', actions: 'plan' },
          'check.planned': [
            { guard: 'hasCheck', target: '.waiting', actions: 'notePlan' },
            { target: '.idle', actions: 'notePlan' },
          ],
          // g[impl retry.unhealthy]
          // The check comes first, so that a dead service is started without a visit, and one that has
          // recovered is not restarted.
          'retry.asked': { guard: 'isInDoubt', target: '.idle', actions: ['beginRetry', 'plan'] },
          'check.blocked': '.blocked',
        },
        initial: 'idle',
        states: {
          idle: {},
          // Even a due check waits for a timer, so that it does not delay an operation that starts in the
          // same turn of the event loop.
          waiting: { after: { pause: 'checking' } },
          // g[impl report.check-bounded]
          checking: {
            entry: 'startCheck',
            exit: 'cancelCheck',
            on: {
              'check.planned': { guard: 'isCurrent' },
              'check.passed': { target: 'idle', actions: ['notePass', 'plan'] },
              'check.failed': { target: 'idle', actions: ['tellFailure', 'endRetry', 'plan'] },
              'check.skipped': 'idle',
            },
            initial: 'queued',
            states: {
              queued: {
                on: {
                  'check.began': [
                    { guard: 'hasLimit', target: 'limited', actions: 'noteLimit' },
                    { target: 'running' },
                  ],
                },
              },
              running: { after: { checkSlot: { actions: 'yieldSlot' } } },
              limited: { after: { checkSlot: { actions: 'yieldSlot' }, checkLimit: { actions: 'timeOut' } } },
            },
          },
          blocked,
        },
      },
      // g[impl change.probation]
      probation: {
        entry: ['lapse', 'plan'],
        on: {
          'health.pace': { guard: 'isProbation', actions: 'plan' },
          'check.planned': '.probing',
          'probation.expired': { target: '.idle', actions: 'passToChecker' },
          'check.blocked': '.blocked',
        },
        initial: 'idle',
        states: {
          idle: {},
          probing: {
            entry: 'startProbe',
            exit: 'cancelCheck',
            on: {
              'check.planned': { guard: 'isCurrent' },
              'probe.ended': { target: 'waiting', actions: 'notePause' },
              'probes.passed': { target: 'idle', actions: 'passToApp' },
              'check.skipped': 'idle',
            },
          },
          waiting: { after: { pause: 'probing' } },
          blocked,
        },
      },
    },
  });
