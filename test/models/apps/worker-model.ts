/**
 * The worker of one app in each possible state at start, with everything that operators, the grove and its
 * commands can do.
 */
import { assign, type EventFrom, enqueueActions } from 'xstate';
import { actorOfNode } from '../../../machines/actor-of-node.ts';
import type {
  AppAskKind,
  AppOperation,
  AppSeed,
  TimedPhase,
} from '../../../src/deploy/apps/machine/app-events.ts';
import { appsName } from '../../../src/deploy/apps/machine/app-events.ts';
import { workerMachine } from '../../../src/deploy/apps/machine/worker-machine.ts';
import {
  deferWork,
  noteChangeFailed,
  noteRecorded,
  pauseMs,
} from '../../../src/deploy/apps/machine/worker-steps.ts';
import { redefined, state } from '../mistakes.ts';
import type { Model, Moment, Possible } from '../model.ts';
import { lives } from '../surroundings.ts';
import { type AppMemory, beginApp, isCancellable, judgeApp } from './worker-oracle.ts';

type WorkerMachine = typeof workerMachine;
type AppEvent = EventFrom<WorkerMachine>;

const app = 'web';
const sent = { type: 'AppDeregistered', app } as const;
const refusal = { code: 'requirements_invalid', message: 'no' } as const;

function possible(label: string, event: AppEvent): Possible<WorkerMachine> {
  return { label, event };
}

/**
 * Requests of operators and changes of the grove together make too many states for the graph: only random
 * walks mix them.
 */
const aside: { readonly [side: string]: RegExp } = {
  'in a grove': /^asks to (install|remove)$/,
  'by operators': /^(motto at 2|greeting)/,
  'with confirm': /^(motto at 2|greeting|cannot be stored)/,
};

function alphabet(moment: Moment<WorkerMachine, AppMemory>): readonly Possible<WorkerMachine>[] {
  const { start, reach, memory } = moment;
  if (memory.doing === 'gone') return [];
  const side = Object.keys(aside).find((name) => start.name.endsWith(name)) ?? 'by operators';
  return [...all(moment), ...(side === 'with confirm' ? safeAnswers(moment) : [])].filter(
    ({ label }) => reach === 'walk' || !aside[side]?.test(label),
  );
}

function all({ memory, surroundings, reach }: Moment<WorkerMachine, AppMemory>) {
  const isWalk = reach === 'walk';
  const asks: readonly AppAskKind[] = isWalk
    ? ['set', 'unset', 'map', 'install', 'remove', 'cancel', 'retry', 'apply']
    : [
        'set',
        'install',
        'remove',
        ...(isCancellable(memory) ? (['cancel'] as const) : []),
        ...(memory.doing === 'running' && memory.operation?.isPrepare ? (['retry'] as const) : []),
      ];
  // A request that is refused must not have the id of the one that waits.
  const requestId = memory.request?.requestId === 'r' ? 's' : 'r';
  const requests = asks.map((what) =>
    possible(`asks to ${what}`, { type: 'app.request', requestId, app, what }),
  );
  return [...requests, ...works(memory, isWalk), ...answers(memory, surroundings, isWalk)];
}

/** Changes of two params; one may be told again, and in another grove numbers begin anew. */
function works({ heard }: AppMemory, isWalk: boolean): readonly Possible<WorkerMachine>[] {
  const newest = Math.max(0, ...Object.values(heard));
  const next = isWalk ? newest + 1 : 2;
  const some = [
    [{ appParam: 'motto', seq: 1 }],
    [{ appParam: 'motto', seq: next }],
    [
      { appParam: 'greeting', seq: 1 },
      { appParam: 'motto', seq: 1 },
    ],
  ];
  return some.map((params) => {
    const label = params.map(({ appParam, seq }) => `${appParam} at ${seq}`).join(' and ');
    return possible(label, { type: 'app.work', params });
  });
}

/** The events that the actor at work may answer with. */
function answers(
  memory: AppMemory,
  surroundings: Moment<WorkerMachine, AppMemory>['surroundings'],
  isWalk: boolean,
): readonly Possible<WorkerMachine>[] {
  const { installed, tries, succeeded } = memory;
  if (lives(surroundings, 'recordStart'))
    return [
      possible('started', {
        type: 'start.recorded',
        installed,
        attempts: 1,
        work: false,
        installAgain: false,
        failed: true,
        events: [sent],
      }),
      possible('cannot be recorded', { type: 'record.failed', detail: 'no room' }),
    ];
  if (lives(surroundings, 'stopLeftovers')) return [possible('leftovers gone', { type: 'leftovers.gone' })];
  if (lives(surroundings, 'changeApp')) {
    const runs = tries < 2 || isWalk ? operations(memory) : [];
    const broken = { ...refusal, code: 'internal' } as const;
    const failed = {
      type: 'change.failed',
      attempts: installed ? 1 : 2,
      refusal: broken,
      events: [],
    } as const;
    return [
      made('made', null, 0),
      ...(memory.request === null
        ? [possible('no longer assigned', { type: 'app.removed', events: [sent] })]
        : []),
      ...runs.map((operation) => made(`made, ${operation.kind} is to run`, operation, tries + 1)),
      possible('refused', { type: 'change.refused', refusal }),
      ...(tries < 2 || isWalk ? [possible('cannot be stored', failed)] : []),
    ];
  }
  if (lives(surroundings, 'runOperation')) {
    return [true, false].map((well) =>
      possible(`ends ${well ? 'well' : 'badly'}`, { type: 'operation.ended', succeeded: well }),
    );
  }
  if (lives(surroundings, 'recordOperation')) {
    return [
      possible('recorded', { type: 'operation.recorded', succeeded, events: [sent] }),
      ...(succeeded
        ? []
        : [
            possible('recorded as held', {
              type: 'operation.recorded',
              succeeded,
              held: true,
              events: [sent],
            }),
          ]),
      possible('cannot be recorded', { type: 'record.failed', detail: 'no room' }),
    ];
  }
  if (!lives(surroundings, 'removeApp')) return [];
  return [
    possible('removed', { type: 'app.removed', events: [sent, sent] }),
    possible('cannot be removed', { type: 'remove.failed', refusal }),
  ];
}

const probation = { phase: 'probation', probationMs: 60_000 } as const;
const timedPhases: { readonly [label: string]: TimedPhase } = {
  'on probation': probation,
  'on the probation of an undo': { ...probation, phase: 'undoing' },
  'to be undone': { phase: 'undoing' },
  'to be undone again': { phase: 'undoing', isRetried: true },
  baking: { phase: 'baking' },
  promoted: { phase: 'promoted' },
  'rolled back': { phase: 'undone' },
  held: { phase: 'stopped', holdMs: null },
  'outside its window': { phase: 'settled', windowMs: 60_000 },
  'held for an hour': { phase: 'settled', holdMs: 3_600_000 },
};

/** The further answers for an app with `check`, `confirm`, `rest` or a hold. */
function safeAnswers({ memory }: Moment<WorkerMachine, AppMemory>): readonly Possible<WorkerMachine>[] {
  const { doing: now, installed, request, succeeded, verdict, operation } = memory;
  const events = [sent];
  const named = (...labels: string[]) =>
    Object.entries(timedPhases).filter(([label]) => labels.includes(label));
  switch (now) {
    case 'changing': {
      const guarded = operations(memory).map((one) =>
        made(`made, ${one.kind} is to be prepared`, { ...one, isGuarded: true }, 1),
      );
      if (!installed) return guarded;
      const undo = { id: 9, kind: 'on_change', isUndo: true } as const;
      const postponed = [null, probation].map((timedPhase) =>
        possible(`postponed ${timedPhase?.phase ?? ''}`, {
          type: 'change.postponed',
          waitMs: 3_000,
          timedPhase,
          events,
        }),
      );
      return [
        ...guarded,
        ...[true, false].map((isGuarded) =>
          made(`made, an undo is to run ${isGuarded}`, { ...undo, isGuarded }, 1),
        ),
        made('made, prepare is to run', { id: 6, kind: 'on_change', isPrepare: true }, 1),
        ...(request === null ? postponed : []),
        ...Object.entries(timedPhases).map(([label, timedPhase]) =>
          possible(`made, ${label}`, {
            type: 'change.made',
            operation: null,
            attempts: 1,
            value: {},
            events,
            timedPhase,
          }),
        ),
      ];
    }
    case 'preparing':
      return [
        possible('prepared', { type: 'operation.prepared' }),
        possible('cannot be prepared', { type: 'operation.ended', succeeded: false }),
      ];
    case 'recording': {
      const labels = operation?.isUndo
        ? [succeeded ? 'rolled back' : 'to be undone again', 'to be undone', 'held']
        : [succeeded ? 'on probation' : 'to be undone'];
      return named(...(installed ? labels : [])).map(([label, timedPhase]) =>
        possible(`recorded, ${label}`, { type: 'operation.recorded', succeeded, timedPhase, events }),
      );
    }
    case 'running':
      return request === null ? [] : [possible('the request brings nothing new', { type: 'operation.kept' })];
    case 'nothing':
      return (['good', 'bad'] as const).map((one) =>
        possible(`found ${one}`, { type: 'verdict.reached', verdict: one }),
      );
    case 'judging': {
      const isGood = verdict === 'good';
      return [
        possible('judged', {
          type: 'verdict.recorded',
          isGood,
          timedPhase: isGood ? null : { phase: 'undoing' },
          events,
        }),
        ...(isGood
          ? []
          : [
              possible('a repair has failed', { type: 'verdict.recorded', isGood, timedPhase: null, events }),
              possible('an undo has failed', {
                type: 'verdict.recorded',
                isGood,
                timedPhase: { phase: 'undoing', isRetried: true },
                events,
              }),
            ]),
        possible('cannot be judged', { type: 'record.failed', detail: 'no room' }),
      ];
    }
    default:
      return [];
  }
}

/** `on_change` runs only for an installed app, and `install` only on request. */
function operations({ installed, installAgain, request }: AppMemory): readonly AppOperation[] {
  if (installed) return [{ id: 7, kind: 'on_change' }];
  return installAgain || request?.what === 'install' ? [{ id: 8, kind: 'install' }] : [];
}

function made(label: string, operation: AppOperation | null, attempts: number): Possible<WorkerMachine> {
  const events = operation === null ? [] : [sent];
  return possible(label, { type: 'change.made', operation, attempts, value: {}, events });
}

const seed: AppSeed = {
  app,
  installed: true,
  attempts: 0,
  work: false,
  installAgain: false,
  failed: false,
  leftovers: [],
};

/** A state's name in the oracle's words. */
const doing: { readonly [state: string]: AppMemory['doing'] } = {
  'starting.recording': 'starting',
  'starting.unrecorded': 'to be started',
  recovering: 'stopping leftovers',
  'free.idle': 'nothing',
  'free.waiting': 'nothing',
  'free.awaitingWindow': 'nothing',
  deciding: 'changing',
  'judging.recording': 'judging',
  'judging.unrecorded': 'to be judged',
  'operating.awaitingTurn': 'preparing',
  'operating.running': 'running',
  'operating.recording': 'recording',
  'operating.unrecorded': 'to be recorded',
  removing: 'removing',
  removed: 'gone',
};

function nameOf(value: unknown): string {
  return typeof value === 'string'
    ? value
    : Object.entries(value as object)
        .flat()
        .join('.');
}

export const workerModel: Model<WorkerMachine, AppMemory> = {
  machine: workerMachine,
  starts: [
    {
      name: 'killed while it ran',
      input: { ...seed, attempts: 1, work: true, leftovers: ['op-7'], unfinished: { operation: 7 } },
    },
    {
      name: 'killed while it was installed',
      input: { ...seed, installed: false, attempts: 1, installAgain: true, leftovers: ['op-8'] },
    },
    {
      name: 'an installation was cut short',
      input: { ...seed, installed: false, installAgain: true },
    },
    { name: 'failing for long', input: { ...seed, attempts: 12, work: true } },
    { name: 'failed before it started', input: { ...seed, attempts: 3, failed: true } },
    { name: 'not installed', input: { ...seed, installed: false } },
    { name: 'not installed and in a grove', input: { ...seed, installed: false } },
    { name: 'installed and in a grove', input: seed },
    { name: 'with an operator', input: seed },
    { name: 'not installed and with confirm', input: { ...seed, installed: false } },
  ],
  alphabet,
  view: ({ context, value }) => ({
    doing: doing[nameOf(value)],
    installed: context.installed,
    waits: context.work,
    installAgain: context.installAgain,
    failed: context.failed,
    tries: context.attempts,
    request: context.request,
    operation: context.operation,
    heard: context.heard,
    timedPhase: context.timedPhase,
    waitMs: context.waitMs,
    verdict: context.verdict,
  }),
  matters: ({ value }) => value,
  oracle: {
    begin: ({ input }, first) => beginApp(input, first),
    judge: judgeApp,
    view: ({ succeeded: _succeeded, leftovers: _leftovers, ...known }) => known,
  },
  statesMax: 8_000,
  endings: /^(removed|asks to remove)$/,
  unreachable: {},
  mutants: [
    {
      mistake: 'who asks while something runs has no answer',
      machine: workerMachine.provide({ actions: { refuseBusy: () => undefined } }),
      complaint: /should say \[answers/,
    },
    {
      mistake: 'what the grove changed while something runs is forgotten',
      machine: workerMachine.provide({ actions: { deferWork: () => undefined } }),
      complaint: /should say \[grove.param-deferred/,
    },
    {
      mistake: 'a change that waits is reported each time it is heard of',
      machine: workerMachine.provide({
        actions: {
          deferWork: enqueueActions(({ context, event, enqueue }) => {
            if (event.type !== 'app.work') return;
            const { changes, effects } = deferWork({ ...context, heard: {} }, event);
            enqueue.assign({ work: true, heard: { ...context.heard, ...changes.heard } });
            for (const effect of effects) enqueue.sendTo(actorOfNode(appsName), effect);
          }),
        },
      }),
      complaint: /says \[grove.param-deferred/,
    },
    {
      mistake: 'something is begun beside what a former process left running',
      machine: redefined(workerMachine, (root) => {
        state(root, 'beginning').always = [{ guard: 'isUnfinished', target: 'starting' }, { target: 'free' }];
      }),
      complaint: /at work, should be stopLeftovers/,
    },
    {
      mistake: 'what failed is not tried again',
      machine: workerMachine.provide({
        guards: { hasPause: ({ context }) => !context.failed && pauseMs(context) !== null },
      }),
      complaint: /does not wait for pause/,
    },
    {
      mistake: 'what failed is tried again without a pause',
      machine: workerMachine.provide({
        guards: { hasWork: ({ context }) => context.work || context.failed },
      }),
      complaint: /should be|should know|threw/,
    },
    {
      mistake: 'each pause is as long as the first',
      machine: workerMachine.provide({
        delays: { pause: ({ context }) => (context.failed ? 1_000 : (pauseMs(context) ?? 0)) },
      }),
      complaint: /waits 1000, should wait/,
    },
    {
      mistake: 'a newer value waits for the older one',
      machine: redefined(workerMachine, (root) => {
        const [work, pause, ...others] = state(root, 'free.idle').always as readonly object[];
        state(root, 'free.idle').always = [pause, work, ...others];
      }),
      complaint: /at work, should be changeApp/,
    },
    {
      mistake: 'an installation that failed is tried again by itself',
      machine: workerMachine.provide({
        actions: { noteRecorded: assign(({ context }) => ({ ...context, operation: null, failed: true })) },
      }),
      complaint: /should/,
    },
    {
      mistake: 'an operation that ended is not recorded',
      machine: redefined(workerMachine, (root) => {
        state(root, 'operating.running').on['operation.ended'] = { target: '#worker.free' };
      }),
      complaint: /at work, should be recordOperation/,
    },
    {
      mistake: 'what cannot be recorded is given up',
      machine: redefined(workerMachine, (root) => {
        state(root, 'operating.recording').on['record.failed'] = { target: '#worker.free' };
      }),
      complaint: /does not wait for storeRetry|should know/,
    },
    {
      mistake: 'who is refused something ends an installation that was to be made again',
      machine: workerMachine.provide({
        actions: { noteRefused: assign({ request: null, installAgain: false }) },
      }),
      complaint: /should/,
    },
    {
      mistake: 'an installation that was cut short and cannot be made is tried without a pause',
      machine: workerMachine.provide({
        guards: { hasWork: ({ context }) => context.work || context.installAgain },
      }),
      complaint: /should/,
    },
    {
      mistake: 'pauses do not grow while the disk is full',
      machine: workerMachine.provide({
        actions: {
          noteChangeFailed: enqueueActions(({ context, event, enqueue }) => {
            if (event.type !== 'change.failed') return;
            const { changes, effects } = noteChangeFailed(context, event);
            enqueue.assign({ ...changes, attempts: event.attempts });
            for (const effect of effects) enqueue.sendTo(actorOfNode(appsName), effect);
          }),
        },
      }),
      complaint: /waits 1000, should wait 2000|should know/,
    },
    {
      mistake: 'what an operator ended is tried again',
      machine: workerMachine.provide({
        actions: {
          noteRecorded: assign(({ context, event }) => {
            if (event.type !== 'operation.recorded') return context;
            return { ...context, ...noteRecorded(context, { ...event, held: false }).changes };
          }),
        },
      }),
      complaint: /should/,
    },
    {
      mistake: 'a prepare that hangs does not hear of a newer definition',
      machine: workerMachine.provide({ guards: { isPreparing: () => false } }),
      complaint: /should ask the operation/,
    },
    {
      mistake: 'a bad change is not undone',
      machine: workerMachine.provide({
        guards: {
          hasWork: ({ context: { work, waitMs, installAgain, failed } }) =>
            work || waitMs !== null || (installAgain && !failed),
        },
      }),
      complaint: /at work, should be changeApp/,
    },
    {
      mistake: 'a hold for some hours stays for ever',
      machine: workerMachine.provide({ guards: { hasPause: ({ context }) => context.failed } }),
      complaint: /does not wait for pause/,
    },
    {
      mistake: 'an app that could not be removed is gone',
      machine: redefined(workerMachine, (root) => {
        state(root, 'removing').on['remove.failed'] = { target: 'removed', actions: 'noteRemoveFailed' };
      }),
      complaint: /on cannot be removed: .*should tell .*worker.rested/,
    },
  ],
};
