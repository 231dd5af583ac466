/**
 * One app of this node: a change waits, runs, is on probation, and is confirmed or undone. Changes by operators and
 * by the grove take the same path through `changing`, one at a time. During an operation a request of an operator is
 * refused, and a change of the grove waits.
 */
import { setup } from 'xstate';
import { actorOfNode, actuatorName } from '../actor-of-node.ts';
import { appDelays, retryDelay } from '../delays.ts';
import { interpreter } from '../interpreter.ts';
import { unprovidedActor } from '../unprovided.ts';
import {
  type AppContext,
  type AppMachineEvent,
  type ChangeInput,
  initialAppContext,
  type LeftoversInput,
  type OperationCancel,
  type ProbeInput,
  type RemoveInput,
  type RunInput,
  type VerdictInput,
} from './app-context.ts';
import type { AppOperation, AppRequest, AppSeed, AppToActuator } from './app-events.ts';
import * as steps from './app-steps.ts';

const base = setup({
  types: {
    context: {} as AppContext,
    events: {} as AppMachineEvent,
    input: {} as AppSeed,
  },
  actors: {
    stopLeftovers: unprovidedActor<LeftoversInput>('stopLeftovers'),
    changeApp: unprovidedActor<ChangeInput>('changeApp'),
    prepareOperation: unprovidedActor<RunInput, OperationCancel>('prepareOperation'),
    runOperation: unprovidedActor<RunInput, OperationCancel>('runOperation'),
    recordOperation: unprovidedActor<RunInput>('recordOperation'),
    probeChange: unprovidedActor<ProbeInput>('probeChange'),
    recordVerdict: unprovidedActor<VerdictInput>('recordVerdict'),
    awaitLink: unprovidedActor<ProbeInput>('awaitLink'),
    removeApp: unprovidedActor<RemoveInput>('removeApp'),
  },
  guards: {
    hasLeftovers: ({ context }) => context.leftovers.length > 0,
    // What failed has its pause first, also an installation that was cut short.
    hasWork: ({ context: { work, waitMs, installAgain, course, failed } }) =>
      work || waitMs !== null || ((installAgain || course?.kind === 'undo') && !failed),
    isOnProbation: ({ context }) => context.course?.kind === 'probation',
    isRolledBack: ({ context }) => context.course?.kind === 'rolled-back',
    isInDoubt: ({ context: { course } }) => course?.kind === 'rolled-back' && course.isInDoubt,
    isHeld: ({ context }) => context.course?.kind === 'held',
    isHeldForAWhile: ({ context: { course } }) => course?.kind === 'held' && course.forMs !== null,
    isPostponed: ({ context }) => context.waitMs !== null,
    isGuarded: ({ context }) => context.operation?.isGuarded === true,
    staysOnProbation: ({ event }) => event.type === 'change.postponed' && event.course?.kind === 'probation',
    undoes: ({ event }) => event.type === 'change.made' && event.operation?.isUndo === true,
    hasFailed: ({ context }) => context.failed,
    isNotInstalled: ({ context }) => !context.installed,
    removes: ({ event }) => event.type === 'app.request' && event.what === 'remove',
    cancels: ({ event }) => event.type === 'app.request' && event.what === 'cancel',
    installs: ({ event }) => event.type === 'change.made' && event.operation?.kind === 'install',
    operates: ({ event }) => event.type === 'change.made' && event.operation !== null,
  },
  delays: {
    storeRetry: appDelays.storeRetry,
    // g[impl actuation.retry]
    operationRetry: ({ context }) => retryDelay(context.attempts),
    restAndSpread: ({ context }) => context.waitMs ?? 0,
    within: ({ context: { course } }) => (course?.kind === 'probation' ? course.withinMs : 0),
    holdFor: ({ context: { course } }) => (course?.kind === 'held' ? (course.forMs ?? 0) : 0),
  },
});

const { on } = interpreter(base).sendingTo<AppToActuator>(actorOfNode(actuatorName));

/** Nothing runs: an operator may change something, and so may the grove. */
const free = {
  'app.request': [
    { guard: 'removes', target: 'removing', actions: 'takeRequest' },
    { target: 'changing', actions: 'takeRequest' },
  ],
  'app.work': { target: 'changing', actions: 'noteWork' },
} as const;

const busy = {
  'app.request': { actions: 'refuseBusy' },
  'app.work': { actions: 'deferWork' },
} as const;

const cancellable = {
  'app.request': [{ guard: 'cancels', actions: ['cancelOperation', 'acceptCancel'] }, busy['app.request']],
} as const;

/** An operation from its start until its result is stored. */
const operation = {
  initial: 'beginning',
  on: busy,
  states: {
    beginning: { always: [{ guard: 'isGuarded', target: 'preparing' }, { target: 'running' }] },
    preparing: {
      invoke: {
        src: 'prepareOperation',
        id: 'operation',
        input: ({ context }: { context: AppContext }) => runInput(context),
      },
      on: { ...cancellable, 'operation.prepared': 'running', 'operation.ended': 'recording' },
    },
    running: {
      invoke: {
        src: 'runOperation',
        id: 'operation',
        input: ({ context }: { context: AppContext }) => runInput(context),
      },
      on: { ...cancellable, 'operation.ended': 'recording' },
    },
    recording: {
      invoke: { src: 'recordOperation', input: ({ context }: { context: AppContext }) => runInput(context) },
      on: {
        'operation.recorded': { target: '#app.resting', actions: 'noteRecorded' },
        'record.failed': 'unrecorded',
      },
    },
    unrecorded: { after: { storeRetry: 'recording' } },
  },
} as const;

export const appMachine = base
  .extend({
    actions: {
      takeRequest: on('app.request', steps.takeRequest),
      refuseBusy: on('app.request', steps.refuseBusy),
      cancelOperation: base.sendTo('operation', { type: 'operation.cancel' }),
      acceptCancel: on('app.request', steps.acceptCancel),
      noteWork: on('app.work', steps.noteWork),
      deferWork: on('app.work', steps.deferWork),
      beginChange: base.assign(() => steps.beginChange().changes),
      noteChanged: on('change.made', steps.noteChanged),
      notePostponed: on('change.postponed', steps.notePostponed),
      judgeGood: base.assign({ verdict: 'good' }),
      judgeBad: base.assign({ verdict: 'bad' }),
      judgeCancelled: base.assign({ verdict: 'cancelled' }),
      noteVerdict: on('verdict.recorded', steps.noteVerdict),
      noteRefused: on('change.refused', steps.noteRefused),
      noteChangeFailed: on('change.failed', steps.noteChangeFailed),
      noteRecorded: on('operation.recorded', steps.noteRecorded),
      noteRemoved: on('app.removed', steps.noteRemoved),
      noteRemoveFailed: on('remove.failed', steps.noteRemoveFailed),
    },
  })
  .createMachine({
    id: 'app',
    context: ({ input }) => initialAppContext(input),
    initial: 'beginning',
    states: {
      beginning: { always: [{ guard: 'hasLeftovers', target: 'recovering' }, { target: 'resting' }] },
      // g[impl actuation.leftovers]
      // Commands left running by a killed process are stopped first. Otherwise an old command could finish last and
      // restore old values.
      recovering: {
        on: { ...busy, 'leftovers.gone': 'resting' },
        invoke: {
          src: 'stopLeftovers',
          input: ({ context: { app, leftovers } }) => ({ app, leftovers }),
        },
      },
      resting: {
        always: [
          { guard: 'hasWork', target: 'changing' },
          { guard: 'isOnProbation', target: 'probation' },
          { guard: 'hasFailed', target: 'retrying' },
          { guard: 'isHeld', target: 'held' },
          { guard: 'isRolledBack', target: 'rolledBack' },
          { guard: 'isNotInstalled', target: 'notInstalled' },
          { target: 'idle' },
        ],
      },
      notInstalled: { on: free },
      idle: { on: free },
      retrying: { on: free, after: { operationRetry: 'changing' } },
      // g[impl change.rest] g[impl change.spread]
      waiting: { on: free, after: { restAndSpread: 'changing' } },
      // g[impl change.probation]
      probation: {
        invoke: { src: 'probeChange', input: ({ context: { app } }) => ({ app }) },
        on: {
          ...free,
          'app.request': [
            {
              guard: 'cancels',
              target: 'judging',
              actions: ['acceptCancel', 'judgeCancelled'],
            },
            ...free['app.request'],
          ],
          'probation.passed': { target: 'judging', actions: 'judgeGood' },
        },
        after: { within: { target: 'judging', actions: 'judgeBad' } },
        initial: 'beginning',
        states: {
          beginning: { always: [{ guard: 'isPostponed', target: 'newerValuesWait' }, { target: 'probing' }] },
          probing: {},
          newerValuesWait: { after: { restAndSpread: '#app.changing' } },
        },
      },
      judging: {
        initial: 'recording',
        on: busy,
        states: {
          recording: {
            invoke: {
              src: 'recordVerdict',
              input: ({ context: { app, verdict } }) => ({ app, verdict: verdict ?? 'bad' }),
            },
            on: {
              'verdict.recorded': { target: '#app.resting', actions: 'noteVerdict' },
              'record.failed': 'unrecorded',
            },
          },
          unrecorded: { after: { storeRetry: 'recording' } },
        },
      },
      rolledBack: {
        on: free,
        initial: 'beginning',
        states: {
          beginning: { always: [{ guard: 'isInDoubt', target: 'inDoubt' }, { target: 'remembered' }] },
          remembered: {},
          // g[impl change.unknown]
          inDoubt: {
            invoke: { src: 'awaitLink', input: ({ context: { app } }) => ({ app }) },
            on: { 'link.back': '#app.changing' },
          },
        },
      },
      // g[impl apps.hold]
      held: {
        on: free,
        initial: 'beginning',
        states: {
          beginning: {
            always: [{ guard: 'isHeldForAWhile', target: 'forAWhile' }, { target: 'untilResumed' }],
          },
          untilResumed: {},
          forAWhile: { after: { holdFor: '#app.changing' } },
        },
      },
      changing: {
        entry: 'beginChange',
        invoke: {
          src: 'changeApp',
          input: ({ context: { app, request, installAgain } }) => ({ app, request, installAgain }),
        },
        on: {
          ...busy,
          'change.made': [
            { guard: 'installs', target: 'installing', actions: 'noteChanged' },
            { guard: 'undoes', target: 'undoing', actions: 'noteChanged' },
            { guard: 'operates', target: 'operating', actions: 'noteChanged' },
            { target: 'resting', actions: 'noteChanged' },
          ],
          'change.postponed': [
            { guard: 'staysOnProbation', target: 'probation', actions: 'notePostponed' },
            { target: 'waiting', actions: 'notePostponed' },
          ],
          'change.refused': { target: 'resting', actions: 'noteRefused' },
          'change.failed': { target: 'resting', actions: 'noteChangeFailed' },
        },
      },
      installing: operation,
      operating: operation,
      undoing: operation,
      removing: {
        invoke: {
          src: 'removeApp',
          input: ({ context: { app, request } }) => ({ app, request: requestOf(request) }),
        },
        on: {
          ...busy,
          'app.removed': { target: 'removed', actions: 'noteRemoved' },
          'remove.failed': { target: 'resting', actions: 'noteRemoveFailed' },
        },
      },
      removed: { type: 'final' },
    },
  });

function runInput({ app, operation: running }: AppContext): RunInput {
  return { app, operation: operationOf(running) };
}

function operationOf(running: AppOperation | null): AppOperation {
  if (running === null) throw new Error('no operation runs');
  return running;
}

function requestOf(request: AppRequest | null): AppRequest {
  if (request === null) throw new Error('nobody asked for this');
  return request;
}
