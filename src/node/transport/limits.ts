/** Every bound and delay of the transport in one place, with the relations between them. */
import { assert } from '../protocol/index.ts';

export const transportLimits = {
  /** Idle time-out: a connection without input for this long closes. Always finite, on both sides. */
  idleTimeoutMs: 30_000,
  /** A connection that has received nothing for this long sends a keep-alive, which the peer must answer. */
  keepAliveMs: 15_000,
  /** An inbound handshake is dropped if it takes longer than this. */
  handshakeTimeoutMs: 5_000,
  /** A dial fails after this long, unless its target has a time-out of its own. */
  dialTimeoutMs: 10_000,
  /** If a dial has not connected over QUIC after this long, it also tries TCP. */
  secondCarrierMs: 300,
  /** How long `Connection.close` waits for queued bytes to reach the peer. */
  closeFlushMs: 1_000,
  /** How long `Endpoint.close` waits for all connections to end. */
  shutdownMs: 2_000,

  /**
   * Largest number of accepted handshakes in progress, over all protocols. Beyond it the oldest is dropped.
   */
  handshakesMax: 512,
  /**
   * Largest number of handshakes in progress from one address that may be spoofed. A further client at that
   * address must first prove the address by answering a QUIC Retry packet.
   */
  handshakesPerUnprovenAddressMax: 8,
  /**
   * Largest number of handshakes in progress from one address that is known not to be spoofed. A whole site
   * may share such an address. Beyond the limit, its oldest handshake is dropped.
   */
  handshakesPerProvenAddressMax: 128,
  /**
   * Once this many handshakes are in progress, every new client must first prove its address by answering a
   * QUIC Retry packet.
   */
  retryThreshold: 32,
  /** How long the token in a QUIC Retry packet is valid. */
  retryTokenMs: 10_000,

  /** Largest number of inbound connections from one fingerprint, unless the protocol sets its own limit. */
  connectionsPerFingerprintMax: 2,
  /**
   * When a key already has as many connections as it may, its new connection replaces an old one that has
   * been silent for this long. Because of keep-alives, a working connection is never silent for so long.
   */
  silentMs: 20_000,
  /** Largest number of dials in progress at once. */
  dialsMax: 256,
  /**
   * Largest number of closed connections that are kept to repeat their close message. Beyond it the oldest is
   * dropped.
   */
  lingeringMax: 256,
  /** Log lines about refused connections in a minute. Further refusals are only counted. */
  refusalLinesPerMinuteMax: 30,

  /** Streams of each kind the server may open on a connection we dialled. */
  serverStreamsMax: 16,
  /** Unidirectional streams a client may have open. */
  clientUnidirectionalStreamsMax: 4,
  /** Largest number of bytes that one stream buffers while the connection cannot take them. */
  streamBufferedBytesMax: 1_114_112,
  /** Initial receive window of a connection: unread bytes that the peer may send. */
  connectionWindowBytes: 4 * 1_048_576,
  /** Initial receive window of one stream. */
  streamWindowBytes: 1_048_576,
  /**
   * Receive windows grow for a fast reader. These are the limits for a connection's window and a stream's.
   */
  connectionWindowBytesMax: 8 * 1_048_576,
  streamWindowBytesMax: 4 * 1_048_576,

  // Use the smallest datagram limit that QUIC allows, which the handshake's own datagrams reach. A path that
  // drops this size then fails already at the handshake. With a higher limit, a path could let the handshake
  // through and then never deliver a payload.
  /** Largest number of bytes in the UDP datagrams that we send. */
  datagramBytesMax: 1_200,
  /** How many datagrams a connection may send in a row before other connections get their turn. */
  datagramsPerTurnMax: 32,
  /** Datagrams waiting for the operating system; more are dropped, as a full network would. */
  datagramsQueuedMax: 1_024,
};

export type TransportLimits = Readonly<typeof transportLimits>;

/**
 * The accepting side waits a quarter longer before it sends a keep-alive, so that normally only the dialler
 * sends them.
 */
export const inboundKeepAliveFactor = 1.25;

/** Fills in the defaults and refuses numbers that contradict each other. */
export function resolveLimits(overrides: Partial<TransportLimits> = {}): TransportLimits {
  const limits = { ...transportLimits, ...overrides };
  for (const [name, value] of Object.entries(limits)) {
    assert(Number.isSafeInteger(value) && value > 0, `${name} is a positive whole number`);
  }
  assert(limits.keepAliveMs * 2 <= limits.idleTimeoutMs, 'two signs of life fit the idle time-out');
  assert(limits.handshakesPerProvenAddressMax * 2 <= limits.handshakesMax, 'a second site finds room');
  assert(limits.retryThreshold < limits.handshakesMax, 'retries start before handshakes are dropped');
  assert(limits.streamWindowBytes <= limits.connectionWindowBytes, 'a stream fits its connection');
  assert(limits.streamWindowBytes <= limits.streamWindowBytesMax, 'a stream window only grows');
  assert(limits.connectionWindowBytes <= limits.connectionWindowBytesMax, 'a connection window only grows');
  assert(limits.datagramBytesMax >= 1_200, 'QUIC needs datagrams of 1,200 bytes');
  return limits;
}
