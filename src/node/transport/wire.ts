/**
 * A `Wire` is the part of a connection that differs between QUIC and TCP. It provides streams, close codes
 * and keep-alives. QUIC has these built in, and over TCP they are implemented with frames inside TLS.
 * `CarriedConnection` uses only this interface, so it behaves the same over both.
 */
import type { LinkClosed } from '../ports/transport.ts';
import type { Result } from '../protocol/types.ts';
import type { CarrierName } from './types.ts';

export interface WireEvents {
  /**
   * Reports that something has arrived from the peer. `wearBytes` is how many bytes count towards the limit
   * after which the connection is replaced (see `Connection.onWorn`).
   */
  heard(wearBytes?: number): void;
  /**
   * Reports that the connection has work to do. `now` schedules the work before the event loop continues, and
   * `after-reads` after all waiting packets have been read.
   */
  changed(when: 'now' | 'after-reads'): void;
  /**
   * Reports that a single short packet has brought data, which should be handled immediately. This may call
   * the connection's `attend` synchronously, and `attend` is not re-entrant. So call this only from the
   * socket's event handler.
   */
  messageArrived(): void;
}

/** The peer's key, as the TLS handshake proved it. */
export interface ProvenKey {
  readonly fingerprint: string;
  /** The raw public key, as 64 hex digits. */
  readonly publicKey: string;
}

export interface WirePeer {
  readonly alpn: string;
  /** The peer's key, or the reason why it is refused. */
  readonly key: Result<ProvenKey, string>;
}

/** The peer reset the stream or stopped reading it. The message contains the code. */
export class StreamBroken extends Error {
  override readonly name = 'StreamBroken';
}

export const serverBit = 1;
export const unidirectionalBit = 2;

/**
 * The streams of a connection, as QUIC or TCP implements them. Both use QUIC's stream ids (RFC 9000, section
 * 2.1). The lowest bit of an id is set if the server opened the stream, and the next bit is set if the stream
 * is unidirectional.
 */
export interface StreamWire {
  /** Whether any stream has unread data. */
  isReadable(): boolean;
  isStreamReadable(id: number): boolean;
  /** The ids of the streams that have unread data. */
  readable(): Iterable<number>;
  /**
   * Reads received data into `into`. Returns the number of bytes read and whether they are the stream's last,
   * or null if there is no data. Throws `StreamBroken`.
   */
  receive(id: number, into: Uint8Array): readonly [bytes: number, fin: boolean] | null;
  /**
   * Sends as many of the bytes as there is room for, and returns their number, or null if there is no room.
   * `fin` ends the stream, but only if all of the bytes were sent. Throws `StreamBroken`.
   */
  send(id: number, bytes: Uint8Array, fin: boolean): number | null;
  /** Throws `StreamBroken` when the peer does not read the stream any more. */
  checkWritable(id: number): void;
  /** Asks the peer to stop sending on the stream. */
  stopReading(id: number, code: number): void;
  /** Aborts our side of the stream with an error code. */
  stopWriting(id: number, code: number): void;
  /** How many more streams of that kind the peer allows. */
  streamsLeft(kind: 'bidirectional' | 'unidirectional'): number;
}

export interface Wire {
  readonly streams: StreamWire;
  readonly carrier: CarrierName;
  /** The peer's address as `ip:port` or `[ip]:port`, if possible one that can be dialled. */
  readonly address: string;
  /** The bytes that were received but not yet delivered, as in `Connection.heldBytes`. */
  readonly heldBytes: number;
  /**
   * The error text to use if the dial times out. It is set when the dial is known to be stuck on the way to
   * the peer, for example because the proxy has not answered.
   */
  readonly silence?: string | null;
  /**
   * True when the peer answers short packets, but long ones do not reach it. Only QUIC can detect this. A TCP
   * connection on such a path just falls silent, and the idle time-out ends it.
   */
  readonly dropsLongPackets?: boolean;
  /** Starts the delivery of events to `events`. The connection calls this once. */
  start(events: WireEvents): void;
  /** Called when the peer has been accepted as trusted, so that its data may now be read. */
  admitted(): void;
  /**
   * Lets the carrier do its housekeeping. Called by each `attend` of the connection, after the streams were
   * read.
   */
  tidy(): void;
  /** Returns the peer's protocol and key, or null until the handshake is done. */
  peer(): WirePeer | null;
  /**
   * Hands the packets that are ready to the socket. Returns true if some are left over for the next turn of
   * the event loop.
   */
  pump(handshaking: boolean): boolean;
  /** Whether the peer has received all sent data, as far as the carrier knows. */
  isDelivered(): boolean;
  /** Sends the close message. Nothing is sent after it. */
  close(code: number, reason: Uint8Array): void;
  /**
   * Returns the state of the connection. `ending` means that it is closed, but our close message may still
   * have to be repeated. `over` means that it has ended completely.
   */
  state(): 'alive' | 'ending' | 'over';
  /** Why the connection closed, when this side did not close it. */
  end(): LinkClosed;
  /** The milliseconds until the connection has to call `timeoutOver`, or null if no time-out is pending. */
  timeoutMs(): number | null;
  timeoutOver(): void;
  /**
   * Saves a copy of the next outgoing datagram. Returns a function that sends the copy if some data is still
   * unacknowledged by then. Only QUIC has this method.
   */
  keepNextDatagram?(): () => void;
  /** Sends a keep-alive, which the peer has to answer. */
  askForLife(): void;
  /** Releases all resources without a message to the peer. */
  discard(): void;
}
