/**
 * The interface between a connection and its carrier: streams, close codes and keep-alives. QUIC provides
 * them directly, TCP by frames inside TLS. `CarriedConnection` behaves the same on both.
 */
import type { LinkClosed } from '../ports/transport.ts';
import type { Result } from '../protocol/types.ts';
import type { CarrierName } from './types.ts';

export interface WireEvents {
  /** A sign of life from the peer. `wearBytes`: what it counts towards `Connection.onWorn`. */
  heard(wearBytes?: number): void;
  /**
   * The connection has work to do: before the event loop continues, or after all waiting packets have been
   * read.
   */
  changed(when: 'now' | 'after-reads'): void;
  /**
   * A single short packet brought data. Call this only from the socket's handler: it may run a round, and
   * rounds are not re-entrant.
   */
  messageArrived(): void;
}

/** The key that TLS proved. */
export interface ProvenKey {
  readonly fingerprint: string;
  /** 64 hex digits. */
  readonly publicKey: string;
}

export interface WirePeer {
  readonly alpn: string;
  /** Or why the key is refused. */
  readonly key: Result<ProvenKey, string>;
}

/** The peer reset the stream or stopped reading it. The message contains the code. */
export class StreamBroken extends Error {
  override readonly name = 'StreamBroken';
}

export const serverBit = 1;
export const unidirectionalBit = 2;

/**
 * Streams have the ids of QUIC (RFC 9000, section 2.1): the lowest bit is set for the server's, the next one
 * for those with one direction.
 */
export interface StreamWire {
  /** Whether any stream has unread data. */
  isReadable(): boolean;
  isStreamReadable(id: number): boolean;
  /** The streams that have. */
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
  /** Breaks off what we send. */
  stopWriting(id: number, code: number): void;
  /** How many more streams of that kind the peer allows. */
  streamsLeft(kind: 'bidirectional' | 'unidirectional'): number;
}

export interface Wire {
  readonly streams: StreamWire;
  readonly carrier: CarrierName;
  /** The peer's address as `ip:port` or `[ip]:port`, if possible one that can be dialled. */
  readonly address: string;
  /** See `Connection.heldBytes`. */
  readonly heldBytes: number;
  /** Why a dial has had no answer, where the cause lies before the peer. */
  readonly silence?: string | null;
  /**
   * The peer answers short packets, and long ones do not reach it. Absent where the idle time-out ends such a
   * connection.
   */
  readonly dropsLongPackets?: boolean;
  /** Called once, by the connection. No event is delivered before this call. */
  start(events: WireEvents): void;
  /** The trust gate accepted the peer, so its data may be read. */
  admitted(): void;
  /** Called in each round, after the streams were read. */
  tidy(): void;
  /** Null until the handshake is done. */
  peer(): WirePeer | null;
  /** Hands what is ready to the socket. True when more waits, for another turn. */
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
   * Keeps the next datagram. The returned function sends it again if data is still unacknowledged. Absent
   * without datagrams.
   */
  keepNextDatagram?(): () => void;
  /** Makes the peer answer. */
  askForLife(): void;
  /** Releases all resources without a message to the peer. */
  discard(): void;
}
