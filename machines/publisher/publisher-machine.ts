/**
 * The leader's publisher turns changes into signed payloads.
 *
 * Members order a leader's payloads by their numbers. If the leader signs one number twice, members end up
 * with different values under the same version. That could happen after the leader is restored from an old
 * backup, which it cannot tell from its own disk: only the members know of later payloads. So after a start,
 * the publisher holds back all changes until members have said which payload they have. It waits again
 * whenever a member claims a newer payload. The members may be off or may lie, so the wait has a time-out,
 * and an operator can skip it.
 *
 * In a large grove, a change may have to encrypt the keys of secrets for thousands of readers, which takes
 * seconds. The publisher then pauses after every hundred keys, so that the node can serve its links. During
 * the pause the change is back at the head of the queue, where it can be withdrawn or held back like any
 * other.
 *
 * What must always hold:
 * - Changes are published one at a time, each on top of the previous one.
 * - A payload is on the disk before any of it is sent.
 * - A refused change uses up no number and is never signed.
 */
import { initialPublisherContext, publishRequestOf } from './publisher-context.ts';
import { publisherSetup } from './publisher-setup.ts';

export const publisherMachine = publisherSetup.createMachine({
  id: 'publisher',
  context: ({ input }) => initialPublisherContext(input),
  initial: 'holding',
  on: {
    publish: [{ guard: 'isFull', actions: 'refuseFull' }, { actions: 'enqueue' }],
    found: [{ guard: 'isFull', actions: 'refuseFull' }, { actions: 'enqueueFounding' }],
    'request.withdraw': { guard: 'isWaiting', actions: 'withdraw' },
    'membership.changed': { actions: 'takeMembership' },
    'member.heard': { actions: 'hear' },
  },
  states: {
    holding: {
      always: [
        { guard: 'heardEnough', target: 'ready' },
        { guard: 'isForced', target: 'ready', actions: 'giveUp' },
      ],
      on: { 'members.sought': { actions: 'noteSettled' } },
      after: { holdTimeout: { target: 'ready', actions: ['giveUp', 'markOverdue'] } },
      exit: 'noteSettled',
    },
    // g[impl leader.hold-again]
    ready: {
      always: [
        { guard: 'isBehind', target: 'holding' },
        { guard: 'hasRequest', target: 'publishing', actions: 'takeRequest' },
      ],
      on: { publish: { target: 'publishing', actions: 'takeAtOnce' } },
    },
    // g[impl leader.persist-then-speak]
    publishing: {
      entry: {
        type: 'signAndStore',
        params: ({ context }) => ({ request: publishRequestOf(context), current: context.current }),
      },
      on: {
        'publish.stored': { target: 'ready', actions: ['takeMembership', 'reportPublished'] },
        'draft.unchanged': { target: 'ready', actions: 'reportUnchanged' },
        'draft.paused': { target: 'yielding', actions: 'requeue' },
        'draft.refused': [
          { guard: 'beginsTerm', target: 'ready', actions: ['dropQueue', 'reportRefused'] },
          { target: 'ready', actions: 'reportRefused' },
        ],
      },
    },
    // g[impl secret.prepared]
    yielding: { after: { nextTurn: 'ready' } },
  },
});
