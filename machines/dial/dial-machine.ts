/**
 * The dial loop: which peer to dial next, how long to back off after a failure, and which links to trade. It keeps
 * the address book. It has no IO: it spawns an attempt for each dial and sends everything else to its parent.
 */
import { type DoneActorEvent, type ErrorActorEvent, setup } from 'xstate';
import type { DialTarget } from '../../src/protocol/index.ts';
import { toLinksActor, toSupervisor } from '../actor-of-node.ts';
import { interpreter } from '../interpreter.ts';
import { unprovidedActor } from '../unprovided.ts';
import { type DialAttemptOutput, dialAttemptMachine } from './dial-attempt-machine.ts';
import { type DialContext, type DialEffect, type DialInput, initialContext } from './dial-context.ts';
import { dialDelays } from './dial-delays.ts';
import type { AddressProbed, LeaderHeard, SupervisorToDialLoop } from './dial-events.ts';
import { hintsHeard } from './dial-hints.ts';
import { probeEnded, probeNext } from './dial-probing.ts';
import { hasSought } from './dial-seeking.ts';
import {
  acceptanceOver,
  addressesChanged,
  addressesTold,
  attemptEnded,
  dialWanted,
  haveRound,
  leaderHeard,
  linkDown,
  linkUp,
  membershipChanged,
  restOver,
  saveBook,
  wake,
} from './dial-steps.ts';
import { tellPeers } from './dial-telling.ts';

type AttemptDone = DoneActorEvent<DialAttemptOutput, `dial.${string}`>;
type AttemptBroke = ErrorActorEvent<unknown, `dial.${string}`>;

/** Events that the dial loop sends to itself, most of them after a delay. */
type OwnEvent =
  | { readonly type: 'rest.over'; readonly fingerprint: string; readonly retry: boolean }
  | { readonly type: 'acceptance.over'; readonly fingerprint: string }
  | { readonly type: 'dial.wanted'; readonly fingerprints: readonly string[] | null }
  | { readonly type: 'round.wanted' }
  | { readonly type: 'save.due' }
  | { readonly type: 'tell.due' };

export type DialEvent =
  | SupervisorToDialLoop
  | LeaderHeard
  | AddressProbed
  | AttemptDone
  | AttemptBroke
  | OwnEvent;

const base = setup({
  types: {
    input: {} as DialInput,
    context: {} as DialContext,
    events: {} as DialEvent,
  },
  actors: {
    dialAttempt: dialAttemptMachine,
    probeAddress: unprovidedActor<DialTarget>('probeAddress'),
  },
  guards: {
    hasSought: ({ context }) => hasSought(context),
    isSuspicion: ({ event }) => event.type === 'revocation.suspected' && event.on,
  },
  delays: {
    roundInterval: ({ context }) => context.roundMs,
    suspectedInterval: dialDelays.suspectedInterval,
    acceptanceTimeout: dialDelays.acceptanceTimeout,
    saveBookDelay: dialDelays.saveBookDelay,
    tellPeersDelay: dialDelays.tellPeersDelay,
  },
});

const { take, on } = interpreter(base).withEffects<DialEffect>({
  send: (enqueue, { event }) =>
    enqueue.sendTo(event.type === 'book.save' ? toSupervisor : toLinksActor, event),
  dial: (enqueue, { fingerprint, targets }) => {
    const id = `dial.${fingerprint}` as const;
    enqueue.spawnChild('dialAttempt', { id, input: { attempt: id, targets } });
  },
  // A finished attempt stays among the children until it is stopped.
  'stop-dial': (enqueue, { fingerprint }) => enqueue.stopChild(`dial.${fingerprint}`),
  probe: (enqueue, { target }) => enqueue.spawnChild('probeAddress', { id: 'probe', input: target }),
  'stop-probe': (enqueue) => enqueue.stopChild('probe'),
  rest: (enqueue, { fingerprint, retry, delayMs }) =>
    enqueue.raise({ type: 'rest.over', fingerprint, retry }, { id: `rest.${fingerprint}`, delay: delayMs }),
  'await-acceptance': (enqueue, { fingerprint }) =>
    enqueue.raise(
      { type: 'acceptance.over', fingerprint },
      { id: `acceptance.${fingerprint}`, delay: 'acceptanceTimeout' },
    ),
  'stop-waiting': (enqueue, { fingerprint }) => {
    enqueue.cancel(`rest.${fingerprint}`);
    enqueue.cancel(`acceptance.${fingerprint}`);
  },
  want: (enqueue, { fingerprints }) => enqueue.raise({ type: 'dial.wanted', fingerprints }),
  'want-round': (enqueue) => enqueue.raise({ type: 'round.wanted' }),
  'save-later': (enqueue) => {
    enqueue.cancel('save');
    enqueue.raise({ type: 'save.due' }, { id: 'save', delay: 'saveBookDelay' });
  },
  'save-never': (enqueue) => enqueue.cancel('save'),
  'tell-later': (enqueue) => enqueue.raise({ type: 'tell.due' }, { id: 'tell', delay: 'tellPeersDelay' }),
});

export const dialMachine = base
  .extend({
    actions: {
      haveRound: take(haveRound),
      // Peers that falsely report a revocation may hold all links: each of the rare rounds trades one.
      haveRareRound: take((context) => haveRound({ ...context, roundsToTrade: 0 })),
      dialWanted: on('dial.wanted', (context, { fingerprints }) => dialWanted(context, fingerprints)),
      // A broken attempt is one failed dial, not the end of the loop.
      endAttempt: take((context, event) => {
        if (isDone(event)) return attemptEnded(context, peerOf(event.actorId), event.output);
        if (isBroken(event)) return attemptEnded(context, peerOf(event.actorId), brokenOutput(event.error));
        throw new Error(`internal mistake: ${event.type} ends no attempt`);
      }),
      endRest: on('rest.over', (context, { fingerprint, retry }) => restOver(context, fingerprint, retry)),
      endAcceptance: on('acceptance.over', (context, { fingerprint }) =>
        acceptanceOver(context, fingerprint),
      ),
      noteLinkUp: on('link.up', linkUp),
      noteLinkDown: on('link.down', linkDown),
      takeHints: on('hints', hintsHeard),
      probeSender: on('hints', (context, { from }) => probeNext(context, [from])),
      probeNext: take((context) => probeNext(context)),
      endProbe: on('address.probed', probeEnded),
      changeMembers: on('membership.changed', membershipChanged),
      takeAddresses: on('addresses.told', addressesTold),
      changeAddresses: on('addresses.changed', addressesChanged),
      endAllRests: on('wake', wake),
      noteSeek: on('members.seek', (_context, { replacing }) => ({ changes: { replacing }, effects: [] })),
      reportSought: take(() => ({
        changes: { replacing: null },
        effects: [{ do: 'send', event: { type: 'members.sought' } }],
      })),
      noteLeaderHeard: take(leaderHeard),
      saveBook: take(saveBook),
      tellPeers: take(tellPeers),
    },
  })
  .createMachine({
    id: 'dialLoop',
    context: ({ input }) => initialContext(input),
    initial: 'looking',
    always: { guard: 'hasSought', actions: 'reportSought' },
    on: {
      'members.seek': { actions: 'noteSeek' },
      'membership.changed': { actions: 'changeMembers' },
      'addresses.told': { actions: 'takeAddresses' },
      'addresses.changed': { actions: 'changeAddresses' },
      'link.up': { actions: 'noteLinkUp' },
      'link.down': { actions: 'noteLinkDown' },
      hints: { actions: ['takeHints', 'probeSender'] },
      'address.probed': { actions: ['endProbe', 'probeNext'] },
      'leader.heard': { actions: 'noteLeaderHeard' },
      wake: { actions: 'endAllRests' },
      'rest.over': { actions: 'endRest' },
      'acceptance.over': { actions: 'endAcceptance' },
      'xstate.done.actor.dial.*': { actions: 'endAttempt' },
      'xstate.error.actor.dial.*': { actions: 'endAttempt' },
      'save.due': { actions: 'saveBook' },
      'book.flush': { actions: 'saveBook' },
      'tell.due': { actions: 'tellPeers' },
    },
    states: {
      // g[impl dial.round] g[impl dial.idle]
      looking: {
        entry: ['haveRound', 'probeNext'],
        after: { roundInterval: { target: 'looking', reenter: true } },
        on: {
          'dial.wanted': { actions: 'dialWanted' },
          'round.wanted': { target: 'looking', reenter: true },
          'revocation.suspected': { guard: 'isSuspicion', target: 'suspected' },
        },
      },
      // g[impl dial.suspected]
      // Between rounds nothing is dialled, so requests for dials are ignored.
      suspected: {
        after: { suspectedInterval: { target: 'suspected', reenter: true, actions: 'haveRareRound' } },
        on: {
          'revocation.suspected': [{ guard: 'isSuspicion' }, { target: 'looking' }],
        },
      },
    },
  });

function isDone(event: DialEvent): event is AttemptDone {
  return event.type.startsWith('xstate.done.actor.dial.');
}

function isBroken(event: DialEvent): event is AttemptBroke {
  return event.type.startsWith('xstate.error.actor.dial.');
}

function peerOf(attempt: string): string {
  return attempt.slice('dial.'.length);
}

function brokenOutput(error: unknown): DialAttemptOutput {
  const detail = `internal mistake while dialling: ${error instanceof Error ? error.message : String(error)}`;
  return { outcome: 'failed', attempts: [{ address: 'none', kind: 'internal', code: null, detail }] };
}
