/**
 * The fetch of one source. It asks its linked peers who has the next block, and receives from the first that
 * does. If none does, it asks them in turn to fetch the source for it, beginning with the next hop towards
 * the leader. Such a relay runs this same chart.
 *
 * The chart knows no bytes and no position. The blocks in the store say what is still lacking, so a fetch
 * goes on where it stopped after a lost link or a power cut. It runs until the node has the source, or no
 * longer needs it.
 */

import { assign, cancel, enqueueActions, setup } from 'xstate';
import { unprovidedActor } from '../../../../machines/unprovided.ts';
import { backOffMs } from '../../../node/protocol/index.ts';
import type { FetchEvent } from './file-events.ts';

export interface FetchInput {
  /** The hash of the source's manifest. */
  readonly source: string;
}

export interface FetchContext extends FetchInput {
  /** The fingerprint of the peer that is being asked; empty before the first. */
  readonly peer: string;
  /** The peers to ask after `peer`. */
  readonly relays: readonly string[];
  /** Rounds through the peers since the last stored block. */
  readonly rounds: number;
  /** Answers `later` in a row. */
  readonly polls: number;
  /** How often a peer brought nothing in time. */
  readonly timeouts: number;
  /** The peers that brought nothing in time, and have brought no object since. The most recent is last. */
  readonly stalled: readonly string[];
}

export type SeekInput = Pick<FetchContext, 'source' | 'rounds' | 'peer' | 'stalled'>;
export type RestInput = Pick<FetchContext, 'source' | 'rounds' | 'timeouts'>;
export type PeerFetchInput = Pick<FetchContext, 'source' | 'peer'>;

const stalledMax = 8;

/** Each is the first value and the largest of a delay that doubles. */
const backOffsMs = {
  poll: [250, 4_000],
  rest: [1_000, 900_000],
  /**
   * A relay on a very slow line needs minutes for one block, so a peer gets more time after each time-out.
   */
  patience: [60_000, 960_000],
} as const;

function backOff(name: keyof typeof backOffsMs, times: number): number {
  const [firstMs, largestMs] = backOffsMs[name];
  return backOffMs(firstMs, times, largestMs);
}

const otherStalled = ({ stalled, peer }: FetchContext) => stalled.filter((other) => other !== peer);
const ofSource = ({ context: { source } }: { readonly context: FetchContext }): FetchInput => ({ source });
const ofPeer = ({ context: { source, peer } }: { readonly context: FetchContext }): PeerFetchInput => ({
  source,
  peer,
});

// g[impl transfer.holder]
export const fetchMachine = setup({
  types: { input: {} as FetchInput, context: {} as FetchContext, events: {} as FetchEvent },
  actors: {
    checkRoom: unprovidedActor<FetchInput>('checkRoom'),
    seekHolder: unprovidedActor<SeekInput>('seekHolder'),
    askPeer: unprovidedActor<PeerFetchInput>('askPeer'),
    receiveBlocks: unprovidedActor<PeerFetchInput>('receiveBlocks'),
    awaitPeer: unprovidedActor<PeerFetchInput>('awaitPeer'),
    watchLinks: unprovidedActor<RestInput>('watchLinks'),
    declineRelaying: unprovidedActor<FetchInput>('declineRelaying'),
  },
  guards: {
    hasRelay: ({ context }) => context.relays.length > 0,
  },
  actions: {
    noteHolder: assign(({ event }) =>
      event.type === 'holder.found' ? { peer: event.peer, relays: event.relays } : {},
    ),
    noteRelays: assign(({ event }) => (event.type === 'holder.unknown' ? { relays: event.relays } : {})),
    noteProspect: assign(({ event }) => (event.type === 'prospect.seen' ? { peer: event.peer } : {})),
    takeRelay: assign(({ context }) => {
      const [peer = '', ...relays] = context.relays;
      return { peer, relays, polls: 0 };
    }),
    noteProgress: assign(({ context, event }) =>
      event.type === 'bytes.arrived' && !event.hasStored
        ? { polls: 0 }
        : { polls: 0, rounds: 0, stalled: otherStalled(context) },
    ),
    countPoll: assign({ polls: ({ context }) => context.polls + 1 }),
    countRound: assign({ rounds: ({ context }) => context.rounds + 1 }),
    countTimeout: assign(({ context }) => ({
      timeouts: context.timeouts + 1,
      stalled: [...otherStalled(context), context.peer].slice(-stalledMax),
    })),
    renewPatience: enqueueActions(({ enqueue }) => {
      enqueue.cancel('patience');
      enqueue.raise({ type: 'patience.over' }, { id: 'patience', delay: 'patience' });
    }),
    endPatience: cancel('patience'),
  },
  delays: {
    roomRetry: 30_000,
    relinkGrace: 5_000,
    poll: ({ context }) => backOff('poll', context.polls),
    rest: ({ context }) => backOff('rest', context.rounds),
    patience: ({ context }) => backOff('patience', context.timeouts),
  },
}).createMachine({
  id: 'fetch',
  context: ({ input }) => ({
    source: input.source,
    peer: '',
    relays: [],
    rounds: 0,
    polls: 0,
    timeouts: 0,
    stalled: [],
  }),
  initial: 'checkingRoom',
  states: {
    checkingRoom: {
      invoke: { id: 'checkRoom', src: 'checkRoom', input: ofSource },
      on: { 'room.found': 'seeking', 'room.lacking': 'lackingRoom' },
    },
    lackingRoom: {
      invoke: { id: 'declineRelaying', src: 'declineRelaying', input: ofSource },
      after: { roomRetry: 'checkingRoom' },
    },
    seeking: {
      invoke: {
        id: 'seekHolder',
        src: 'seekHolder',
        input: ({ context: { source, rounds, peer, stalled } }) => ({ source, rounds, peer, stalled }),
      },
      on: {
        'holder.found': { target: 'fromPeer.receiving', actions: 'noteHolder' },
        'holder.unknown': { target: 'choosing', actions: 'noteRelays' },
      },
    },
    choosing: {
      always: [{ guard: 'hasRelay', target: 'fromPeer', actions: 'takeRelay' }, { target: 'resting' }],
    },
    fromPeer: {
      entry: 'renewPatience',
      exit: 'endPatience',
      initial: 'asking',
      states: {
        asking: {
          invoke: { id: 'askPeer', src: 'askPeer', input: ofPeer },
          on: { 'peer.holds': 'receiving', 'peer.fetches': 'waiting' },
        },
        waiting: { after: { poll: { target: 'asking', actions: 'countPoll' } } },
        receiving: {
          invoke: { id: 'receiveBlocks', src: 'receiveBlocks', input: ofPeer },
          on: { 'bytes.arrived': { actions: ['noteProgress', 'renewPatience'] }, 'peer.fetches': 'waiting' },
        },
      },
      on: {
        // Only the manifest says how large the source is.
        'manifest.stored': { target: 'checkingRoom', actions: 'noteProgress' },
        'room.lacking': 'lackingRoom',
        'room.shrunk': 'checkingRoom',
        'peer.failed': 'choosing',
        'patience.over': { target: 'choosing', actions: 'countTimeout' },
        'peer.unlinked': 'relinking',
      },
    },
    // A link is renewed every 64 MiB. A relay that was asked in that moment would cost one more copy.
    relinking: {
      invoke: { id: 'awaitPeer', src: 'awaitPeer', input: ofPeer },
      on: { 'peer.linked': 'fromPeer' },
      after: { relinkGrace: 'seeking' },
    },
    resting: {
      invoke: [
        {
          id: 'watchLinks',
          src: 'watchLinks',
          input: ({ context: { source, rounds, timeouts } }) => ({ source, rounds, timeouts }),
        },
        { id: 'declineRelaying', src: 'declineRelaying', input: ofSource },
      ],
      on: { 'prospect.seen': { target: 'checkingRoom', actions: ['noteProspect', 'countRound'] } },
      after: { rest: { target: 'checkingRoom', actions: 'countRound' } },
    },
  },
});
