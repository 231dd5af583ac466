/** The events between a join and the links actor. */
import type { CandidateJudged, PeerAnswered, PeerClosed } from '../peer/peer-events.ts';

/**
 * A dial of the join has succeeded, and the links actor should greet the peer. `address` is the IP address
 * that answered, even if the invite gave a host name.
 */
export interface JoinReached {
  readonly type: 'join.reached';
  readonly linkId: string;
  readonly fingerprint: string;
  readonly address: string;
}

/** The link will not make the node a member: the links actor closes it. */
export interface JoinDropped {
  readonly type: 'join.dropped';
  readonly linkId: string;
  readonly reason: string;
}

export interface ArrivalInput {
  readonly linkId: string | null;
  /**
   * Whether the join waits for the payload to begin arriving, or for the rest of a payload that has begun.
   */
  readonly part: 'start' | 'rest';
}

/**
 * The join's `arrival` actor reports that the payload has begun to arrive, or is still arriving at the
 * minimum rate or faster.
 */
export type LinkReceiving = { readonly type: 'link.receiving' };

/**
 * The invite's leader has dialled this node, and the links actor greets it. Sent only while the join has no
 * link.
 */
export interface JoinDialled {
  readonly type: 'join.dialled';
  readonly linkId: string;
  readonly address: string;
}

export type JoinToLinks = JoinReached | JoinDropped;
/** The events about the join's link that the links actor sends to the join. */
export type ToJoin = JoinDialled | PeerAnswered | CandidateJudged | PeerClosed;
