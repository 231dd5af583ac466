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
 * A node that waits for a payload assumes that the transfer has started once the link has received this many
 * bytes. The number is small, so that these bytes can arrive in the same packet as the peer's first hello.
 */
export const arrivalStartBytes = 500;
/**
 * When a payload has stalled for this long, a member requests it from another peer. The time is generous,
 * because full queues and lost packets can stop a slow connection for seconds.
 */
export const arrivalSilenceMsMax = 7_000;
/** While a node waits for a payload, it checks the number of received bytes at this interval. */
export const arrivalLookMs = 1_000;
/**
 * A node stops waiting for a payload once the peer has sent this many bytes without completing it. The limit
 * leaves room for the payload and for the messages before it. So a peer that exceeds the limit must be
 * sending something else.
 */
export const arrivalBytesMax = 2 * lineBytesMax;
/**
 * The longest time that a node waits for a payload from one peer. It is the time that `arrivalBytesMax` bytes
 * take at the lowest accepted rate.
 */
export const arrivalMsMax = Math.ceil(arrivalBytesMax / arrivalBytesPerSecondMin) * 1_000;

/**
 * The time that the largest possible message takes to arrive at the lowest accepted rate. Groves can raise
 * their size limit for payloads, and this assumes the highest value allowed. It is used as the time-out for a
 * message of unknown length.
 */
export const longestArrivalMs = Math.ceil(highestLimits.lineBytesMax / arrivalBytesPerSecondMin) * 1_000;

/** How many bytes a link had received at a given monotonic time. */
export interface ByteCount {
  readonly bytes: number;
  readonly atMs: number;
}

// g[impl gossip.least-rate]
export function keepsLeastRate(earlier: ByteCount, later: ByteCount): boolean {
  const bytes = later.bytes - earlier.bytes;
  return bytes > 0 && bytes * 1_000 >= (later.atMs - earlier.atMs) * arrivalBytesPerSecondMin;
}
