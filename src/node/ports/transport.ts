/**
 * The seam between gossip and the network: authenticated links that carry lines.
 *
 * Promises of every implementation: lines on one link arrive in the order they were sent, once, or the link
 * closes; nothing is delivered before `open`; no callback runs inside the call that caused it being
 * registered; `closed` is called exactly once per link and nothing follows it; no method throws.
 */
import type { PeerTarget } from '../protocol/dialling/plan-round.ts';

/**
 * Why a link ended. Codes are the application close codes of the protocol; `transport` is anything below it.
 */
export interface LinkClosed {
  /**
   * Who ended it: this side, the peer's application, or the network underneath (time-out, reset, TLS alert).
   */
  readonly by: 'us' | 'peer' | 'transport';
  /**
   * Application close code when `by` is `us` or `peer`, otherwise the transport's error code, or null where
   * there is none: a time-out, or a TCP connection that broke off.
   */
  readonly code: number | null;
  /** Printable text, at most 256 characters. */
  readonly reason: string;
}

export interface LinkHandler {
  /** One line without its newline. The bytes belong to the receiver. */
  line(bytes: Uint8Array): void;
  /**
   * The peer broke the framing: too long a line, a second stream, bytes after the end. The link is already
   * being closed with `protocol_error`.
   */
  malformed(detail: string): void;
  /** The capacity that bounds the peer's lines. Absent or undefined: the default. */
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
  /** Queues one frame. A peer that leaves more than 1 MiB unread loses the link. */
  send(frame: Uint8Array): void;
  /** Bytes that still wait for the peer to read what came before. */
  readonly waitingBytes: number;
}

export interface FileHandler {
  /** Called first. On an inbound link it waits for the dialler to open the stream. */
  opened(channel: FileChannel): void;
  frame(bytes: Uint8Array): void;
  /** Nothing waits any more. Called only after `send` had to queue some bytes. */
  drained(): void;
}

export interface Link {
  /** Unique within the process, never reused. */
  readonly id: string;
  readonly direction: 'inbound' | 'outbound';
  /** The peer's fingerprint, proved by the handshake. */
  readonly fingerprint: string;
  /** The key it is of, 64 hex digits; absent where links have no handshake. */
  readonly publicKey?: string;
  /**
   * Where the peer can be dialled as far as this end knows, `ip:port` or `[ip]:port`. Port 0: the peer did
   * not say. `name:port` where a proxy looked the name up.
   */
  readonly address: string;
  /** Starts delivery. Lines that arrived earlier are delivered first. Call once. */
  open(handler: LinkHandler): void;
  /** Bytes of lines sent that still wait for the peer to read what came before. */
  readonly waitingBytes: number;
  /** Bytes received of a line that is not complete yet. Absent where lines arrive in one piece. */
  readonly arrivingBytes?: number;
  /** The size limit of the arriving line. Above the default in a grove with a raised capacity. */
  readonly arrivingBytesMax?: number;
  /**
   * `arrivingBytes` and the bytes of all complete lines of 1 KiB or more. It grows while a payload arrives.
   */
  readonly receivedBytes?: number;
  /**
   * Queues one line (newline added here). Returns false, and closes the link as `busy`, when the peer has not
   * read `bufferedBytesMaxFor` the longest waiting line. The line must not be changed afterwards.
   */
  send(line: Uint8Array): boolean;
  /**
   * Starts the delivery of frames for files; earlier ones come first. A later handler replaces this one. Call
   * it only when the peer has announced files, because any other peer closes the link. Absent: the link
   * cannot carry files.
   */
  openFiles?(handler: FileHandler): void;
  /** From now on lines may travel compressed. Call it only when the peer has announced that it reads them. */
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
    /** Nobody this machine asks knows an address for the name. */
    | 'unknown_name'
    | 'shutting_down';
  /** The application close code the peer gave, when it gave one. */
  readonly code: number | null;
  readonly detail: string;
  /** Present when a peer ended the handshake because it does not offer the protocol that was asked for. */
  readonly isNotOffered?: true;
  /** Present with `wrong_fingerprint` when the dialling node itself answered. */
  readonly isOwnAddress?: true;
}

export interface DialHandler {
  /** The handshake is done and the pinned fingerprint matched. The peer may still refuse us. */
  connected(link: Link): void;
  failed(failure: DialFailure): void;
}

/** What to answer a peer that completed a handshake: null to let it in, otherwise how to close. */
export type TrustVerdict = null | { readonly code: number; readonly reason: string };

/** How a request for an introduction ended. */
export interface Introduction {
  /** Of the node that answered, proved by the handshake; null when none did. */
  readonly fingerprint: string | null;
  /** The line that it sent; null when it sent no whole one. */
  readonly line: Uint8Array | null;
  /** Bytes that it sent after the handshake. */
  readonly bytes: number;
}

export interface LinkTransport {
  /**
   * The addresses other nodes can dial, real ports, advertised ones first. Advertised names are among them.
   */
  addresses(): readonly string[];
  /** Inbound links, each after its fingerprint passed the trust gate. Returns how to stop listening. */
  listen(accept: (link: Link) => void): () => void;
  /**
   * Dials one address, or the addresses that a name stands for now, and pins the fingerprint. Exactly one
   * handler method is called, once, unless cancelled first.
   */
  dial(target: PeerTarget, handler: DialHandler): () => void;
  /**
   * Whether a new connection from a new source port reaches this node at this address. It has a temporary key
   * and no stream, so it is no link. `done` is called once, within five seconds. Absent: the transport cannot
   * tell.
   */
  probe(target: PeerTarget, done: (isReached: boolean) => void): void;
  /**
   * Connects to whichever node answers at this address, sends nothing, and reads one line. The connection is
   * no link. `done` is called once, unless the request is cancelled first. A `roster` line may come first.
   * The line then has the bounds of `provenCapacity`.
   */
  askIntroduction(
    address: string,
    done: (introduction: Introduction) => void,
    provenCapacity?: (fingerprint: string, roster: Uint8Array) => number | undefined,
  ): () => void;
  /**
   * Sends a line, after the roster if there is one, to each node that asks and passes the trust gate; null
   * refuses it. One offer at a time. Returns how to stop.
   */
  offerIntroductions(
    lineFor: (fingerprint: string) => Uint8Array | null,
    roster?: () => Uint8Array | null,
  ): () => void;
  /**
   * Replaces the live trust gate of the gossip protocol; open links it refuses are closed as it says. Only a
   * new inbound connection has an `address`.
   */
  setTrust(judge: (fingerprint: string, address?: string) => TrustVerdict): void;
}
