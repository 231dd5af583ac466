/** The events between a join and the links actor. */
import type { CandidateJudged, PeerAnswered, PeerClosed } from '../peer/peer-events.ts';

/**
 * The join has dialled an address successfully, and asks the links actor to start the exchange of hellos.
 * `address` is the IP address that answered, even if the invite gave a host name.
 */
export interface JoinReached {
  readonly type: 'join.reached';
  readonly linkId: string;
  readonly fingerprint: string;
  readonly address: string;
}

/** The join has given up on this link, and asks the links actor to close it. */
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
 * The joining node is receiving its first payload. The `arrival` actor sends this when the payload begins to
 * arrive, and again as long as it keeps arriving at the minimum rate or faster.
 */
export type LinkReceiving = { readonly type: 'link.receiving' };

/**
 * The leader that the invite names has dialled this node, and the links actor has accepted the link. Sent
 * only while the join has no other link.
 */
export interface JoinDialled {
  readonly type: 'join.dialled';
  readonly linkId: string;
  readonly address: string;
}

export type JoinToLinks = JoinReached | JoinDropped;
/** The events that the links actor sends to the join machine. All are about the link that the join uses. */
export type ToJoin = JoinDialled | PeerAnswered | CandidateJudged | PeerClosed;
