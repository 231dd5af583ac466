/**
 * The public interface of the shared endpoint: register a protocol to accept connections, or dial one. The
 * transport is independent of gossip and operators. Callbacks never run inside the call that registers them.
 */
import type { DialFailure, LinkClosed, TrustVerdict } from '../ports/transport.ts';

/** QUIC over UDP, or TLS 1.3 over TCP. */
export type CarrierName = 'quic' | 'tcp';

/**
 * What a protocol registers with the endpoint: its name, its own trust set, and the handler of trusted
 * connections.
 */
export interface ProtocolRegistration {
  readonly alpn: string;
  /**
   * Decides whether a peer is trusted. Called after every handshake, before any application byte is read, and
   * again at every `recheck`.
   */
  trust(fingerprint: string, address?: string): TrustVerdict;
  /** Takes an inbound connection that has passed the trust gate. */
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
  /** Bidirectional streams a peer may have open at once. */
  readonly streamsPerConnectionMax: number;
}

export interface Registration {
  /** Asks `trust` again for every open connection of this protocol and closes those it now refuses. */
  recheck(): void;
  unregister(): void;
}

export interface DialTarget {
  readonly alpn: string;
  /** `ip:port`, `[ip]:port`, or `name:port`, which is looked up. */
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
  /** Opens a stream of ours; null when the peer's stream limit is reached or the connection is ending. */
  openStream(kind: 'bidirectional' | 'unidirectional'): Stream | null;
  /**
   * Sets the handler of the streams that the peer opens. Streams that were opened earlier are delivered
   * first. Call it only once.
   */
  onStream(handler: (stream: Stream) => void): void;
  /**
   * Calls the handler once, after all other events. If the connection is already closed, the handler is
   * called in a microtask.
   */
  onClosed(handler: (end: LinkClosed) => void): void;
  /**
   * Calls the handler once, when QUIC has received `bytesMax` bytes. Bytes that never reach a stream count
   * too, because quiche keeps some of them for as long as the connection lasts. The handler is never called
   * over TCP. Set it only once.
   */
  onWorn(bytesMax: number, handler: () => void): void;
  /** Over QUIC, the next datagram is sent a second time unless the peer acknowledges it within 25 ms. */
  repeatNextDatagram(): void;
  /** Flushes what is queued (for at most a second), then closes with code and reason. Idempotent. */
  close(code: number, reason: string): void;
}

export interface StreamHandler {
  /**
   * Delivers bytes that have arrived, which the handler may keep. Return false to stop reading until
   * `resume()`.
   */
  // biome-ignore lint/suspicious/noConfusingVoidType: most readers want everything and return nothing
  data(bytes: Uint8Array): boolean | void;
  /** The peer finished its side: no more data. */
  end(): void;
  /** Called when the send buffer has room again after `write` refused bytes. */
  drain?(): void;
  /** The send buffer is empty again. */
  emptied?(): void;
  /**
   * The stream was reset by the peer, or its connection closed. Called at most once, and only for an
   * interrupted stream.
   */
  aborted(reason: string): void;
}

export interface Stream {
  readonly id: number;
  readonly kind: 'bidirectional' | 'unidirectional';
  /** Starts delivery. Call once. */
  open(handler: StreamHandler): void;
  /**
   * Queues all of the bytes, or none. Returns false if more than `streamBufferedBytesMax` would wait. In that
   * case, try again at `drain`.
   */
  write(bytes: Uint8Array): boolean;
  /**
   * Like `write`, but the packets leave before the call returns, and not at the end of the turn. Use it when
   * slow work may follow. `bufferedBytesMax` replaces the stream's limit.
   */
  writeNow(bytes: Uint8Array, bufferedBytesMax?: number): boolean;
  /** Closes our side after the queued data. Idempotent. */
  end(): void;
  /** Reads again after `data` returned false. */
  resume(): void;
  /** Drops both sides at once with an application error code. */
  reset(code: number): void;
  /** Bytes queued and not yet taken by the connection. */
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

/** A carrier that an endpoint cannot use at one of its addresses, with the reason. */
export interface MissingCarrier {
  readonly carrier: CarrierName;
  /**
   * `unavailable`: this machine cannot load it; `port_taken`: another program has the port, at that address
   * only.
   */
  readonly kind: 'unavailable' | 'port_taken';
  /** The reason, and what the operator can do about it. */
  readonly detail: string;
}

/** An address whose path drops long packets, or seems to. */
export interface NarrowPath {
  readonly address: string;
  readonly isCertain: boolean;
}

export interface Endpoint {
  /** Bound addresses with real ports, in the order given. */
  readonly listening: readonly string[];
  readonly fingerprint: string;
  /** The carriers that the endpoint wanted but cannot use. A carrier that was switched off is not listed. */
  readonly missing: readonly MissingCarrier[];
  /** The addresses whose path drops long packets, according to the dials of the last day. */
  readonly narrowPaths?: readonly NarrowPath[];
  /** The HTTP proxy of dials over TCP. */
  readonly proxy?: string | undefined;
  /**
   * For an endpoint with a single listen address, switches between listening on loopback and listening on all
   * interfaces. The port and the open connections stay. If the move fails, it throws `ListenError` and
   * listens at the old address again.
   */
  moveTo(host: '0.0.0.0' | '[::]' | '127.0.0.1'): Promise<void>;
  register(protocol: ProtocolRegistration): Registration;
  /**
   * Dials a peer, and returns a function that cancels the dial. Unless it is cancelled first, exactly one of
   * the handler's methods is called, once.
   */
  dial(target: DialTarget, handler: EndpointDialHandler): () => void;
  /** The carrier of an open connection; null for an unknown id. */
  carrierOf(connectionId: string): CarrierName | null;
  stats(): EndpointStats;
  /**
   * Tells every peer `shutting_down`, waits for the packets to leave (at most two seconds), frees the
   * sockets. Idempotent.
   */
  close(): Promise<void>;
}
