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
  /** A printable error message with the operator's next step. */
  readonly detail: string;
  /** Set if the node that answered at this address is this node itself. */
  readonly isOwnAddress?: true;
}

// Supervisor and links → dial loop.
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
   * True if the peer has a newer payload than this node. The dial loop gets `members.changed` once this node
   * has stored a new payload.
   */
  readonly isAhead?: boolean;
  /** RFC 3339 UTC. */
  readonly at: string;
};
/**
 * A link has closed, or a dialled link was never accepted. This event is sent once for each link. `error` is
 * true if the link did not close in an orderly way.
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
/** Addresses heard from a peer. */
export type HintsHeard = {
  readonly type: 'hints';
  readonly from: string;
  readonly entries: readonly PeerEntry[];
};
/** New addresses from an operator or an invite. They may belong to nodes that only a newer version lists. */
export type AddressesGiven = { readonly type: 'addresses.told'; readonly rows: readonly SavedRow[] };
/** The addresses at which this node can be dialled have changed. */
export type AddressesChanged = {
  readonly type: 'addresses.changed';
  readonly ownAddresses: readonly string[];
  readonly listensOnLoopback: boolean;
};
/** The machine slept, or its network changed, so addresses that failed may work now. */
export type Wake = { readonly type: 'wake' };
/** Peers report that this node was removed. The loop dials rarely until a peer accepts the node again. */
type RevocationSuspected = { readonly type: 'revocation.suspected'; readonly on: boolean };
/** Save the changed rows of the address book now, because the node stops or changes groves. */
type BookFlush = { readonly type: 'book.flush' };
/**
 * This node is taking over from the leader `replacing`, and wants links to all reachable members first. The
 * same event with `replacing: null` ends the search.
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

// Reports → dial loop.
/** A new report from the leader has arrived, which proves that this node has a path to the leader. */
export type LeaderHeard = { readonly type: 'leader.heard' };

// Fetch → dial loop.
/**
 * A download of files needs a link to another member. None of the linked peers delivers the files, and at
 * least one of those peers does not support files or has timed out.
 */
export type FetchStranded = { readonly type: 'fetch.stranded' };

// Probe address → dial loop.
/** Whether a new connection from a new source port reached the member at this address. */
export type AddressProbed = { readonly type: 'address.probed'; readonly isReached: boolean } & PeerTarget;

// Introduction → dial loop.
/**
 * The result of asking at an old address for the current payload: the fingerprint of the node that answered,
 * if any, and how many bytes it sent. A payload in the answer has already gone to the applier.
 */
export type IntroductionEnded = {
  readonly type: 'introduction.ended';
  readonly address: string;
  readonly fingerprint: string | null;
  readonly bytes: number;
};

// Dial loop → links; `book.save` goes to the supervisor.
/**
 * A dial has completed its handshake. The links actor answers with `link.up` once the peer accepts the link,
 * and always with one `link.down` in the end.
 */
export type LinkDialled = {
  readonly type: 'link.dialled';
  readonly linkId: string;
  readonly fingerprint: string;
  readonly address: string;
};
/** Close the links to this peer in an orderly way, because the node has more links than it needs. */
export type LinkRetire = { readonly type: 'link.retire'; readonly fingerprint: string };
/** Rows of the address book that changed. */
export type BookSave = { readonly type: 'book.save'; readonly rows: readonly SavedRow[] };
/**
 * The addresses to send to peers: each newly linked peer gets `entries`, and the peers that are already
 * linked get `news`.
 */
export type PeersChanged = {
  readonly type: 'peers.changed';
  readonly entries: readonly PeerEntry[];
  readonly news: readonly PeerEntry[];
};
/** The answer to `members.seek`: every member that can be reached is linked. */
export type MembersSought = { readonly type: 'members.sought' };
export type FromDialLoop = MembersSought | LinkDialled | LinkRetire | BookSave | PeersChanged;

// Address → attempt.
/**
 * The handshake is done and showed the right fingerprint. The actor that takes the attempt's output owns the
 * link.
 */
type AddressConnected = {
  readonly type: 'address.connected';
  readonly linkId: string;
  readonly address: string;
  /** The IP address and port that answered, when `address` is a name. */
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
