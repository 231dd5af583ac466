/**
 * The steps of the publisher. Each is a pure function that takes the context and an event, and returns
 * changes to the context and events for other actors.
 */
import {
  isLater,
  isListed,
  type PayloadVerified,
  publishHearingsMin,
  publishQueueMax,
  refusalOf,
} from '../../src/node/protocol/index.ts';
import type { Refusal } from '../../src/node/protocol/types.ts';
import type {
  Found,
  MemberHeard,
  PayloadPublished,
  PublisherToSupervisor,
  RequestWithdraw,
} from '../events.ts';
import { type ChartStep, changing, nothing, sending } from '../step.ts';
import {
  type Claimed,
  type PublisherContext,
  publishRequestOf,
  waitingRequest,
} from './publisher-context.ts';
import type { PublishRequest, PublishStored, TermPublish } from './publisher-events.ts';

type PublisherStep = ChartStep<PublisherContext, PublisherToSupervisor | PayloadVerified>;
type Requester = Pick<PublishRequest, 'requestId' | 'actor'>;

export function enqueueFounding({ queue }: PublisherContext, found: Found): PublisherStep {
  const { requestId, label, like, actor } = found;
  const change = { kind: 'found' as const, label, ...(like === undefined ? {} : { like }) };
  return changing({ queue: [...queue, { requestId, change, expectSeq: null, force: true, actor }] });
}

// g[impl leader.queue]
export function refuseFull(_context: PublisherContext, request: Requester): PublisherStep {
  const message = `${publishQueueMax} changes are waiting to be published: try again in a moment`;
  return sending(refusedOf(request, { code: 'operation_in_progress', message }));
}

// g[impl leader.withdraw]
export function withdraw(context: PublisherContext, event: RequestWithdraw): PublisherStep {
  const withdrawn = waitingRequest(context, event);
  if (withdrawn === undefined) return nothing;
  const queue = context.queue.filter((request) => request !== withdrawn);
  return { changes: { queue }, effects: [refusedOf(withdrawn, refusalOf('withdrawn').reason)] };
}

export function hear(context: PublisherContext, event: MemberHeard): PublisherStep {
  const { fingerprint, seq } = event;
  // Ignore non-members, and members with `seq` 0, which are still joining and have no payload yet.
  if (seq === 0 || !isListed(context.members, fingerprint)) return nothing;
  const heardNewest = newerOf(context.heardNewest, event);
  const heard = context.heard.filter((known) => known !== fingerprint);
  const recovering = context.recovering.filter((known) => known !== fingerprint);
  // g[impl leader.hold-after-crash]
  if (event.recovering !== true)
    return changing({ heard: [...heard, fingerprint].slice(-publishHearingsMin), recovering, heardNewest });
  if (context.settled) return changing({ heardNewest });
  return changing({ heard, recovering: [...recovering, fingerprint], heardNewest });
}

// g[impl leader.one-at-a-time]
/**
 * Records the version on which the next change will build. A delayed event about an older version is ignored,
 * because the next payload would otherwise reuse a number.
 */
export function takeCurrentVersion(
  { current }: PublisherContext,
  { membership: { version, members } }: Pick<PublishStored, 'membership'>,
): PublisherStep {
  return current !== null && isLater(current, version) ? nothing : changing({ current: version, members });
}

// g[impl leader.send-first]
/**
 * Tells the broadcast tree and the supervisor that a payload was published. The tree is told first, so that
 * it can send the payload to members without waiting for the supervisor.
 */
export function reportPublished(context: PublisherContext, stored: PublishStored): PublisherStep {
  const { membership, patch, membersRemoved } = stored;
  const offer = { version: membership.version, lineBytes: membership.lineBytes, patch };
  const own = { linkId: null, fingerprint: context.ownFingerprint, boot: null };
  return sending<PublisherContext, PayloadVerified | PayloadPublished>(
    { type: 'payload.verified', ...own, offer, membersRemoved },
    publishedOf(publishRequestOf(context), stored),
  );
}

// g[impl leader.refusal]
export function reportRefused(context: PublisherContext, { refusal }: { refusal: Refusal }): PublisherStep {
  return sending(refusedOf(publishRequestOf(context), refusal));
}

export function reportUnchanged(context: PublisherContext): PublisherStep {
  return sending({ type: 'publish.unchanged', requestId: publishRequestOf(context).requestId });
}

/** The event that tells the supervisor of a published change. */
function publishedOf(
  { requestId, actor, change }: PublishRequest,
  { type: _type, patch: _patch, ...committed }: PublishStored,
): PayloadPublished {
  return {
    type: 'payload.published',
    requestId,
    actor,
    ...committed,
    ...(change.kind === 'settings' &&
      change.waiting !== undefined &&
      change.waiting.is !== 'dropped' && { keptTrial: change.waiting.id }),
    ...(change.kind === 'trial' && (change.step === 'promote' || change.step === 'abort')
      ? { trialEnding: { step: change.step, message: change.message ?? null } }
      : {}),
  };
}

export function requestIn({ type: _type, ...request }: TermPublish): PublishRequest {
  return request;
}

function refusedOf({ requestId, actor }: Requester, refusal: Refusal): PublisherToSupervisor {
  return { type: 'publish.refused', requestId, actor, refusal };
}

function newerOf(known: Claimed | null, { seq, termChain }: MemberHeard): Claimed {
  const heard = termChain === undefined ? { seq } : { seq, termChain };
  return known !== null && !isLater({ hash: '', ...heard }, { hash: '', ...known }) ? known : heard;
}
