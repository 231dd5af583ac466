/**
 * Tells a slow line from a silent peer: a node that waits for a payload goes on waiting while its bytes
 * arrive.
 */
import { highestLimits, lineBytesMax } from '../limits.ts';

/**
 * The lowest rate at which a payload counts as arriving, 4 kbit/s. A peer that sends more slowly counts as
 * silent.
 */
export const arrivalBytesPerSecondMin = 500;
/**
 * A payload counts as arriving once this many bytes have come. They fit into the packet that carries the
 * greeting.
 */
export const arrivalStartBytes = 500;
/**
 * A member asks another peer when a payload has stalled for this long. The time is generous, because full
 * queues and lost packets stop a slow line for seconds.
 */
export const arrivalSilenceMsMax = 7_000;
/** Interval at which the received bytes are counted. */
export const arrivalLookMs = 1_000;
/** Room for a payload and the lines before it. A peer that sends more is not sending the payload. */
export const arrivalBytesMax = 2 * lineBytesMax;
/** The longest wait for one peer, which is the time that `arrivalBytesMax` takes at the lowest rate. */
export const arrivalMsMax = Math.ceil(arrivalBytesMax / arrivalBytesPerSecondMin) * 1_000;

/**
 * Time for the longest line of the highest capacity at the least rate. Used where the line's length is
 * unknown.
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
