/**
 * Joins a grove with the enrolment token from the option `join`, if the node is not in a grove yet.
 *
 * The node keeps asking the leader to admit it, even after a refusal. An operator may still invite it, and
 * there may be nobody on site to restart it.
 *
 * Each try begins by reading the token again and checking that it is still needed. The token's file may have
 * changed, or an operator may have made the node a member in the meantime. The token is a secret, so only the
 * actions and actors that do the IO see it. It never appears in the context or in an event.
 */

import { setup } from 'xstate';
import { backOffMs } from '../../src/node/protocol/index.ts';
import { tokenJoinDelays } from '../delays.ts';
import { expectType } from '../expect-type.ts';
import { unprovidedAction, unprovidedActor } from '../unprovided.ts';

export interface TokenJoinContext {
  /** Why the node is not a member yet. Null before the first failure. */
  readonly problem: string | null;
  readonly failures: number;
  readonly refusals: number;
  /** The pause before the next try. */
  readonly pauseMs: number;
}

export type TokenReading =
  | { readonly type: 'token.read' }
  | { readonly type: 'token.unfit'; readonly detail: string }
  /**
   * The token is not needed. Either the node is already a member, or it has left the token's grove before.
   */
  | { readonly type: 'token.needless' };

export type TryFailed = {
  readonly type: 'try.failed';
  readonly detail: string;
  /**
   * True if the leader has refused the node, so that no try will succeed until an operator acts. False if the
   * leader was busy or could not be reached.
   */
  readonly isRefusal: boolean;
  /** A random number from 0 to 1, for the jitter of the pause. */
  readonly chance: number;
};

export type TokenJoinEvent =
  TokenReading | TryFailed | { readonly type: 'token.admitted' } | { readonly type: 'token.joined' };

export interface TokenWarning {
  /**
   * The kind of warning. A `retry` warning is only logged. The other kinds are also passed to the program
   * that hosts the node, because that program may not keep a log.
   */
  readonly about: 'unfit' | 'retry' | 'refusal' | 'delay';
  readonly problem: string | null;
  readonly pauseMs: number;
}

/**
 * The node retries quickly until the leader has refused it this many times, which takes about an hour. That
 * is long enough for an operator who is setting up the machine to admit it. After that, the node retries
 * rarely, to save traffic.
 */
const eagerRefusalsMax = 60;

const base = setup({
  types: { context: {} as TokenJoinContext, events: {} as TokenJoinEvent, tags: {} as 'over' },
  actors: {
    askLeader: unprovidedActor<undefined>('askLeader'),
    joinGrove: unprovidedActor<undefined>('joinGrove'),
  },
  actions: {
    readToken: unprovidedAction<undefined>('readToken'),
    warnOfToken: unprovidedAction<TokenWarning>('warnOfToken'),
  },
  delays: { pause: ({ context }) => context.pauseMs, overdue: tokenJoinDelays.overdue },
});

function warn(about: (context: TokenJoinContext, event: TokenJoinEvent) => TokenWarning['about']) {
  return base.enqueueActions(({ context, event, enqueue }) => {
    const { problem, pauseMs } = context;
    enqueue({ type: 'warnOfToken', params: { about: about(context, event), problem, pauseMs } });
  });
}

export const tokenJoinMachine = base
  .extend({
    actions: {
      noteUnfit: base.assign({ problem: ({ event }) => expectType(event, 'token.unfit').detail }),
      noteFailure: base.assign(({ context, event }) =>
        afterFailure(context, expectType(event, 'try.failed')),
      ),
      warnOfUnfit: warn(() => 'unfit'),
      warnOfDelay: warn(() => 'delay'),
      warnOfFailure: warn(({ refusals }, event) =>
        expectType(event, 'try.failed').isRefusal && refusals === 1 ? 'refusal' : 'retry',
      ),
    },
  })
  .createMachine({
    id: 'tokenJoin',
    context: { problem: null, failures: 0, refusals: 0, pauseMs: 0 },
    initial: 'trying',
    states: {
      trying: {
        after: { overdue: { actions: 'warnOfDelay' } },
        on: {
          'token.needless': 'needless',
          'try.failed': { target: '.waiting', actions: ['noteFailure', 'warnOfFailure'] },
        },
        initial: 'reading',
        states: {
          reading: {
            entry: 'readToken',
            on: {
              'token.read': 'asking',
              'token.unfit': { target: '#tokenJoin.withoutToken', actions: ['noteUnfit', 'warnOfUnfit'] },
            },
          },
          asking: { invoke: { src: 'askLeader', id: 'askLeader' }, on: { 'token.admitted': 'joining' } },
          joining: {
            invoke: { src: 'joinGrove', id: 'joinGrove' },
            on: { 'token.joined': '#tokenJoin.joined' },
          },
          waiting: { after: { pause: 'reading' } },
        },
      },
      withoutToken: {},
      needless: { tags: 'over' },
      joined: { tags: 'over' },
    },
  });

function afterFailure(context: TokenJoinContext, { detail, isRefusal, chance }: TryFailed): TokenJoinContext {
  const { retry, retryMax, retryRefused } = tokenJoinDelays;
  const refusals = context.refusals + (isRefusal ? 1 : 0);
  const sparesLine = isRefusal && refusals > eagerRefusalsMax;
  const meanMs = sparesLine ? retryRefused : backOffMs(retry, context.failures, retryMax);
  const pauseMs = Math.round(meanMs * (0.5 + chance));
  return { problem: detail, failures: context.failures + 1, refusals, pauseMs };
}
