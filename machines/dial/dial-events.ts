/** The events that the dial loop and its dial attempts exchange with other actors. */

import type { SavedRow } from '../../src/node/protocol/dialling/book.ts';
import type { PeerTarget } from '../../src/node/protocol/dialling/plan-round.ts';
import type { PeerEntry } from '../../src/node/protocol/types.ts';

/** How the dial of one address failed. */
export interface AddressFailure {
  readonly address: string;
  /** The transport's name for the failure, such as `unreachable`, `timeout` or `wrong_fingerprint`. */
  readonly kind: string;
  /** The application close code the peer gave, when it gave one. */
  readonly code: number | null;
  /** A printable error message that tells the operator what to do next. */
  readonly detail: string;
  /** Set if the dial reached this node itself, which means that the address is one of its own. */
  readonly isOwnAddress?: true;
}

// The supervisor and the links actor send the following events to the dial loop.
/**
 * The members of the newest payload. `leads` is true if this node is the leader, and `rows` has the known
 * addresses of new members.
 */
export type MembersChanged = {
  readonly type: 'members.changed';
  readonly members: readonly string[];
  readonly leads?: boolean;
  readonly rows?: readonly SavedRow[];
};
/**
 * A peer has sent its first message on a link, which shows that it accepts the link. This event is sent once
 * for each link.
 */
export type LinkUp = {
  readonly type: 'link.up';
  readonly linkId: string;
  readonly fingerprint: string;
  readonly address: string;
  readonly direction: 'inbound' | 'outbound';
  /**
   * True if the peer has a newer payload than this node. The dial loop then holds back further dials until it
   * gets `members.changed`, which is sent once this node has stored a new payload.
   */
  readonly isAhead?: boolean;
  /** RFC 3339 UTC. */
  readonly at: string;
};
/**
 * A link has closed, or a peer has refused a link that this node dialled. This event is sent once for each
 * link. `error` is true if the link did not close in an orderly way.
 */
export type LinkDown = {
  readonly type: 'link.down';
  readonly linkId: string;
  readonly fingerprint: string;
  readonly error: boolean;
  readonly reason: string;
  /** False if the peer never accepted the link. */
  readonly greeted?: boolean;
  /** True if the peer closed the link with the code `revoked`. */
  readonly saysRevoked?: boolean;
  /**
   * True if this node dialled the link and has now closed it on purpose, to replace it with a fresh
   * connection.
   */
  readonly isRenewed?: boolean;
  /** RFC 3339 UTC. */
  readonly at?: string;
};
/**
 * Addresses of members that a peer has sent in a `peers` message. They are only hints, because this node has
 * not verified them.
 */
export type HintsHeard = {
  readonly type: 'hints';
  readonly from: string;
  readonly entries: readonly PeerEntry[];
};
/**
 * New addresses from an operator or an invite. Some may belong to nodes that this node does not know as
 * members yet, because it lacks the version that added them.
 */
export type AddressesGiven = { readonly type: 'addresses.told'; readonly rows: readonly SavedRow[] };
/** The addresses at which this node can be dialled have changed. */
export type AddressesChanged = {
  readonly type: 'addresses.changed';
  readonly ownAddresses: readonly string[];
  readonly listensOnLoopback: boolean;
};
/** The machine slept, or its network changed, so addresses that failed may work now. */
export type Wake = { readonly type: 'wake' };
/**
 * While `on` is true, peers say that this node was removed from the grove. The loop then dials only rarely,
 * until a peer accepts the node again.
 */
type RevocationSuspected = { readonly type: 'revocation.suspected'; readonly on: boolean };
/** Save the changed rows of the address book now, because the node stops or changes groves. */
type BookFlush = { readonly type: 'book.flush' };
/**
 * This node is taking over as leader from the node `replacing`. Before it publishes, it wants a link to every
 * member that it can reach. The same event with `replacing: null` ends that search.
 */
type MembersSeek = { readonly type: 'members.seek'; readonly replacing: string | null };
export type ToDialLoop =
  | MembersSeek
  | MembersChanged
  | LinkUp
  | LinkDown
  | HintsHeard
  | AddressesGiven
  | AddressesChanged
  | Wake
  | RevocationSuspected
  | BookFlush;

// The reports actor sends the following event to the dial loop.
/** A new report from the leader has arrived, which proves that this node has a path to the leader. */
export type LeaderHeard = { readonly type: 'leader.heard' };

// The actor that fetches files sends the following event to the dial loop.
/**
 * A download of files is stuck, and asks for a link to another member. It is sent when no linked peer
 * delivers the files, and at least one peer has timed out or does not support file transfers.
 */
export type FetchStranded = { readonly type: 'fetch.stranded' };

// The probes actor sends the following event to the dial loop.
/**
 * The result of a probe, which tests whether a member can be dialled at this address. A probe opens a new
 * connection from a new source port.
 */
export type AddressProbed = { readonly type: 'address.probed'; readonly isReached: boolean } & PeerTarget;

// The dial loop gets the following event from the actor that asks an old address for the current payload.
/**
 * This node has connected to an old address to ask for the current payload (an introduction), and that
 * request has ended. The event has the fingerprint of the node that answered, if any, and the number of bytes
 * received. Any payload in the answer has already gone to the applier.
 */
export type IntroductionEnded = {
  readonly type: 'introduction.ended';
  readonly address: string;
  readonly fingerprint: string | null;
  readonly bytes: number;
};

// The dial loop sends the following events to the links actor, except `book.save`, which goes to the
// supervisor.
/**
 * A dial has completed its handshake, and the dial loop hands the new link to the links actor. That actor
 * answers with `link.up` if the peer accepts the link. It always sends one `link.down` when the link ends,
 * accepted or not.
 */
export type LinkDialled = {
  readonly type: 'link.dialled';
  readonly linkId: string;
  readonly fingerprint: string;
  readonly address: string;
};
/** Close the links to this peer in an orderly way, because the node has more links than it needs. */
export type LinkRetire = { readonly type: 'link.retire'; readonly fingerprint: string };
/** Asks the supervisor to save these changed rows of the address book. */
export type BookSave = { readonly type: 'book.save'; readonly rows: readonly SavedRow[] };
/**
 * The addresses that the links actor should send to peers. `entries` is the full list, for each peer that
 * links from now on. `news` has the changes, for the peers that are already linked.
 */
export type PeersChanged = {
  readonly type: 'peers.changed';
  readonly entries: readonly PeerEntry[];
  readonly news: readonly PeerEntry[];
};
/** The answer to `members.seek`: every member that can be reached is linked. */
export type MembersSought = { readonly type: 'members.sought' };
export type FromDialLoop = MembersSought | LinkDialled | LinkRetire | BookSave | PeersChanged;

// The actor that dials one address sends the following events to its parent, the dial attempt.
/**
 * The handshake with this address is done, and the peer has the expected fingerprint. The new link belongs to
 * whichever actor receives the dial attempt's output.
 */
type AddressConnected = {
  readonly type: 'address.connected';
  readonly linkId: string;
  readonly address: string;
  /** If `address` has a host name, this is the IP address and port that answered. */
  readonly reached?: string;
};
/** The dial of this address has failed. */
type AddressFailed = { readonly type: 'address.failed' } & AddressFailure;
export type AddressToAttempt = AddressConnected | AddressFailed;

/** The input of the actor that dials one address. Stopping the actor cancels the dial. */
export interface DialAddressInput extends PeerTarget {
  /** Id of the attempt that this dial belongs to. */
  readonly attempt: string;
}
