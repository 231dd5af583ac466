/**
 * Tells people when something breaks. It looks at the node at a steady pace, and posts one message for a look
 * that has news.
 *
 * The looks go on in every state, because they measure how long a finding lasts. After a failed post the
 * notifier pauses, and the first look after the pause brings the next try. What was told is kept outside,
 * because this actor may be replaced at any time.
 */

import { assign, raise, setup } from 'xstate';
import { expectType, unprovidedAction, unprovidedActor } from '../../../machines/index.ts';
import { backOffMs } from '../../node/protocol/index.ts';

export const graceSecondsDefault = 300;

export interface NotifierContext {
  /** Posts that have failed in a row. */
  readonly failures: number;
  /** Of the last failure. */
  readonly cause: string | null;
}

/** The answer of the action `look`. */
export type NewsLooked = { readonly type: 'news.looked'; readonly isDue: boolean };

/** From the actor `post`. `cause`: a status or the code of a network error, and nothing of the URL. */
export type PostEnded =
  { readonly type: 'post.accepted' } | { readonly type: 'post.failed'; readonly cause: string };

export type NotifierEvent = NewsLooked | PostEnded | { readonly type: 'look.due' };

const lookMsMin = 1_000;
/** A look judges every member, which takes a leader of 2,000 about a tenth of a second. */
const lookMsMax = 25_000;
const pauseMsMax = 5 * 60_000;
const postTimeoutMs = 10_000;

/** A pause ends between two looks, so the retries come one, two, four … looks apart. */
export function notifierDelays(graceMs: number) {
  const look = Math.max(lookMsMin, Math.min(lookMsMax, graceMs / 2));
  return {
    look,
    postTimeout: postTimeoutMs,
    pause: ({ context }: { readonly context: NotifierContext }) =>
      backOffMs(look, context.failures - 1, pauseMsMax) - look / 2,
  };
}

export const notifierMachine = setup({
  types: { context: {} as NotifierContext, events: {} as NotifierEvent },
  actors: { post: unprovidedActor('post'), saveAtStop: unprovidedActor('saveAtStop') },
  guards: { isDue: ({ event }) => expectType(event, 'news.looked').isDue },
  actions: {
    look: unprovidedAction<undefined>('look'),
    logFailure: unprovidedAction<NotifierContext>('logFailure'),
    planLook: raise({ type: 'look.due' }, { delay: 'look' }),
    countFailure: assign(({ context, event }) => ({
      failures: context.failures + 1,
      cause: event.type === 'post.failed' ? event.cause : `no answer in ${postTimeoutMs / 1_000} s`,
    })),
    forgetFailures: assign({ failures: 0, cause: null }),
  },
  delays: notifierDelays(graceSecondsDefault * 1_000),
}).createMachine({
  id: 'notifier',
  context: { failures: 0, cause: null },
  // XState runs no exit action of a machine that its parent stops, but it does run the clean-up of an actor.
  invoke: { src: 'saveAtStop', id: 'saveAtStop' },
  entry: ['look', 'planLook'],
  on: { 'look.due': { actions: ['look', 'planLook'] } },
  initial: 'idle',
  states: {
    idle: {
      entry: 'forgetFailures',
      on: { 'news.looked': { guard: 'isDue', target: 'sending' } },
    },
    sending: {
      invoke: { src: 'post', id: 'post' },
      on: { 'post.accepted': 'idle', 'post.failed': 'failed' },
      after: { postTimeout: 'failed' },
    },
    failed: {
      entry: ['countFailure', { type: 'logFailure', params: ({ context }) => context }],
      // News that has ended meanwhile is not told, and then no delivery is failing.
      on: { 'news.looked': [{ guard: 'isDue' }, { target: 'idle' }] },
      initial: 'pausing',
      states: {
        pausing: { after: { pause: 'awaitingLook' } },
        awaitingLook: { on: { 'news.looked': { guard: 'isDue', target: '#notifier.sending' } } },
      },
    },
  },
});
