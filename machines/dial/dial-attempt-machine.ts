/**
 * One dial attempt. It dials the addresses of one or several peers, each a moment after the previous one, and
 * the first connection wins. Its output is the new link, or one error for each address.
 *
 * The dial loop uses this machine for every dial, and the supervisor uses it to join a grove.
 */
import { enqueueActions, setup } from 'xstate';
import type { PeerTarget } from '../../src/node/protocol/dialling/plan-round.ts';
import { unprovidedActor } from '../unprovided.ts';
import { dialDelays } from './dial-delays.ts';
import type { AddressFailure, AddressToAttempt, DialAddressInput } from './dial-events.ts';

/** An attempt dials at most this many targets, and ignores the rest. */
export const attemptTargetsMax = 16;

export interface DialAttemptInput {
  /** The attempt's id, which is unique among the running attempts. */
  readonly attempt: string;
  /**
   * The addresses to dial, best first. An address that is listed twice is dialled once, with the fingerprint
   * of its first entry.
   */
  readonly targets: readonly PeerTarget[];
}

export interface DialAttemptContext {
  readonly attempt: string;
  readonly targets: readonly PeerTarget[];
  /** How many of `targets` have been started. They are started in order. */
  readonly started: number;
  readonly failures: readonly AddressFailure[];
  readonly winner: Winner | null;
}

interface Winner extends PeerTarget {
  readonly linkId: string;
  /** If `address` has a host name, this is the IP address and port that answered. */
  readonly reached?: string;
}

type StaggerOver = { readonly type: 'stagger.over' };

export type DialAttemptEvent = AddressToAttempt | StaggerOver;

export type DialAttemptOutput =
  | ({ readonly outcome: 'connected' } & Winner)
  | { readonly outcome: 'failed'; readonly attempts: readonly AddressFailure[] };

export const dialAttemptMachine = setup({
  types: {
    input: {} as DialAttemptInput,
    context: {} as DialAttemptContext,
    events: {} as DialAttemptEvent,
    output: {} as DialAttemptOutput,
  },
  actors: {
    dialAddress: unprovidedActor<DialAddressInput>('dialAddress'),
  },
  guards: {
    isAwaited: ({ context, event }) =>
      event.type !== 'stagger.over' && pending(context).some(({ address }) => address === event.address),
    isLastToFail: ({ context, event }) =>
      event.type === 'address.failed' &&
      context.started === context.targets.length &&
      pending(context).every(({ address }) => address === event.address),
    hasNoTargets: ({ context }) => context.targets.length === 0,
  },
  actions: {
    // g[impl dial.race]
    startNext: enqueueActions(({ context, enqueue }) => {
      const target = context.targets[context.started];
      enqueue.cancel('stagger');
      if (target === undefined) return;
      enqueue.spawnChild('dialAddress', {
        id: childId(target.address),
        input: { attempt: context.attempt, ...target },
      });
      enqueue.assign({ started: context.started + 1 });
      if (context.started + 1 < context.targets.length) {
        enqueue.raise({ type: 'stagger.over' }, { id: 'stagger', delay: 'raceStagger' });
      }
    }),
    noteFailure: enqueueActions(({ context, event, enqueue }) => {
      if (event.type !== 'address.failed') return;
      const { type: _type, ...failure } = event;
      enqueue.assign({ failures: [...context.failures, failure] });
      enqueue.stopChild(childId(failure.address));
    }),
    noteWinner: enqueueActions(({ context, event, enqueue }) => {
      if (event.type !== 'address.connected') return;
      const target = context.targets.find(({ address }) => address === event.address);
      if (target === undefined) return;
      const reached = event.reached === undefined ? {} : { reached: event.reached };
      enqueue.assign({ winner: { linkId: event.linkId, ...target, ...reached } });
    }),
    noteTimeout: enqueueActions(({ context, enqueue }) => {
      const unanswered = pending(context).map(({ address }) => ({
        address,
        kind: 'timeout',
        code: null,
        detail:
          'no answer in time: is the node running there, and does a firewall let its port through, on UDP or TCP?',
      }));
      enqueue.assign({ failures: [...context.failures, ...unanswered] });
    }),
    // g[impl dial.cancel]
    // When a machine reaches a final state, XState stops its children but leaves them in the snapshot. Only
    // `stopChild` removes them.
    stopAll: enqueueActions(({ context, enqueue }) => {
      for (const { address } of context.targets) enqueue.stopChild(childId(address));
    }),
  },
  delays: {
    raceStagger: dialDelays.raceStagger,
    attemptTimeout: dialDelays.attemptTimeout,
  },
}).createMachine({
  id: 'dialAttempt',
  context: ({ input }) => ({
    attempt: input.attempt,
    targets: distinct(input.targets).slice(0, attemptTargetsMax),
    started: 0,
    failures: [],
    winner: null,
  }),
  initial: 'starting',
  states: {
    starting: {
      always: [{ guard: 'hasNoTargets', target: 'failed' }, { target: 'racing' }],
    },
    racing: {
      entry: 'startNext',
      after: {
        attemptTimeout: { target: 'failed', actions: 'noteTimeout' },
      },
      on: {
        'stagger.over': { actions: 'startNext' },
        'address.connected': { guard: 'isAwaited', target: 'connected', actions: 'noteWinner' },
        'address.failed': [
          { guard: 'isLastToFail', target: 'failed', actions: 'noteFailure' },
          { guard: 'isAwaited', actions: ['noteFailure', 'startNext'] },
        ],
      },
    },
    connected: { type: 'final', entry: 'stopAll' },
    failed: { type: 'final', entry: 'stopAll' },
  },
  output: ({ context }) =>
    context.winner === null
      ? { outcome: 'failed', attempts: context.failures }
      : { outcome: 'connected', ...context.winner },
});

/** Targets that were started and have neither connected nor failed. */
function pending(context: DialAttemptContext): readonly PeerTarget[] {
  const failed = new Set(context.failures.map(({ address }) => address));
  return context.targets.slice(0, context.started).filter(({ address }) => !failed.has(address));
}

function distinct(targets: readonly PeerTarget[]): readonly PeerTarget[] {
  return targets.filter(
    (target, index) => targets.findIndex(({ address }) => address === target.address) === index,
  );
}

function childId(address: string): string {
  return `address.${address}`;
}
