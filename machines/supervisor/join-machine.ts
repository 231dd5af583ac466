/**
 * A join tries the addresses of an invite until a peer sends a payload that makes this node a member.
 *
 * On success the supervisor leaves its state `joining`, which stops this machine. So the machine produces an
 * output only when the join fails, and that output is the reason.
 */
import { assign, enqueueActions, or, sendTo, setup, stateIn } from 'xstate';
import { joinRetriesMax } from '../../src/node/protocol/index.ts';
import type { Refusal } from '../../src/node/protocol/types.ts';
import { toLinksActor } from '../actor-of-node.ts';
import { joinDelays } from '../delays.ts';
import { type DialAttemptOutput, dialAttemptMachine } from '../dial/dial-attempt-machine.ts';
import type { JoinRequest } from '../events.ts';
import { expectType } from '../expect-type.ts';
import { unprovidedActor } from '../unprovided.ts';
import type { ArrivalInput, JoinDropped, JoinReached, LinkReceiving, ToJoin } from './join-events.ts';
import {
  failureOfDial,
  failureOfEnd,
  failureOfVerdict,
  type JoinFailure,
  joinRefusal,
} from './join-failures.ts';

export interface JoinInput {
  /** The leader that the invite names. */
  readonly leaderFingerprint: string;
  readonly targets: JoinRequest['targets'];
  /** True while the join waits for the leader to dial this node. */
  readonly leaderDials?: boolean;
  /**
   * If set, a member that refuses the join is not dialled again. A join normally retries, because a new
   * invite needs time to reach all members. That is unnecessary for a member that rejoins after rebuilding
   * its database, because the others already know it.
   */
  readonly asksOnce?: boolean;
}

export interface JoinContext extends JoinInput {
  /** The failures so far, at most one for each address. */
  readonly failures: readonly JoinFailure[];
  /**
   * A member may refuse the join because it has not heard of the invite yet, so the join dials it again. This
   * counts those retries.
   */
  readonly retries: number;
  /** The link that the join uses, and the address in the invite that was dialled to open it. */
  readonly link: { readonly linkId: string; readonly address: string } | null;
  readonly timedOut: boolean;
}

type DialsDone = { readonly type: 'xstate.done.actor.dial.invite'; readonly output: DialAttemptOutput };
export type JoinEvent = ToJoin | LinkReceiving | DialsDone;

/**
 * The kinds of refusal that may be temporary, because the member may not have received the payload that
 * invites this node yet.
 */
const earlyKinds: readonly string[] = ['unauthorised', 'not-listed'];

const giveUpLink = { target: '#join.trying.linked.closing', actions: ['noteSilence', 'dropSilent'] } as const;

export const joinMachine = setup({
  types: {
    input: {} as JoinInput,
    context: {} as JoinContext,
    events: {} as JoinEvent,
    output: {} as Refusal,
  },
  actors: { dialAttempt: dialAttemptMachine, arrival: unprovidedActor<ArrivalInput>('arrival') },
  guards: {
    awaitsPayload: or([
      stateIn({ trying: { linked: 'awaitingStart' } }),
      stateIn({ trying: { linked: 'awaitingRest' } }),
    ]),
    hasTargets: ({ context }) => remaining(context).length > 0,
    comesTooEarly: ({ context }) =>
      context.asksOnce !== true && context.retries < joinRetriesMax && hasEarlyRefusal(context),
    awaitsLeader: ({ context }) => context.leaderDials === true,
    connected: ({ event }) => 'output' in event && event.output.outcome === 'connected',
    isUnfit: ({ event }) => event.type === 'candidate.judged' && failureOfVerdict(event.outcome) !== null,
  },
  actions: {
    reportLink: enqueueActions(({ event, enqueue }) => {
      const { output } = expectType(event, 'xstate.done.actor.dial.invite');
      if (output.outcome !== 'connected') return;
      const { linkId, fingerprint, address, reached = address } = output;
      enqueue.assign({ link: { linkId, address } });
      enqueue.sendTo(toLinksActor, {
        type: 'join.reached',
        linkId,
        fingerprint,
        address: reached,
      } satisfies JoinReached);
    }),
    noteDialled: assign(({ context, event }) => {
      const { linkId, address } = expectType(event, 'join.dialled');
      const failures = context.failures.filter((failure) => failure.address !== address);
      return { link: { linkId, address }, failures, leaderDials: false };
    }),
    noteDialsFailed: assign(({ context, event }) => {
      const { output } = expectType(event, 'xstate.done.actor.dial.invite');
      if (output.outcome !== 'failed') return {};
      return { failures: [...context.failures, ...output.attempts.map(failureOfDial)] };
    }),
    noteSilence: assign(({ context }) =>
      failLink(context, { kind: 'silent', detail: 'it took the link and sent no version in time' }),
    ),
    dropSilent: sendTo(toLinksActor, ({ context }) => dropped(context, 'no version in time')),
    dropUnfit: enqueueActions(({ context, event, enqueue }) => {
      const { outcome } = expectType(event, 'candidate.judged');
      const failure = failureOfVerdict(outcome);
      if (failure !== null) enqueue.assign(failLink(context, failure));
      // If this node has refused the payload, the peer actor tells the peer why and closes the link. So the
      // join need not close it.
      if (outcome.kind === 'refused') return;
      enqueue.sendTo(toLinksActor, dropped(context, 'this node cannot join with that version'));
    }),
    noteEnd: assign(({ context, event }) =>
      failLink(context, failureOfEnd(expectType(event, 'peer.closed'))),
    ),
    forgetLink: assign({ link: null }),
    forgetEarlyRefusals: assign(({ context }) => ({
      failures: context.failures.filter(({ kind }) => !earlyKinds.includes(kind)),
      retries: context.retries + 1,
    })),
    noteTimeout: assign({ timedOut: true }),
  },
  delays: joinDelays,
}).createMachine({
  id: 'join',
  context: ({ input }) => ({
    leaderDials: false,
    ...input,
    failures: [],
    retries: 0,
    link: null,
    timedOut: false,
  }),
  initial: 'trying',
  states: {
    trying: {
      initial: 'choosing',
      after: { joinTimeout: { target: 'failed', actions: 'noteTimeout' } },
      // A join should not time out while a large payload is still arriving. So each `link.receiving`
      // re-enters `trying`, which restarts the time-outs of both the join and its link.
      on: {
        'link.receiving': { guard: 'awaitsPayload', target: '.linked.awaitingRest', reenter: true },
        'join.dialled': { target: '.linked', actions: 'noteDialled' },
      },
      states: {
        // g[impl membership.join-targets]
        choosing: {
          always: [
            { guard: 'hasTargets', target: 'dialling' },
            { guard: 'comesTooEarly', target: 'waiting' },
            { guard: 'awaitsLeader', target: 'expectingLeader' },
            { target: '#join.failed' },
          ],
        },
        dialling: {
          invoke: {
            src: 'dialAttempt',
            id: 'dial.invite',
            input: ({ context }) => ({ attempt: 'dial.invite', targets: remaining(context) }),
          },
          on: {
            'xstate.done.actor.dial.invite': [
              { guard: 'connected', target: 'linked', actions: 'reportLink' },
              { target: 'choosing', actions: 'noteDialsFailed' },
            ],
          },
        },
        linked: {
          initial: 'awaitingStart',
          on: {
            'candidate.judged': { guard: 'isUnfit', target: '.closing', actions: 'dropUnfit' },
            'peer.closed': { target: 'choosing', actions: ['noteEnd', 'forgetLink'] },
          },
          states: {
            // g[impl membership.join-silent]
            awaitingStart: {
              invoke: { src: 'arrival', id: 'arrival', input: ({ context }) => watch(context, 'start') },
              after: { joinAnswerTimeout: giveUpLink },
              on: { 'peer.answered': 'answered' },
            },
            awaitingRest: {
              invoke: { src: 'arrival', id: 'arrival', input: ({ context }) => watch(context, 'rest') },
              after: { joinStallTimeout: giveUpLink },
              on: { 'peer.answered': 'answered' },
            },
            // The payload has arrived. This state has no time-out of its own, because verifying and storing a
            // payload may take long on a slow machine. The time-out of the whole join still applies.
            answered: {},
            closing: { on: { 'candidate.judged': {} } },
          },
        },
        // g[impl membership.join-dialled]
        expectingLeader: {},
        // g[impl membership.join-early]
        waiting: { after: { joinRetryDelay: { target: 'dialling', actions: 'forgetEarlyRefusals' } } },
      },
    },
    failed: { type: 'final' },
  },
  output: ({ context }) => joinRefusal(context),
});

function remaining({ targets, failures }: JoinContext): JoinContext['targets'] {
  return targets.filter(({ address }) => !failures.some((failure) => failure.address === address));
}

/**
 * Whether a member other than the leader has refused the join, perhaps only because it has not heard of the
 * invite yet. A refusal by the leader is final, because the leader knows all invites.
 */
function hasEarlyRefusal({ targets, failures, leaderFingerprint }: JoinContext): boolean {
  return failures.some(({ address, kind }) => {
    const target = targets.find((candidate) => candidate.address === address);
    return earlyKinds.includes(kind) && target?.fingerprint !== leaderFingerprint;
  });
}

/**
 * Records why the join's link has failed. Only the first failure is kept, because it is the cause. The close
 * of the link that follows is just a consequence.
 */
function failLink(
  { link, failures }: JoinContext,
  failure: Omit<JoinFailure, 'address'>,
): Partial<JoinContext> {
  if (link === null || failures.some(({ address }) => address === link.address)) return {};
  return { failures: [...failures, { address: link.address, ...failure }] };
}

function watch({ link }: JoinContext, part: ArrivalInput['part']): ArrivalInput {
  return { linkId: link?.linkId ?? null, part };
}

function dropped({ link }: JoinContext, reason: string): JoinDropped {
  if (link === null) throw new Error('the join has no link');
  return { type: 'join.dropped', linkId: link.linkId, reason };
}
