/**
 * The named delays of dialling, in milliseconds. They run on the clock handed to the root actor. Random
 * jitter is applied to `roundInterval`, `restBase` and `restMax`.
 */
import type { DialTimings } from '../../src/node/protocol/index.ts';

export const dialDelays = {
  /**
   * The mean time between two rounds. In each round the loop counts its links, and dials if some are missing.
   * The jitter is up to 20% in either direction.
   */
  roundInterval: 30_000,
  /**
   * The delay before the next address of the same peer is dialled. If the previous address fails sooner, the
   * next one starts at once.
   */
  raceStagger: 250,
  /** A dial attempt fails if it has not opened a link within this time. */
  attemptTimeout: 15_000,
  /** After the handshake, a peer has this long to accept the link by sending its first message. */
  acceptanceTimeout: 10_000,
  /**
   * The upper bound of the random back-off after the first failed dial to a member. The bound doubles with
   * each further failure.
   */
  restBase: 1_000,
  /** The cap on the back-off for a member that is likely to answer dials, however many dials have failed. */
  restMax: 300_000,
  /**
   * A lower cap on the back-off, used while the node has no known route to the leader. It applies to the
   * members that answered a dial most recently, which are usually the node's hubs.
   */
  restAloneMax: 30_000,
  /**
   * The cap on the back-off for a member that has never answered a dial and is unlikely to, for example
   * because it is behind NAT.
   */
  restSilentMax: 86_400_000,
  /** While peers say that this node is revoked, the loop dials only at this interval. */
  suspectedInterval: 600_000,
  /**
   * A node that has lost contact with its grove goes through its old addresses again and again, and asks
   * whoever answers for the current payload. This is the longest pause between two such passes (sweeps).
   */
  sweepInterval: 30_000,
  /** Changes of the address book are saved together, this long after the first change. */
  saveBookDelay: 60_000,
  /** Address changes are collected for this long, and then sent to the linked peers in one message. */
  advertiseDelay: 2_000,
};

export const dialTimings: DialTimings = {
  roundMs: dialDelays.roundInterval,
  restBaseMs: dialDelays.restBase,
  restMaxMs: dialDelays.restMax,
};

/**
 * The pauses between sweeps. In a sweep, a node that has lost contact with its grove connects to old
 * addresses and asks for the current payload. The first sweep waits a second or two, so that ordinary dials
 * can succeed first.
 */
export const sweepTimings: DialTimings = {
  ...dialTimings,
  restBaseMs: 2_000,
  restMaxMs: dialDelays.sweepInterval,
};
