/** The limits and time-outs of the transport. `resolveLimits` checks the relations between them. */
import { assert } from '../protocol/index.ts';

export const transportLimits = {
  /**
   * The idle time-out: a connection that receives nothing for this long is closed. Both sides apply it, and
   * it cannot be switched off.
   */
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
   * Largest number of inbound handshakes in progress, for all protocols together. When another one begins,
   * the oldest is dropped.
   */
  handshakesMax: 512,
  /**
   * Largest number of handshakes in progress from one source address that might be spoofed. Beyond that
   * number, a client must first answer a QUIC Retry packet, which proves that it really is at that address.
   */
  handshakesPerUnprovenAddressMax: 8,
  /**
   * Largest number of handshakes in progress from one source address that is proven not to be spoofed. The
   * limit is high, because a whole site may share the address. When another handshake begins, the oldest from
   * the same address is dropped.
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
   * A peer at its connection limit may still connect if one of its old connections has been silent for this
   * long. The new connection then replaces the silent one. Keep-alives ensure that a working connection is
   * never silent for so long.
   */
  silentMs: 20_000,
  /** Largest number of dials in progress at once. */
  dialsMax: 256,
  /**
   * Largest number of closed connections that are kept so that they can repeat their close message if it was
   * lost. When there are more, the oldest is dropped.
   */
  lingeringMax: 256,
  /** At most this many refused connections are logged per minute. Further ones are only counted. */
  refusalLinesPerMinuteMax: 30,

  /**
   * On a connection that we dialled, the server may open this many bidirectional streams, and as many
   * unidirectional ones.
   */
  serverStreamsMax: 16,
  /** How many unidirectional streams a client may have open at once. */
  clientUnidirectionalStreamsMax: 4,
  /** Largest number of bytes that may wait in a stream's send buffer. */
  streamBufferedBytesMax: 1_114_112,
  /** Initial receive window of a connection: how many bytes the peer may send before we read any. */
  connectionWindowBytes: 4 * 1_048_576,
  /** Initial receive window of one stream. */
  streamWindowBytes: 1_048_576,
  /**
   * Receive windows grow when the data is read quickly. This is the largest size of a connection's window,
   * and `streamWindowBytesMax` is the largest size of a stream's window.
   */
  connectionWindowBytesMax: 8 * 1_048_576,
  streamWindowBytesMax: 4 * 1_048_576,

  // 1,200 bytes is the lowest limit that QUIC allows, and the handshake already uses datagrams of that size.
  // So a successful handshake proves that the network path carries our longest datagrams. With a higher
  // limit, a path could let the handshake through and then drop the longer datagrams of every payload.
  /** Largest number of bytes in the UDP datagrams that we send. */
  datagramBytesMax: 1_200,
  /** How many datagrams a connection may send in a row before other connections get their turn. */
  datagramsPerTurnMax: 32,
  /**
   * Largest number of datagrams that may wait in the socket's send queue. While the queue is longer,
   * connections hold their packets back.
   */
  datagramsQueuedMax: 1_024,
};

export type TransportLimits = Readonly<typeof transportLimits>;

/**
 * The accepting side waits 25% longer than the dialling side before it sends a keep-alive. So normally only
 * the dialling side sends keep-alives.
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
