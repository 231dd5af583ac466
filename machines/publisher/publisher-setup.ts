/** The setup of the publisher's chart: its guards, and the step behind each action. */
import { setup } from 'xstate';
import { type PayloadVerified, publishQueueMax } from '../../src/node/protocol/index.ts';
import { actorOfNode, toSupervisor, treeName } from '../actor-of-node.ts';
import { publisherDelays } from '../delays.ts';
import type { PublisherToSupervisor } from '../events.ts';
import { expectType } from '../expect-type.ts';
import { interpreter } from '../interpreter.ts';
import { changing } from '../step.ts';
import { unprovidedAction } from '../unprovided.ts';
import type { PublisherContext, PublisherInput } from './publisher-context.ts';
import {
  hasHeardEnough,
  isBehind,
  publishRequestOf,
  skipsHold,
  waitingRequest,
} from './publisher-context.ts';
import type { PublishDone, PublishInput, ToPublisher } from './publisher-events.ts';
import * as steps from './publisher-steps.ts';

const base = setup({
  types: {
    input: {} as PublisherInput,
    context: {} as PublisherContext,
    events: {} as ToPublisher | PublishDone,
  },
  guards: {
    heardEnough: ({ context }) => hasHeardEnough(context),
    isBehind: ({ context }) => isBehind(context),
    isForced: ({ context }) => context.queue.some(skipsHold),
    beginsTerm: ({ context }) => context.request?.term !== undefined,
    isFull: ({ context }) => context.queue.length >= publishQueueMax,
    hasRequest: ({ context }) => context.queue.length > 0,
    isWaiting: ({ context, event }) =>
      waitingRequest(context, expectType(event, 'request.withdraw')) !== undefined,
  },
  actions: {
    /**
     * Drafts the next payload from a change, signs it and stores it. The action answers with a `PublishDone`
     * event.
     */
    signAndStore: unprovidedAction<PublishInput>('signAndStore'),
  },
  delays: publisherDelays,
});

const { take, on } = interpreter(base).routing<PublisherToSupervisor | PayloadVerified>(({ type }) =>
  type === 'payload.verified' ? actorOfNode(treeName) : toSupervisor,
);

export const publisherSetup = base.extend({
  actions: {
    /**
     * Starts publishing a change without queueing it. This keeps the order of changes, because the action
     * runs only in the state `ready`, where the queue is empty.
     */
    takeAtOnce: on('publish', (_context, event) => changing({ request: steps.requestIn(event) })),
    enqueue: on('publish', ({ queue }, event) => changing({ queue: [...queue, steps.requestIn(event)] })),
    enqueueFounding: on('found', steps.enqueueFounding),
    refuseFull: on(['publish', 'found'], steps.refuseFull),
    withdraw: on('request.withdraw', steps.withdraw),
    /**
     * Empties the queue after a refused takeover, because the node has not become the leader. The supervisor
     * then stops this actor, and refuses the changes that were waiting.
     */
    dropQueue: take(() => changing({ queue: [] })),
    takeRequest: take(({ queue }) => changing({ request: queue[0] ?? null, queue: queue.slice(1) })),
    requeue: take((context) =>
      changing({ request: null, queue: [publishRequestOf(context), ...context.queue] }),
    ),
    hear: on('member.heard', steps.hear),
    noteSettled: take(() => changing({ settled: true, recovering: [] })),
    /**
     * Stops waiting for a newer payload that a member has claimed to have, because that payload may never
     * arrive.
     */
    giveUp: take(() => changing({ heardNewest: null })),
    markOverdue: take(({ queue }) =>
      changing({ queue: queue.map((request) => ({ ...request, isOverdue: true })) }),
    ),
    takeMembership: on(['membership.changed', 'publish.stored'], steps.takeCurrentVersion),
    reportPublished: on('publish.stored', steps.reportPublished),
    reportRefused: on('draft.refused', steps.reportRefused),
    reportUnchanged: take(steps.reportUnchanged),
  },
});
