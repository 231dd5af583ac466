/**
 * The public interface of the endpoint that all protocols share. A program can register a protocol to accept
 * connections for it, or dial another node. The transport knows nothing about gossip or operators. A callback
 * never runs inside the call that registers it.
 */
import type { DialFailure, LinkClosed, TrustVerdict } from '../ports/transport.ts';

/** QUIC over UDP, or TLS 1.3 over TCP. */
export type CarrierName = 'quic' | 'tcp';

/**
 * Describes a protocol to the endpoint: its ALPN name, which peers it trusts, and the handler for their
 * connections.
 */
export interface ProtocolRegistration {
  readonly alpn: string;
  /**
   * Decides whether a peer is trusted. For an inbound connection, it is called after the handshake, before
   * any application byte is read. At every `recheck`, it is called for all connections of the protocol.
   */
  trust(fingerprint: string, address?: string): TrustVerdict;
  /** Called with each inbound connection whose peer is trusted. */
  accept(connection: Connection): void;
  /**
   * The largest number of inbound connections of this protocol. A further one is closed with `busy`. Each
   * protocol has its own limit, so that one cannot starve another.
   */
  readonly connectionsMax: number;
  /** Replaces `connectionsMax` where the limit changes over time or depends on the peer. */
  readonly connectionsMaxFor?: ((fingerprint: string) => number) | undefined;
  /**
   * The largest number of inbound connections from one fingerprint, 2 by default. A further one is closed
   * with `busy`, or replaces one that has fallen silent.
   */
  readonly connectionsPerFingerprintMax?: number;
  /** How many bidirectional streams a peer may have open at once. */
  readonly streamsPerConnectionMax: number;
}

export interface Registration {
  /** Asks `trust` again for every open connection of this protocol and closes those it now refuses. */
  recheck(): void;
  unregister(): void;
}

export interface DialTarget {
  readonly alpn: string;
  /** The address to dial: `ip:port`, `[ip]:port` or `name:port`. A host name is resolved for each dial. */
  readonly address: string;
  /**
   * The fingerprint that the peer must have. With null any key may answer, so send nothing that a stranger
   * must not read.
   */
  readonly fingerprint: string | null;
  readonly timeoutMs?: number;
  /**
   * The time-out for the look-up of a host name, in place of `timeoutMs`. It also applies to a whole dial
   * through a proxy, because the proxy looks up the name during the dial.
   */
  readonly lookUpMs?: number;
}

export interface EndpointDialHandler {
  connected(connection: Connection): void;
  failed(failure: DialFailure): void;
}

export interface Connection {
  /** An id that is unique within the process, and is never reused. */
  readonly id: string;
  readonly alpn: string;
  readonly carrier: CarrierName;
  readonly direction: 'inbound' | 'outbound';
  /** Lowercase hex SHA-256 of the peer's SubjectPublicKeyInfo DER, proved by the handshake. */
  readonly fingerprint: string;
  /** The peer's raw public key, as 64 hex digits. */
  readonly publicKey: string;
  readonly address: string;
  /**
   * The number of bytes that have arrived but cannot be delivered yet: an unfinished TLS record, or datagrams
   * that follow a lost one.
   */
  readonly heldBytes: number;
  /** Opens a new stream. Returns null if the peer allows no more streams, or the connection is closing. */
  openStream(kind: 'bidirectional' | 'unidirectional'): Stream | null;
  /**
   * Sets the handler for the streams that the peer opens. If the peer has already opened some, the handler
   * gets those first. Call this only once.
   */
  onStream(handler: (stream: Stream) => void): void;
  /**
   * Sets a handler that is called once when the connection has closed, after all its other events. If the
   * connection is already closed, the handler is called in a microtask.
   */
  onClosed(handler: (end: LinkClosed) => void): void;
  /**
   * Calls the handler once, when the connection has received `bytesMax` bytes over QUIC. The caller can then
   * replace the connection with a new one, to free memory. Bytes that never reach a stream count too, because
   * the QUIC library keeps some of them in memory for as long as the connection lasts. The handler is never
   * called over TCP. Set it only once.
   */
  onWorn(bytesMax: number, handler: () => void): void;
  /** Over QUIC, the next datagram is sent a second time unless the peer acknowledges it within 25 ms. */
  repeatNextDatagram(): void;
  /** Waits up to a second for queued data to reach the peer, and then closes the connection. Idempotent. */
  close(code: number, reason: string): void;
}

export interface StreamHandler {
  /**
   * Called with the bytes that have arrived, which the handler may keep. Return false to pause reading until
   * `resume()` is called.
   */
  // biome-ignore lint/suspicious/noConfusingVoidType: most readers want everything and return nothing
  data(bytes: Uint8Array): boolean | void;
  /** Called when the peer has ended its side of the stream. No more data will arrive. */
  end(): void;
  /** Called when the send buffer has room again after `write` refused bytes. */
  drain?(): void;
  /** Called when the send buffer has become empty again. */
  emptied?(): void;
  /**
   * Called if the stream is interrupted, because the peer reset it or the connection closed. It is called at
   * most once, and never for a stream that ended normally.
   */
  aborted(reason: string): void;
}

export interface Stream {
  readonly id: number;
  readonly kind: 'bidirectional' | 'unidirectional';
  /** Starts to deliver the stream's data and events to `handler`. Call this only once. */
  open(handler: StreamHandler): void;
  /**
   * Queues all of the bytes, or none of them. Returns false if the send buffer would grow beyond
   * `streamBufferedBytesMax`. In that case, try again when the handler's `drain` is called.
   */
  write(bytes: Uint8Array): boolean;
  /**
   * Like `write`, but sends the packets before the call returns, instead of at the end of this turn of the
   * event loop. Use it when slow work may follow. If `bufferedBytesMax` is given, it replaces the usual limit
   * of the send buffer.
   */
  writeNow(bytes: Uint8Array, bufferedBytesMax?: number): boolean;
  /** Ends our side of the stream once the queued data has been sent. Idempotent. */
  end(): void;
  /** Resumes reading after the handler's `data` has paused it by returning false. */
  resume(): void;
  /** Aborts the stream in both directions at once, with an application error code. */
  reset(code: number): void;
  /** The number of bytes in the send buffer, which the connection has not taken yet. */
  readonly bufferedBytes: number;
}

export interface EndpointStats {
  readonly connections: number;
  readonly connectionsByAlpn: { readonly [alpn: string]: number };
  readonly connectionsByCarrier: { readonly [carrier in CarrierName]: number };
  readonly handshakes: number;
  readonly timers: number;
  readonly retrying: boolean;
  readonly refused: { readonly [reason: string]: number };
}

/** Says that an endpoint cannot use QUIC or TCP, either at all or at one of its addresses, and why. */
export interface MissingCarrier {
  readonly carrier: CarrierName;
  /**
   * `unavailable` means that this machine cannot load the carrier. `port_taken` means that another program
   * uses the port, which affects only one listening address.
   */
  readonly kind: 'unavailable' | 'port_taken';
  /** The reason, and what the operator can do about it. */
  readonly detail: string;
}

/** An address whose network path drops long packets, or is suspected of it. `isCertain` tells which. */
export interface NarrowPath {
  readonly address: string;
  readonly isCertain: boolean;
}

export interface Endpoint {
  /**
   * The addresses that the endpoint listens on, in the configured order. Port 0 has been replaced by the port
   * that the system assigned.
   */
  readonly listening: readonly string[];
  readonly fingerprint: string;
  /** The carriers that the endpoint wanted but cannot use. A carrier that was switched off is not listed. */
  readonly missing: readonly MissingCarrier[];
  /** The addresses whose path drops long packets, according to the dials of the last day. */
  readonly narrowPaths?: readonly NarrowPath[];
  /** The HTTP proxy through which all TCP dials go, if there is one. */
  readonly proxy?: string | undefined;
  /**
   * Switches between listening on loopback only and listening on all interfaces. The endpoint must have
   * exactly one listening address. It keeps its port, and its connections stay open. If the switch fails, the
   * endpoint listens at the old address again, and throws `ListenError`.
   */
  moveTo(host: '0.0.0.0' | '[::]' | '127.0.0.1'): Promise<void>;
  register(protocol: ProtocolRegistration): Registration;
  /**
   * Dials a peer, and returns a function that cancels the dial. Unless it is cancelled first, exactly one of
   * the handler's methods is called, once.
   */
  dial(target: DialTarget, handler: EndpointDialHandler): () => void;
  /** Returns whether an open connection uses QUIC or TCP, or null if the id is unknown. */
  carrierOf(connectionId: string): CarrierName | null;
  stats(): EndpointStats;
  /**
   * Closes every connection with the code `shutting_down`, waits up to two seconds for the packets to be
   * sent, and closes the sockets. Idempotent.
   */
  close(): Promise<void>;
}
