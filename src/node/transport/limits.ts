/** Every bound and delay of the transport in one place, with the relations between them. */
import { assert } from '../protocol/index.ts';

export const transportLimits = {
  /** Idle time-out: a connection without input for this long closes. Always finite, on both sides. */
  idleTimeoutMs: 30_000,
  /** A connection that heard nothing for this long asks the peer for a sign of life. */
  keepAliveMs: 15_000,
  /** An accepted handshake that is not finished by then is forgotten. */
  handshakeTimeoutMs: 5_000,
  /** A dial that is not finished by then has failed, when its target names no time of its own. */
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
  /** Largest number from one address that has not answered a retry. The next handshake has to answer one. */
  handshakesPerUnprovenAddressMax: 8,
  /**
   * Largest number from one proven address, which a whole site may share. Beyond it the oldest is dropped.
   */
  handshakesPerProvenAddressMax: 128,
  /** From this many handshakes in progress on, every unproven address has to answer a retry first. */
  retryThreshold: 32,
  /** How long the answer to a retry is good. */
  retryTokenMs: 10_000,

  /** Inbound connections of one fingerprint, when the protocol names no number of its own. */
  connectionsPerFingerprintMax: 2,
  /**
   * At that limit, a new connection replaces one that was silent for this long, which is longer than a live
   * one is.
   */
  silentMs: 20_000,
  /** Dials in progress at once. */
  dialsMax: 256,
  /** Closed connections kept to repeat their last words; the oldest goes first. */
  lingeringMax: 256,
  /** Log lines about refused connections in a minute. Further refusals are only counted. */
  refusalLinesPerMinuteMax: 30,

  /** Streams of each kind the server may open on a connection we dialled. */
  serverStreamsMax: 16,
  /** Unidirectional streams a client may have open. */
  clientUnidirectionalStreamsMax: 4,
  /** Bytes one stream holds because the connection does not take them yet. */
  streamBufferedBytesMax: 1_114_112,
  /** Initial receive window of a connection: unread bytes that the peer may send. */
  connectionWindowBytes: 4 * 1_048_576,
  /** The same for one stream. */
  streamWindowBytes: 1_048_576,
  /** Largest size of the two windows, which grow for a fast reader. */
  connectionWindowBytesMax: 8 * 1_048_576,
  streamWindowBytesMax: 4 * 1_048_576,

  // What QUIC needs anyway: a path that carries no datagrams of 1,200 bytes lets no handshake through, and
  // one that swallows longer ones would link up and then never deliver a payload.
  /** Payload of the UDP datagrams we send. */
  datagramBytesMax: 1_200,
  /** Datagrams a connection sends before others get their turn. */
  datagramsPerTurnMax: 32,
  /** Datagrams waiting for the operating system; more are dropped, as a full network would. */
  datagramsQueuedMax: 1_024,
};

export type TransportLimits = Readonly<typeof transportLimits>;

/** An inbound connection lets the dialler ask for the sign of life, and asks itself only a quarter later. */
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
