/**
 * The worker of one app does one thing at a time: it decides, runs what was decided, and records how that
 * ended. Changes by operators and by the grove take the same path through `deciding`. During an operation a
 * request of an operator is refused, and a change of the grove waits. The worker's actors write no phase:
 * each proposes its step to the app.
 */
import { setup } from 'xstate';
import { actorOfNode } from '../../../../machines/actor-of-node.ts';
import { interpreter } from '../../../../machines/interpreter.ts';
import { changing } from '../../../../machines/step.ts';
import { unprovidedActor } from '../../../../machines/unprovided.ts';
import { appDelays } from './app-delays.ts';
import { type AppRequest, type AppSeed, type AppToApps, appsName, type WorkerToApp } from './app-events.ts';
import {
  type AppContext,
  type AppMachineEvent,
  type ChangeInput,
  initialAppContext,
  type LeftoversInput,
  type OperationCancel,
  type OperationReview,
  type RemoveInput,
  type RunInput,
  type StartInput,
  type VerdictInput,
} from './worker-context.ts';
import * as steps from './worker-steps.ts';

const base = setup({
  types: {
    context: {} as AppContext,
    events: {} as AppMachineEvent,
    input: {} as AppSeed,
  },
  actors: {
    recordStart: unprovidedActor<StartInput>('recordStart'),
    stopLeftovers: unprovidedActor<LeftoversInput>('stopLeftovers'),
    changeApp: unprovidedActor<ChangeInput>('changeApp'),
    prepareOperation: unprovidedActor<RunInput, OperationCancel>('prepareOperation'),
    runOperation: unprovidedActor<RunInput, OperationCancel | OperationReview>('runOperation'),
    recordOperation: unprovidedActor<RunInput>('recordOperation'),
    recordVerdict: unprovidedActor<VerdictInput>('recordVerdict'),
    removeApp: unprovidedActor<RemoveInput>('removeApp'),
  },
  guards: {
    isUnfinished: ({ context }) => context.unfinished !== null,
    hasLeftovers: ({ context }) => context.leftovers.length > 0,
    hasWork: ({ context }) => steps.hasWork(context),
    hasPause: ({ context }) => steps.pauseMs(context) !== null,
    isPromoted: ({ context }) => context.timedPhase?.phase === 'promoted',
    awaitsWindow: ({ context }) => context.timedPhase?.windowMs !== undefined,
    awaitsVerdict: ({ context: { timedPhase } }) =>
      steps.isProbing(timedPhase) || steps.activePhase(timedPhase) === 'baking',
    isGuarded: ({ event }) => event.type === 'change.made' && event.operation?.isGuarded === true,
    operates: ({ event }) => event.type === 'change.made' && event.operation !== null,
    removes: ({ event }) => event.type === 'app.request' && event.what === 'remove',
    cancels: ({ event }) => event.type === 'app.request' && event.what === 'cancel',
    cancelsProbation: ({ context, event }) =>
      event.type === 'app.request' && event.what === 'cancel' && steps.isProbing(context.timedPhase),
    isPreparing: ({ context }) => context.operation?.isPrepare === true,
    mayEndPrepare: ({ context: { operation, request }, event }) =>
      event.type === 'app.request' &&
      ['apply', 'retry'].includes(event.what) &&
      operation?.isPrepare === true &&
      request === null,
  },
  delays: {
    storeRetry: appDelays.storeRetry,
    pause: ({ context }) => steps.pauseMs(context) ?? 0,
    windowLook: ({ context }) => context.timedPhase?.windowMs ?? 0,
  },
});

const { on, take } = interpreter(base).sendingTo<AppToApps>(actorOfNode(appsName));

const busy = { 'app.request': { actions: 'refuseBusy' }, 'app.work': { actions: 'deferWork' } } as const;
const cancel = { guard: 'cancels', actions: ['cancelOperation', 'acceptCancel'] } as const;

export const workerMachine = base
  .extend({
    actions: {
      tellBegan: base.enqueueActions(({ enqueue }) =>
        enqueue.sendParent({ type: 'operation.began' } satisfies WorkerToApp),
      ),
      tellRested: base.enqueueActions(({ context, enqueue }) => enqueue.sendParent(rested(context))),
      tellIfRested: base.enqueueActions(({ context, enqueue }) => {
        if (!steps.hasWork(context)) enqueue.sendParent(rested(context));
      }),
      noteStart: on('start.recorded', steps.noteStart),
      takeRequest: on('app.request', (_context, request) => changing({ request })),
      refuseBusy: on('app.request', steps.refuseBusy),
      refuseWaiting: take(steps.refuseWaitingRequest),
      cancelOperation: base.sendTo('operation', { type: 'operation.cancel' }),
      reviewOperation: base.sendTo('operation', ({ event }) => ({
        type: 'operation.review' as const,
        requestId: event.type === 'app.request' ? event.requestId : null,
      })),
      acceptCancel: on('app.request', steps.acceptCancel),
      noteWork: on('app.work', steps.noteWork),
      deferWork: on('app.work', steps.deferWork),
      // The next change takes over every waiting param.
      beginChange: take(() => changing({ work: false })),
      noteChanged: on('change.made', steps.noteChanged),
      notePostponed: on('change.postponed', steps.notePostponed),
      takeVerdict: on('verdict.reached', (_context, { verdict }) => changing({ verdict })),
      judgeGood: base.assign({ verdict: 'good' }),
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
    id: 'worker',
    context: ({ input }) => initialAppContext(input),
    initial: 'beginning',
    states: {
      beginning: {
        always: [
          { guard: 'isUnfinished', target: 'starting' },
          { guard: 'hasLeftovers', target: 'recovering' },
          { target: 'free' },
        ],
      },
      starting: {
        on: busy,
        initial: 'recording',
        states: {
          recording: {
            invoke: {
              src: 'recordStart',
              id: 'recordStart',
              input: ({ context: { app, unfinished } }) => ({
                app,
                operation: unfinished?.operation ?? null,
              }),
            },
            on: {
              'start.recorded': { target: '#worker.beginning', actions: 'noteStart' },
              'record.failed': 'unrecorded',
            },
          },
          unrecorded: { after: { storeRetry: 'recording' } },
        },
      },
      // g[impl actuation.leftovers]
      // Commands left running by a killed process are stopped first. Otherwise an old command could finish
      // last and restore old values.
      recovering: {
        invoke: {
          src: 'stopLeftovers',
          id: 'stopLeftovers',
          input: ({ context: { app, leftovers } }) => ({ app, leftovers }),
        },
        on: { ...busy, 'leftovers.gone': 'free' },
      },
      free: {
        on: {
          'app.request': [
            { guard: 'removes', target: 'removing', actions: 'takeRequest' },
            { guard: 'cancelsProbation', target: 'judging', actions: ['acceptCancel', 'judgeCancelled'] },
            { target: 'deciding', actions: 'takeRequest' },
          ],
          'app.work': { target: 'deciding', actions: 'noteWork' },
          'verdict.reached': { guard: 'awaitsVerdict', target: 'judging', actions: 'takeVerdict' },
        },
        initial: 'idle',
        states: {
          idle: {
            entry: 'tellIfRested',
            always: [
              { guard: 'hasWork', target: '#worker.deciding' },
              { guard: 'hasPause', target: 'waiting' },
              { guard: 'isPromoted', target: '#worker.judging', actions: 'judgeGood' },
              { guard: 'awaitsWindow', target: 'awaitingWindow' },
            ],
          },
          // Waits out a back-off, `rest`, `spread` or a hold.
          waiting: { after: { pause: '#worker.deciding' } },
          // g[impl window.waits]
          awaitingWindow: { after: { windowLook: '#worker.deciding' } },
        },
      },
      deciding: {
        entry: 'beginChange',
        invoke: {
          src: 'changeApp',
          id: 'changeApp',
          input: ({ context: { app, request, installAgain } }) => ({ app, request, installAgain }),
        },
        on: {
          ...busy,
          'change.made': [
            { guard: 'isGuarded', target: 'operating.awaitingTurn', actions: 'noteChanged' },
            { guard: 'operates', target: 'operating', actions: 'noteChanged' },
            { target: 'free', actions: 'noteChanged' },
          ],
          'change.postponed': { target: 'free.waiting', actions: ['notePostponed', 'tellRested'] },
          'change.refused': { target: 'free', actions: 'noteRefused' },
          'change.failed': { target: 'free', actions: 'noteChangeFailed' },
          // The grove no longer assigns this signed app.
          'app.removed': { target: 'removed', actions: 'noteRemoved' },
        },
      },
      // A change, an undo, `prepare` or `install`, from its start until its result is stored.
      operating: {
        entry: 'tellBegan',
        on: busy,
        initial: 'running',
        states: {
          awaitingTurn: {
            invoke: { src: 'prepareOperation', id: 'operation', input: ({ context }) => runInput(context) },
            on: { 'app.request': cancel, 'operation.prepared': 'running', 'operation.ended': 'recording' },
          },
          running: {
            invoke: { src: 'runOperation', id: 'operation', input: ({ context }) => runInput(context) },
            on: {
              // g[impl apps.prepare-superseded]
              'app.request': [
                cancel,
                { guard: 'mayEndPrepare', actions: ['takeRequest', 'reviewOperation'] },
              ],
              'app.work': { guard: 'isPreparing', actions: ['deferWork', 'reviewOperation'] },
              'operation.kept': { actions: 'refuseWaiting' },
              'operation.ended': 'recording',
            },
          },
          recording: {
            invoke: {
              src: 'recordOperation',
              id: 'recordOperation',
              input: ({ context }) => runInput(context),
            },
            on: {
              'operation.recorded': { target: '#worker.free', actions: 'noteRecorded' },
              'record.failed': { target: 'unrecorded', actions: 'refuseWaiting' },
            },
          },
          unrecorded: { after: { storeRetry: 'recording' } },
        },
      },
      judging: {
        on: busy,
        initial: 'recording',
        states: {
          recording: {
            invoke: {
              src: 'recordVerdict',
              id: 'recordVerdict',
              input: ({ context: { app, verdict } }) => ({ app, verdict: verdict ?? 'bad' }),
            },
            on: {
              'verdict.recorded': { target: '#worker.free', actions: 'noteVerdict' },
              'record.failed': 'unrecorded',
            },
          },
          unrecorded: { after: { storeRetry: 'recording' } },
        },
      },
      removing: {
        invoke: {
          src: 'removeApp',
          id: 'removeApp',
          input: ({ context: { app, request } }) => ({ app, request: requestOf(request) }),
        },
        on: {
          ...busy,
          'app.removed': { target: 'removed', actions: 'noteRemoved' },
          'remove.failed': { target: 'free', actions: 'noteRemoveFailed' },
        },
      },
      // The apps actor stops the app, and answers the requests that are still on their way.
      removed: {},
    },
  });

function rested({ timedPhase, failed }: AppContext): WorkerToApp {
  return { type: 'worker.rested', timedPhase, failed };
}

function runInput({ app, operation }: AppContext): RunInput {
  if (operation === null) throw new Error('no operation runs');
  return { app, operation };
}

function requestOf(request: AppRequest | null): AppRequest {
  if (request === null) throw new Error('nobody asked for this');
  return request;
}
