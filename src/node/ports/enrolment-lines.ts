/** The seam between enrolment and gossip: `enrolment` messages on greeted links. */
import type { EnrolmentMessage } from '../protocol/joining/passed-enrolment.ts';

/** The peer of one link. Each link has its own object. */
export interface EnrolmentPeer {
  readonly fingerprint: string;
  /** Lost when the link ends. */
  send(message: EnrolmentMessage): void;
}

/** Called in the middle of a step of the actors. `gone` is the last call for a peer. */
export interface EnrolmentListener {
  greeted(peer: EnrolmentPeer): void;
  heard(peer: EnrolmentPeer, message: EnrolmentMessage): void;
  gone(peer: EnrolmentPeer): void;
}

export interface EnrolmentLines {
  /** Of the leader that this node follows or is, and the members in ascending order. Null outside a grove. */
  grove(): { readonly leaderFingerprint: string; readonly members: readonly string[] } | null;
  peers(): readonly EnrolmentPeer[];
  /** Returns how to stop listening. */
  listen(listener: EnrolmentListener): () => void;
}
