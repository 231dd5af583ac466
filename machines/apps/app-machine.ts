/**
 * One app of this node: one thing at a time, and a timer for every wait. What runs next, and whether a change is confirmed
 * or undone, is decided in `src/apps/rules/app-decisions.ts` and stored; the actors answer with the course that follows.
 * Changes by operators and by the grove take the same path through `changing`. During an operation a request of an
 * operator is refused, and a change of the grove waits.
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
    // After a failure, an undo or an interrupted installation waits for its back-off first.
    hasWork: ({ context: { work, waitMs, installAgain, course, failed } }) =>
      work || waitMs !== null || ((installAgain || course?.kind === 'undo') && !failed),
    isOnProbation: ({ context }) => context.course?.kind === 'probation',
    isRolledBack: ({ context }) => context.course?.kind === 'rolled-back',
    isInDoubt: ({ context: { course } }) => course?.kind === 'rolled-back' && course.isInDoubt,
    isHeld: ({ context }) => context.course?.kind === 'held',
    isHeldForAWhile: ({ context: { course } }) => course?.kind === 'held' && course.forMs !== null,
    isPromoted: ({ context }) => context.course?.kind === 'promoted',
    isGuarded: ({ event }) => event.type === 'change.made' && event.operation?.isGuarded === true,
    staysOnProbation: ({ event }) => event.type === 'change.postponed' && event.course?.kind === 'probation',
    hasFailed: ({ context }) => context.failed,
    isNotInstalled: ({ context }) => !context.installed,
    removes: ({ event }) => event.type === 'app.request' && event.what === 'remove',
    cancels: ({ event }) => event.type === 'app.request' && event.what === 'cancel',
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

/** The transitions of states without a running operation: requests of operators and changes of the grove start at once. */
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
          { guard: 'isPromoted', target: 'judging', actions: 'judgeGood' },
          { guard: 'isHeldForAWhile', target: 'heldForAWhile' },
          { guard: 'isHeld', target: 'held' },
          { guard: 'isInDoubt', target: 'awaitingLink' },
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
        initial: 'probing',
        states: {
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
      rolledBack: { on: free },
      // g[impl change.unknown]
      awaitingLink: {
        invoke: { src: 'awaitLink', input: ({ context: { app } }) => ({ app }) },
        on: { ...free, 'link.back': 'changing' },
      },
      // g[impl apps.hold]
      held: { on: free },
      heldForAWhile: { on: free, after: { holdFor: 'changing' } },
      changing: {
        entry: 'beginChange',
        invoke: {
          src: 'changeApp',
          input: ({ context: { app, request, installAgain } }) => ({ app, request, installAgain }),
        },
        on: {
          ...busy,
          'change.made': [
            { guard: 'isGuarded', target: 'operating.awaitingTurn', actions: 'noteChanged' },
            { guard: 'operates', target: 'operating', actions: 'noteChanged' },
            { target: 'resting', actions: 'noteChanged' },
          ],
          'change.postponed': [
            { guard: 'staysOnProbation', target: 'probation.newerValuesWait', actions: 'notePostponed' },
            { target: 'waiting', actions: 'notePostponed' },
          ],
          // The grove no longer assigns this signed app.
          'app.removed': { target: 'removed', actions: 'noteRemoved' },
          'change.refused': { target: 'resting', actions: 'noteRefused' },
          'change.failed': { target: 'resting', actions: 'noteChangeFailed' },
        },
      },
      // A change, an undo, `prepare` or `install`, from its start until its result is stored.
      operating: {
        initial: 'running',
        on: busy,
        states: {
          awaitingTurn: {
            invoke: {
              src: 'prepareOperation',
              id: 'operation',
              input: ({ context }) => runInput(context),
            },
            on: { ...cancellable, 'operation.prepared': 'running', 'operation.ended': 'recording' },
          },
          running: {
            invoke: {
              src: 'runOperation',
              id: 'operation',
              input: ({ context }) => runInput(context),
            },
            on: { ...cancellable, 'operation.ended': 'recording' },
          },
          recording: {
            invoke: { src: 'recordOperation', input: ({ context }) => runInput(context) },
            on: {
              'operation.recorded': { target: '#app.resting', actions: 'noteRecorded' },
              'record.failed': 'unrecorded',
            },
          },
          unrecorded: { after: { storeRetry: 'recording' } },
        },
      },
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
