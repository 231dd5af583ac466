/**
 * The leader's publisher turns changes into signed payloads.
 *
 * Members order a leader's payloads by their numbers, so a number that is signed twice gives members different values under one
 * version. A leader cannot tell from its own disk that it was restored from an old backup: only the members know of later payloads.
 * So after a start the publisher holds all changes until members have said which payload they have, and again whenever one claims a
 * newer payload. The wait has a time-out, and an operator can skip it, because the members may be off or may lie.
 *
 * In a large grove a change can need thousands of wrapped keys, which take seconds. Its draft then pauses after each hundred, and the
 * change returns to the head of the queue. There it can be withdrawn or held like any other, and the node serves its links.
 *
 * What must always hold: changes are published one at a time, each on top of the last; a payload is on the disk before a byte of it is
 * sent; and a refused change uses no number and no signature.
 */
import { assign, enqueueActions, sendTo, setup } from 'xstate';
import {
  accepts,
  isLater,
  isListed,
  type Offer,
  publishHearingsMin,
  publishQueueMax,
  refusalOf,
} from '../src/protocol/index.ts';
import type { Change, Refusal, RequestActor, Retry, Version } from '../src/protocol/types.ts';
import { toSupervisor } from './actor-of-node.ts';
import { publisherDelays } from './delays.ts';
import type { MembersSought } from './dial/dial-events.ts';
import type {
  Found,
  MemberHeard,
  PayloadPublished,
  Publish,
  PublisherToSupervisor,
  Standing,
  SupervisorToPublisher,
} from './events.ts';
import { unprovidedAction } from './unprovided.ts';

/** A change waiting for its turn; founding a grove is one too. */
export interface PublishRequest {
  readonly requestId: string;
  readonly change: Change | ({ readonly kind: 'found' } & Pick<Found, 'label' | 'like'>);
  readonly expectSeq: number | null;
  readonly force: boolean;
  readonly accept?: readonly string[];
  readonly actor: RequestActor;
  /** Set if the change begins a term of this node. Then `term`, not the guard `holding`, decides whether the change waits for members. */
  readonly term?: 'at-once' | 'after-listening';
  /** A member has told this leader that a later leader removed it. */
  readonly isToldRemoved?: true;
  /** The change has waited until the time-out. It is not held again, or a lying member could stop it at each pause of its draft. */
  readonly isOverdue?: true;
}

type TermPublish = Publish & Pick<PublishRequest, 'term' | 'isToldRemoved'>;
export type ToPublisher = Exclude<SupervisorToPublisher, Publish> | TermPublish | MembersSought;

export type PublishInput = { readonly request: PublishRequest; readonly current: Version | null };
export interface PublishStored {
  readonly type: 'publish.stored';
  readonly standing: Standing;
  readonly patch: Offer['patch'];
  readonly membersAdded: readonly string[];
  readonly membersRemoved: readonly string[];
  readonly paramsChanged: readonly string[];
  readonly retries?: readonly Retry[];
  readonly setAside?: number;
}

/** The result of the action `publishChange`. */
export type PublishDone =
  | PublishStored
  | { readonly type: 'draft.unchanged' }
  /** Nothing is signed yet. Calling `publishChange` with the same request continues the draft. */
  | { readonly type: 'draft.paused' }
  /** Nothing was numbered, signed or stored. */
  | { readonly type: 'draft.refused'; readonly refusal: Refusal };

export interface PublisherInput {
  readonly standing: Standing | null;
  readonly ownFingerprint: string;
}

type Claimed = Pick<Version, 'seq' | 'line'>;

export interface PublisherContext {
  ownFingerprint: string;
  current: Version | null;
  members: readonly string[];
  /** Enough members reported, or the time-out expired. From now on only a newer payload delays publishing. */
  settled: boolean;
  /** Members that reported since the start. */
  heard: readonly string[];
  /** Members that reported after a crash, in which they may have lost a payload. Their reports count only if no member is missing. */
  recovering: readonly string[];
  /** The newest payload that a member reported. The leader waits for this payload until it is stored here. */
  heardNewest: Claimed | null;
  queue: readonly PublishRequest[];
  request: PublishRequest | null;
}

type PublisherEvent = ToPublisher | PublishDone;

export const publisherMachine = setup({
  types: {
    context: {} as PublisherContext,
    events: {} as PublisherEvent,
    input: {} as PublisherInput,
  },
  guards: {
    // g[impl leader.hold]
    heardEnough: ({ context }) => {
      const enough = context.heard.length >= publishHearingsMin || hasHeardAll(context);
      return (context.settled || enough) && !isBehind(context);
    },
    isBehind: ({ context }) => isBehind(context),
    isForced: ({ context }) => context.queue.some(skipsHold),
    beginsTerm: ({ context }) => context.request?.term !== undefined,
    isFull: ({ context }) => context.queue.length >= publishQueueMax,
    hasRequest: ({ context }) => context.queue.length > 0,
    isWaiting: ({ context, event }) => waitingRequest(context, event) !== null,
  },
  actions: {
    /** Drafts, signs and stores, and answers with a `PublishDone`. */
    publishChange: unprovidedAction<PublishInput>('publishChange'),
    /** Bypasses the queue, which is always empty in the state `ready`. */
    takeAtOnce: assign(({ event }) => (event.type === 'publish' ? { request: requestIn(event) } : {})),
    enqueue: assign(({ context, event }) => {
      if (event.type === 'publish') return { queue: [...context.queue, requestIn(event)] };
      if (event.type === 'found') {
        const { requestId, label, like, actor } = event;
        const change = { kind: 'found' as const, label, ...(like === undefined ? {} : { like }) };
        return { queue: [...context.queue, { requestId, change, expectSeq: null, force: true, actor }] };
      }
      return {};
    }),
    // g[impl leader.queue]
    refuseFull: enqueueActions(({ event, enqueue }) => {
      if (event.type !== 'publish' && event.type !== 'found') return;
      enqueue.sendTo(toSupervisor, {
        type: 'publish.refused',
        requestId: event.requestId,
        actor: event.actor,
        refusal: {
          code: 'operation_in_progress',
          message: `${publishQueueMax} changes are waiting to be published: try again in a moment`,
        },
      } satisfies PublisherToSupervisor);
    }),
    // g[impl leader.withdraw]
    withdraw: enqueueActions(({ context, event, enqueue }) => {
      const withdrawn = waitingRequest(context, event);
      if (withdrawn === null) return;
      enqueue.assign({ queue: context.queue.filter((request) => request !== withdrawn) });
      enqueue.sendTo(toSupervisor, {
        type: 'publish.refused',
        requestId: withdrawn.requestId,
        actor: withdrawn.actor,
        refusal: refusalOf('withdrawn').reason,
      } satisfies PublisherToSupervisor);
    }),
    /** The node does not lead. The supervisor stops this actor, and answers the changes that waited. */
    dropQueue: assign({ queue: [] }),
    takeRequest: assign(({ context }) => ({
      request: context.queue[0] ?? null,
      queue: context.queue.slice(1),
    })),
    requeue: assign(({ context }) => ({ request: null, queue: [requestOf(context), ...context.queue] })),
    hear: assign(({ context, event }) => {
      if (event.type !== 'member.heard' || !isListed(context.members, event.fingerprint)) return {};
      // A member that is still joining has no payload to report.
      if (event.seq === 0) return {};
      const { fingerprint } = event;
      const heardNewest = newerOf(context.heardNewest, event);
      const heard = context.heard.filter((known) => known !== fingerprint);
      const recovering = context.recovering.filter((known) => known !== fingerprint);
      // g[impl leader.hold-after-crash]
      if (event.recovering !== true)
        return { heard: [...heard, fingerprint].slice(-publishHearingsMin), recovering, heardNewest };
      return context.settled
        ? { heardNewest }
        : { heard, recovering: [...recovering, fingerprint], heardNewest };
    }),
    noteSettled: assign({ settled: true, recovering: [] }),
    /** Stops waiting for the reported payload, which may never arrive. */
    giveUp: assign({ heardNewest: null }),
    markOverdue: assign(({ context }) => ({
      queue: context.queue.map((request) => ({ ...request, isOverdue: true as const })),
    })),
    // g[impl leader.one-at-a-time]
    // Ignores late reports about older payloads of our own, because the next draft would use their number again.
    takeStanding: assign(({ context, event }) =>
      (event.type === 'standing.changed' || event.type === 'publish.stored') &&
      (context.current === null || !isLater(context.current, event.standing.version))
        ? { current: event.standing.version, members: event.standing.members }
        : {},
    ),
    reportPublished: enqueueActions(({ context, event, enqueue }) => {
      if (event.type !== 'publish.stored') throw new Error('reportPublished answers publish.stored');
      enqueue.sendTo(toSupervisor, publishedOf(requestOf(context), event));
    }),
    // g[impl leader.refusal]
    reportRefused: sendTo(toSupervisor, ({ context, event }): PublisherToSupervisor => {
      if (event.type !== 'draft.refused') throw new Error('reportRefused answers a refusal');
      const { requestId, actor } = requestOf(context);
      return { type: 'publish.refused', requestId, actor, refusal: event.refusal };
    }),
    reportUnchanged: sendTo(
      toSupervisor,
      ({ context }): PublisherToSupervisor => ({
        type: 'publish.unchanged',
        requestId: requestOf(context).requestId,
      }),
    ),
  },
  delays: publisherDelays,
}).createMachine({
  id: 'publisher',
  context: ({ input }) => ({
    ownFingerprint: input.ownFingerprint,
    current: input.standing?.version ?? null,
    members: input.standing?.members ?? [input.ownFingerprint],
    settled: false,
    heard: [],
    recovering: [],
    heardNewest: null,
    queue: [],
    request: null,
  }),
  initial: 'holding',
  on: {
    publish: [{ guard: 'isFull', actions: 'refuseFull' }, { actions: 'enqueue' }],
    found: [{ guard: 'isFull', actions: 'refuseFull' }, { actions: 'enqueue' }],
    'request.withdraw': { guard: 'isWaiting', actions: 'withdraw' },
    'standing.changed': { actions: 'takeStanding' },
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
        type: 'publishChange',
        params: ({ context }) => ({ request: requestOf(context), current: context.current }),
      },
      on: {
        'publish.stored': { target: 'ready', actions: ['takeStanding', 'reportPublished'] },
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

/** The event that tells the supervisor of a published change. */
export function publishedOf(
  {
    requestId,
    actor,
    change,
  }: Pick<PublishRequest, 'requestId' | 'actor'> & Partial<Pick<PublishRequest, 'change'>>,
  { standing, patch, membersAdded, membersRemoved, paramsChanged, retries, setAside }: PublishStored,
): PayloadPublished {
  return {
    type: 'payload.published',
    requestId,
    actor,
    standing,
    patch,
    membersAdded,
    membersRemoved,
    paramsChanged,
    ...(retries && { retries }),
    ...(setAside === undefined ? {} : { setAside }),
    ...(change?.kind === 'settings' &&
      change.waiting !== undefined &&
      change.waiting.is !== 'dropped' && { keptTrial: change.waiting.id }),
    ...(change?.kind === 'trial' && (change.step === 'promote' || change.step === 'abort')
      ? { trialEnding: { step: change.step, message: change.message ?? null } }
      : {}),
  };
}

export function requestIn({ type: _type, ...request }: TermPublish): PublishRequest {
  return request;
}

function skipsHold(request: PublishRequest): boolean {
  if (request.isOverdue) return true;
  return request.term === undefined ? accepts(request, 'holding') : request.term === 'at-once';
}

/** A payload that the leader took back may have removed a member that reported. */
function hasHeardAll({ members, heard, recovering }: PublisherContext): boolean {
  const reported = [...heard, ...recovering].filter((fingerprint) => isListed(members, fingerprint));
  return reported.length >= members.length - 1;
}

/** Whether a member reported a newer payload. Publishing before that payload is stored here would sign one `seq` twice: a fork. */
function isBehind({ current, heardNewest }: PublisherContext): boolean {
  return heardNewest !== null && (current === null || isLater({ hash: '', ...heardNewest }, current));
}

function newerOf(known: Claimed | null, { seq, line }: MemberHeard): Claimed {
  const heard = line === undefined ? { seq } : { seq, line };
  return known !== null && !isLater({ hash: '', ...heard }, { hash: '', ...known }) ? known : heard;
}

/** The queued change that the operator withdraws; null if its publish has started or finished. */
function waitingRequest({ queue }: PublisherContext, event: PublisherEvent): PublishRequest | null {
  if (event.type !== 'request.withdraw') return null;
  return queue.find(({ requestId }) => requestId === event.requestId) ?? null;
}

function requestOf(context: PublisherContext): PublishRequest {
  if (context.request === null) throw new Error('no request is being published');
  return context.request;
}
