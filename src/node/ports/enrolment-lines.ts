/**
 * The port through which the enrolment code sends and receives `enrolment` messages on the links between
 * members.
 */
import type { EnrolmentMessage } from '../protocol/joining/passed-enrolment.ts';

/** The peer at the other end of one link. A peer with two links is represented by two objects. */
export interface EnrolmentPeer {
  readonly fingerprint: string;
  /** Sends a message to the peer. The message is lost if the link ends. */
  send(message: EnrolmentMessage): void;
}

/**
 * A listener is notified when a peer sends its hello, sends an `enrolment` message, or disconnects. Its
 * methods are called synchronously, in the middle of an actor's step. `gone` is the last call for each peer.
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
