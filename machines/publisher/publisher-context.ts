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
   * After a start, the publisher waits until members have said which versions they have. This is true once
   * that first wait has ended, because enough members have answered or the time has run out. From then on,
   * publishing waits only if a member names a newer payload.
   */
  settled: boolean;
  /**
   * The members that have said which version they have since the publisher started. The list is capped at
   * `publishHearingsMin`, the number of members that the publisher waits for.
   */
  heard: readonly string[];
  /**
   * The members that have said which version they have, but have recently crashed. Such a member may have
   * lost a newer payload in the crash, so its answer is not reliable. It does not count towards
   * `publishHearingsMin`, the number of answers that the publisher waits for. It does count when the
   * publisher checks whether every member has answered.
   */
  recovering: readonly string[];
  /**
   * The newest version that any member has claimed to have. If the leader lacks that version, the leader
   * waits to receive it before publishing.
   */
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
 * Whether every other member has said which version it has. Only the answers of current members count,
 * because the list of members can change during the wait. For example, a leader that was restored from a
 * backup gets a newer payload back, and that payload removes a node that has already answered.
 */
function hasHeardAll({ members, heard, recovering }: PublisherContext): boolean {
  const reported = [...heard, ...recovering].filter((fingerprint) => isListed(members, fingerprint));
  return reported.length >= members.length - 1;
}

/**
 * Whether a member has said that it has a newer payload than the leader. If the leader published before it
 * has that payload, it would sign the same `seq` a second time, which is a fork.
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
 * Looks in the queue for the change that the operator wants to withdraw. Returns undefined if that change is
 * already being published, or has been published.
 */
export function waitingRequest({ queue }: PublisherContext, event: RequestWithdraw) {
  return queue.find(({ requestId }) => requestId === event.requestId);
}

export function publishRequestOf(context: PublisherContext): PublishRequest {
  if (context.request === null) throw new Error('no request is being published');
  return context.request;
}
