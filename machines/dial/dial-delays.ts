/**
 * The named delays of dialling, in milliseconds. They run on the clock handed to the root actor. Random
 * jitter is applied to `roundInterval`, `restBase` and `restMax`.
 */
import type { DialTimings } from '../../src/node/protocol/index.ts';

export const dialDelays = {
  /**
   * The mean time between two rounds, in which the loop counts its links and dials if some are missing. The
   * jitter is a fifth either way.
   */
  roundInterval: 30_000,
  /**
   * The delay before the next address of the same peer is dialled. If the previous address fails sooner, the
   * next one starts at once.
   */
  raceStagger: 250,
  /** An attempt without a link after this time has failed. */
  attemptTimeout: 15_000,
  /** After the handshake, a peer has this long to accept the link by sending its first message. */
  acceptanceTimeout: 10_000,
  /** Longest back-off after one failure; doubles with each further failure. */
  restBase: 1_000,
  /**
   * The longest back-off, after any number of failures, for a member that is likely to be reachable by a
   * dial.
   */
  restMax: 300_000,
  /**
   * While a node is out of touch with its leader, this shorter limit applies to the back-off of the members
   * that it reached most recently.
   */
  restAloneMax: 30_000,
  /** Longest back-off for a member that never answered. */
  restSilentMax: 86_400_000,
  /** Time between two rounds while peers report that this node is revoked. */
  suspectedInterval: 600_000,
  /**
   * A node that has lost contact with its grove repeatedly asks at old addresses for the current payload.
   * This is the longest pause between two such sweeps.
   */
  sweepInterval: 30_000,
  /** Changes of the address book are saved together, this long after the first change. */
  saveBookDelay: 60_000,
  /** Address changes within this time are sent to linked peers together. */
  advertiseDelay: 2_000,
};

export const dialTimings: DialTimings = {
  roundMs: dialDelays.roundInterval,
  restBaseMs: dialDelays.restBase,
  restMaxMs: dialDelays.restMax,
};

/**
 * The timings of the sweeps in which a node asks at old addresses for the current payload. The first sweep
 * waits a second or two, so that ordinary dials can succeed first.
 */
export const sweepTimings: DialTimings = {
  ...dialTimings,
  restBaseMs: 2_000,
  restMaxMs: dialDelays.sweepInterval,
};
