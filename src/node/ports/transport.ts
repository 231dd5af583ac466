/**
 * The port between gossip and the network: authenticated links that carry lines.
 *
 * Every implementation promises the following. The lines of a link arrive once and in the order in which they
 * were sent, or else the link closes. Nothing is delivered before `open`. No callback runs during the call
 * that registers it. `closed` is called exactly once for each link, and is its last callback. No method
 * throws.
 */
import type { PeerTarget } from '../protocol/dialling/plan-round.ts';

/** Why a link ended. */
export interface LinkClosed {
  /**
   * Who ended the link: this side, the peer's application, or the network underneath (time-out, reset, TLS
   * alert).
   */
  readonly by: 'us' | 'peer' | 'transport';
  /**
   * The application's close code if `by` is `us` or `peer`, and otherwise the transport's error code. Null if
   * there is no code, as after a time-out or a broken TCP connection.
   */
  readonly code: number | null;
  /** Printable text, at most 256 characters. */
  readonly reason: string;
}

export interface LinkHandler {
  /** Called with each received line, without its newline. The receiver may keep the bytes. */
  line(bytes: Uint8Array): void;
  /**
   * The peer has violated the framing, for example with a line that is too long, a second stream, or bytes
   * after the end of the stream. The transport is already closing the link with `protocol_error`.
   */
  malformed(detail: string): void;
  /**
   * Returns the grove's size limit for payloads. The transport uses it to limit the length of the peer's
   * lines. If the method is absent or returns undefined, the default limit applies.
   */
  capacity?(): number | undefined;
  /** The peer has read all waiting bytes. Called only after `send` had to queue some. */
  drained?(): void;
  closed(end: LinkClosed): void;
}

/**
 * A link's stream for files. Its frames arrive whole, in order and once, or the link closes. Frames and the
 * link's lines do not block each other.
 */
export interface FileChannel {
  /** Queues one frame. If the peer leaves more than 1 MiB unread, the link is closed. */
  send(frame: Uint8Array): void;
  /** The number of queued bytes that cannot be sent until the peer has read earlier ones. */
  readonly waitingBytes: number;
}

export interface FileHandler {
  /**
   * Called before any other method. On an inbound link, it is called only once the dialling side has opened
   * the stream.
   */
  opened(channel: FileChannel): void;
  frame(bytes: Uint8Array): void;
  /** All queued bytes have been sent. This is called only after `send` had to queue some. */
  drained(): void;
}

export interface Link {
  /** The link's id, which is never reused within the process. */
  readonly id: string;
  readonly direction: 'inbound' | 'outbound';
  /** The peer's fingerprint, proved by the handshake. */
  readonly fingerprint: string;
  /** The peer's public key as 64 hex digits. Absent if the transport has no handshake. */
  readonly publicKey?: string;
  /**
   * The address at which the peer can be dialled, as far as this end knows: `ip:port` or `[ip]:port`, or
   * `name:port` if a proxy resolved the name. The port is 0 if the peer did not name one.
   */
  readonly address: string;
  /** Starts delivery. Lines that arrived earlier are delivered first. Call once. */
  open(handler: LinkHandler): void;
  /** The number of queued bytes that cannot be sent until the peer has read earlier ones. */
  readonly waitingBytes: number;
  /**
   * How many bytes of the current, incomplete line have arrived so far. Absent if the transport delivers
   * lines in one piece.
   */
  readonly arrivingBytes?: number;
  /**
   * The size limit for the line that is arriving now. It is above the default if the grove has raised its
   * size limit for payloads.
   */
  readonly arrivingBytesMax?: number;
  /**
   * A byte counter that shows whether a payload's transfer makes progress. It adds up all received lines of 1
   * KiB or more, and the part of the current line that has arrived (`arrivingBytes`). Complete lines below 1
   * KiB are left out, so that small messages do not look like progress.
   */
  readonly receivedBytes?: number;
  /**
   * Queues one line, and adds its newline. The caller must not change the line afterwards. If the peer has
   * left too many queued bytes unread, the link is closed as `busy` and the call returns false.
   * `bufferedBytesMaxFor` computes that limit from the length of the longest queued line.
   */
  send(line: Uint8Array): boolean;
  /**
   * Starts delivering the frames of the link's stream for files, beginning with the frames that arrived
   * earlier. A later call replaces the handler. Call it only if the peer has announced that it supports
   * files, because a peer without that support would close the link. The method is absent if the link cannot
   * carry files.
   */
  openFiles?(handler: FileHandler): void;
  /**
   * Allows the link to compress the lines that it sends from now on. Call it only after the peer has
   * announced that it can read compressed lines.
   */
  packLines?(): void;
  /**
   * Finishes the stream, gives the peer up to a second to read it, then closes with code and reason.
   * Idempotent.
   */
  close(code: number, reason: string): void;
}

/** Why a dial failed. `detail` is printable and tells the operator what to do. */
export interface DialFailure {
  readonly kind:
    | 'unreachable'
    | 'timeout'
    | 'wrong_fingerprint'
    | 'refused'
    | 'tls'
    | 'closed'
    | 'invalid_address'
    /** The host name could not be resolved. */
    | 'unknown_name'
    | 'shutting_down';
  /** The close code that the peer's application sent, or null if it sent none. */
  readonly code: number | null;
  readonly detail: string;
  /** Present when a peer ended the handshake because it does not offer the protocol that was asked for. */
  readonly isNotOffered?: true;
  /** Set together with `wrong_fingerprint` if the node has dialled its own address. */
  readonly isOwnAddress?: true;
}

export interface DialHandler {
  /** The handshake is done and the pinned fingerprint matched. The peer may still refuse us. */
  connected(link: Link): void;
  failed(failure: DialFailure): void;
}

/**
 * Whether a peer that has completed a handshake may keep its link. Null admits the peer. Otherwise the link
 * is closed with this code and reason.
 */
export type TrustVerdict = null | { readonly code: number; readonly reason: string };

/**
 * The result of `askIntroduction`, which asks an unknown node for its current payload without opening a link.
 */
export interface Introduction {
  /** The fingerprint of the node that answered, proved by the handshake. Null if no node answered. */
  readonly fingerprint: string | null;
  /** The line that the answering node sent, or null if it sent no complete line. */
  readonly line: Uint8Array | null;
  /** The number of bytes that the answering node sent after the handshake. */
  readonly bytes: number;
}

export interface LinkTransport {
  /**
   * The addresses that other nodes can dial, with the ports actually in use. Advertised addresses, which may
   * be host names, come first.
   */
  addresses(): readonly string[];
  /**
   * Calls `accept` for each inbound link that the function given to `setTrust` has admitted. Returns a
   * function that stops listening.
   */
  listen(accept: (link: Link) => void): () => void;
  /**
   * Dials an address, or all addresses that a host name resolves to, and accepts only the target's
   * fingerprint. Exactly one method of the handler is called, once, unless the returned function cancels the
   * dial first.
   */
  dial(target: PeerTarget, handler: DialHandler): () => void;
  /**
   * Tests whether a new connection from a new source port reaches the target node at its address. The
   * connection has a temporary key and no stream, so it is not a link. `done` is called once, within five
   * seconds.
   */
  probe(target: PeerTarget, done: (isReached: boolean) => void): void;
  /**
   * Asks an unknown node for its current payload (an introduction). This connects to whichever node answers
   * at the address, sends nothing, and reads one line. The connection is not a link. `done` is called once,
   * unless the returned function cancels the request first.
   *
   * A payload above the default size limit is preceded by a `roster` line, which proves the grove's raised
   * limit. That line is passed to `provenCapacity`, which returns the size limit to apply to the payload.
   */
  askIntroduction(
    address: string,
    done: (introduction: Introduction) => void,
    provenCapacity?: (fingerprint: string, roster: Uint8Array) => number | undefined,
  ): () => void;
  /**
   * Starts answering other nodes' calls of `askIntroduction`, and returns a function that stops that. Only
   * one such offer can be active at a time.
   *
   * The asking node must be admitted by the function given to `setTrust`. It is sent the line from `roster`,
   * if there is one, and then the line from `lineFor`. If `lineFor` returns null, the node is refused.
   */
  offerIntroductions(
    lineFor: (fingerprint: string) => Uint8Array | null,
    roster?: () => Uint8Array | null,
  ): () => void;
  /**
   * Sets the function that decides which keys may have a gossip link (the trust gate). It is also applied to
   * the links that are already open, and those that it refuses are closed with its code and reason. `judge`
   * gets an `address` only for a new inbound connection.
   */
  setTrust(judge: (fingerprint: string, address?: string) => TrustVerdict): void;
}
