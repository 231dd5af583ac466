/** The publisher's context, which is plain JSON, and the functions that read it. */
import { accepts, isLater, isListed, publishHearingsMin } from '../../src/node/protocol/index.ts';
import type { VersionId } from '../../src/node/protocol/types.ts';
import type { Membership, RequestWithdraw } from '../events.ts';
import type { PublishRequest } from './publisher-events.ts';

export interface PublisherInput {
  readonly membership: Membership | null;
  readonly ownFingerprint: string;
}

export type Claimed = Pick<VersionId, 'seq' | 'termChain'>;

export interface PublisherContext {
  ownFingerprint: string;
  current: VersionId | null;
  members: readonly string[];
  /**
   * After a start, the publisher waits for members to report their versions. This is true once enough have
   * reported or the wait has timed out. From then on, publishing waits only if a member reports a newer
   * payload.
   */
  settled: boolean;
  /** The members that have reported their version since the publisher started. */
  heard: readonly string[];
  /**
   * The members that reported their version after a crash, in which they may have lost a newer payload. Their
   * reports end the publisher's wait only when all other members have reported too.
   */
  recovering: readonly string[];
  /** The newest payload that a member reported. The leader waits for this payload until it is stored here. */
  heardNewest: Claimed | null;
  queue: readonly PublishRequest[];
  request: PublishRequest | null;
}

export function initialPublisherContext(input: PublisherInput): PublisherContext {
  return {
    ownFingerprint: input.ownFingerprint,
    current: input.membership?.version ?? null,
    members: input.membership?.members ?? [input.ownFingerprint],
    settled: false,
    heard: [],
    recovering: [],
    heardNewest: null,
    queue: [],
    request: null,
  };
}

// g[impl leader.hold]
export function hasHeardEnough(context: PublisherContext): boolean {
  const enough = context.heard.length >= publishHearingsMin || hasHeardAll(context);
  return (context.settled || enough) && !isBehind(context);
}

/**
 * Whether every other member has reported its version. Reports of nodes that are no longer members do not
 * count. That can happen when a restored leader gets a newer payload back from a peer, and that payload
 * removes a member.
 */
function hasHeardAll({ members, heard, recovering }: PublisherContext): boolean {
  const reported = [...heard, ...recovering].filter((fingerprint) => isListed(members, fingerprint));
  return reported.length >= members.length - 1;
}

/**
 * Whether a member reported a newer payload. Publishing before that payload is stored here would sign one
 * `seq` twice: a fork.
 */
export function isBehind({ current, heardNewest }: PublisherContext): boolean {
  return heardNewest !== null && (current === null || isLater({ hash: '', ...heardNewest }, current));
}

export function skipsHold(request: PublishRequest): boolean {
  if (request.isOverdue) return true;
  if (request.term !== undefined) return request.term === 'at-once';
  return request.force || accepts(request, 'holding');
}

/**
 * Finds the change that the operator wants to withdraw in the queue. Undefined if publishing it has already
 * started or finished.
 */
export function waitingRequest({ queue }: PublisherContext, event: RequestWithdraw) {
  return queue.find(({ requestId }) => requestId === event.requestId);
}

export function publishRequestOf(context: PublisherContext): PublishRequest {
  if (context.request === null) throw new Error('no request is being published');
  return context.request;
}
