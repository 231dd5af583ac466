/**
 * The interface between a connection and its carrier: streams, close codes and keep-alives. QUIC provides
 * them directly, TCP by frames inside TLS. `CarriedConnection` behaves the same on both.
 */
import type { LinkClosed } from '../ports/transport.ts';
import type { Result } from '../protocol/types.ts';
import type { CarrierName } from './types.ts';

export interface WireEvents {
  /** Reports a sign of life from the peer. `wearBytes` is added to the count for `Connection.onWorn`. */
  heard(wearBytes?: number): void;
  /**
   * Reports that the connection has work to do. `now` schedules the work before the event loop continues, and
   * `after-reads` after all waiting packets have been read.
   */
  changed(when: 'now' | 'after-reads'): void;
  /**
   * Reports that a single short packet brought data. Call this only from the socket's handler, because it may
   * call the connection's `attend` synchronously, which is not re-entrant.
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
 * The streams of a carrier. They have the ids of QUIC (RFC 9000, section 2.1): the lowest bit is set if the
 * server opened the stream, and the next bit if the stream is unidirectional.
 */
export interface StreamWire {
  /** Whether any stream has unread data. */
  isReadable(): boolean;
  isStreamReadable(id: number): boolean;
  /** The ids of the streams that have unread data. */
  readable(): Iterable<number>;
  /**
   * Reads received data into `into`. Returns the number of bytes and whether the stream ends with them; null
   * without data. Throws `StreamBroken`.
   */
  receive(id: number, into: Uint8Array): readonly [bytes: number, fin: boolean] | null;
  /**
   * Sends as many bytes as fit, and the end of the stream only with the last byte. Returns null when none
   * fit. Throws `StreamBroken`.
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
   * Explains why a dial has had no answer, if the cause lies on the way to the peer, as with a silent proxy.
   */
  readonly silence?: string | null;
  /**
   * True when the peer answers short packets, but long ones do not reach it. TCP does not have this field,
   * because its idle time-out ends such a connection.
   */
  readonly dropsLongPackets?: boolean;
  /** Called once, by the connection. No event is delivered before this call. */
  start(events: WireEvents): void;
  /** The trust gate accepted the peer, so its data may be read. */
  admitted(): void;
  /**
   * Lets the carrier do its housekeeping. Called by each `attend` of the connection, after the streams were
   * read.
   */
  tidy(): void;
  /** Returns the peer's protocol and key, or null until the handshake is done. */
  peer(): WirePeer | null;
  /** Hands the packets that are ready to the socket. Returns true when more are waiting for another turn. */
  pump(handshaking: boolean): boolean;
  /** Whether the peer has received all sent data, as far as the carrier knows. */
  isDelivered(): boolean;
  /** Sends the close message. Nothing is sent after it. */
  close(code: number, reason: Uint8Array): void;
  /** `ending`: only the close message may have to be repeated. `over`: the connection has ended. */
  state(): 'alive' | 'ending' | 'over';
  /** Why the connection closed, when this side did not close it. */
  end(): LinkClosed;
  /** Milliseconds until `timeoutOver` has to be called; null for never. */
  timeoutMs(): number | null;
  timeoutOver(): void;
  /**
   * Keeps the next datagram. The returned function sends it again if data is still unacknowledged. Only QUIC
   * has this method.
   */
  keepNextDatagram?(): () => void;
  /** Sends a keep-alive, which the peer has to answer. */
  askForLife(): void;
  /** Releases all resources without a message to the peer. */
  discard(): void;
}
