/**
 * The port through which the enrolment code sends and receives `enrolment` messages on the links between
 * members.
 */
import type { EnrolmentMessage } from '../protocol/joining/passed-enrolment.ts';

/** The peer of one link. Each link has its own object. */
export interface EnrolmentPeer {
  readonly fingerprint: string;
  /** Sends a message to the peer. The message is lost if the link ends. */
  send(message: EnrolmentMessage): void;
}

/**
 * Is notified when a peer greets, sends an `enrolment` message, or disconnects. Its methods are called
 * synchronously, in the middle of an actor's step. `gone` is the last call for each peer.
 */
export interface EnrolmentListener {
  greeted(peer: EnrolmentPeer): void;
  heard(peer: EnrolmentPeer, message: EnrolmentMessage): void;
  gone(peer: EnrolmentPeer): void;
}

export interface EnrolmentLines {
  /**
   * The fingerprints of the grove's leader, which may be this node, and of its members in ascending order.
   * Null outside a grove.
   */
  grove(): { readonly leaderFingerprint: string; readonly members: readonly string[] } | null;
  peers(): readonly EnrolmentPeer[];
  /** Adds a listener, and returns a function that removes it. */
  listen(listener: EnrolmentListener): () => void;
}
