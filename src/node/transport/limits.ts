/** Every bound and delay of the transport in one place, with the relations between them. */
import { assert } from '../protocol/index.ts';

export const transportLimits = {
  /** Idle time-out: a connection without input for this long closes. Always finite, on both sides. */
  idleTimeoutMs: 30_000,
  /** A connection that heard nothing for this long asks the peer for a sign of life. */
  keepAliveMs: 15_000,
  /** An accepted handshake that is not finished by then is forgotten. */
  handshakeTimeoutMs: 5_000,
  /** A dial fails after this long, unless its target has a time-out of its own. */
  dialTimeoutMs: 10_000,
  /** A QUIC dial that takes longer than this is joined by a TCP dial. */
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
   * Largest number of handshakes from one address that has not answered a retry. Any further handshake has to
   * answer one first.
   */
  handshakesPerUnprovenAddressMax: 8,
  /**
   * Largest number of handshakes from one proven address, which a whole site may share. Beyond it the oldest
   * is dropped.
   */
  handshakesPerProvenAddressMax: 128,
  /** From this many handshakes in progress on, every unproven address has to answer a retry first. */
  retryThreshold: 32,
  /** How long the token of a retry is valid. */
  retryTokenMs: 10_000,

  /** Largest number of inbound connections from one fingerprint, unless the protocol sets its own limit. */
  connectionsPerFingerprintMax: 2,
  /**
   * When a fingerprint is at its limit of connections, a new one replaces one that has been silent for this
   * long. A live connection is never silent for so long.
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
  /** Largest size of the two windows, which grow for a fast reader. */
  connectionWindowBytesMax: 8 * 1_048_576,
  streamWindowBytesMax: 4 * 1_048_576,

  // Datagrams have the smallest size that QUIC allows. A path that drops them lets no handshake through. With
  // longer ones, a path could pass the handshake and then never deliver a payload.
  /** Largest number of bytes in the UDP datagrams that we send. */
  datagramBytesMax: 1_200,
  /** Datagrams a connection sends before others get their turn. */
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
