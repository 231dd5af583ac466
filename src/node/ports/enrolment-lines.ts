/** The port between enrolment and gossip, which carries `enrolment` messages over greeted links. */
import type { EnrolmentMessage } from '../protocol/joining/passed-enrolment.ts';

/** The peer of one link. Each link has its own object. */
export interface EnrolmentPeer {
  readonly fingerprint: string;
  /** Sends a message to the peer. The message is lost if the link ends. */
  send(message: EnrolmentMessage): void;
}

/**
 * Hears of peers and their messages. Its methods are called in the middle of an actor's step, and `gone` is
 * the last call for each peer.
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
