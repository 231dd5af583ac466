/**
 * The limits that distinguish a slow connection from a silent peer. A node that has requested a payload keeps
 * waiting for it as long as bytes arrive fast enough.
 */
import { highestLimits, lineBytesMax } from '../limits.ts';

/**
 * The lowest rate at which a payload counts as arriving, 4 kbit/s. A peer that sends more slowly counts as
 * silent.
 */
export const arrivalBytesPerSecondMin = 500;
/**
 * A payload counts as arriving once this many of its bytes have come. That amount is small enough to fit into
 * the same packet as the peer's first hello.
 */
export const arrivalStartBytes = 500;
/**
 * When a payload has stalled for this long, a member requests it from another peer. The time is generous,
 * because full queues and lost packets can stop a slow connection for seconds.
 */
export const arrivalSilenceMsMax = 7_000;
/** Interval at which the received bytes are counted. */
export const arrivalLookMs = 1_000;
/**
 * The most bytes that a node receives from a peer while it waits for a payload. That is enough for the
 * payload and the messages before it, so a peer that sends more is not sending the payload.
 */
export const arrivalBytesMax = 2 * lineBytesMax;
/** The longest wait for one peer, which is the time that `arrivalBytesMax` takes at the lowest rate. */
export const arrivalMsMax = Math.ceil(arrivalBytesMax / arrivalBytesPerSecondMin) * 1_000;

/**
 * The time that the longest message takes to arrive at the lowest accepted rate, in a grove with the highest
 * size limit. It is used where the message's length is unknown.
 */
export const longestArrivalMs = Math.ceil(highestLimits.lineBytesMax / arrivalBytesPerSecondMin) * 1_000;

/** A link's count of received bytes, and the monotonic time of the count. */
export interface ByteCount {
  readonly bytes: number;
  readonly atMs: number;
}

// g[impl gossip.least-rate]
export function keepsLeastRate(earlier: ByteCount, later: ByteCount): boolean {
  const bytes = later.bytes - earlier.bytes;
  return bytes > 0 && bytes * 1_000 >= (later.atMs - earlier.atMs) * arrivalBytesPerSecondMin;
}
