/**
 * The named delays of dialling, in milliseconds. They run on the clock handed to the root actor. Random
 * jitter is applied to `roundInterval`, `restBase` and `restMax`.
 */
import type { DialTimings } from '../../src/node/protocol/index.ts';

export const dialDelays = {
  /** Mean time between two rounds, with a jitter of a fifth either way. */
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
  /** Longest back-off for a member that may answer, after any number of failures. */
  restMax: 300_000,
  /**
   * The longest back-off for the members that this node reached most recently, while it is out of touch with
   * its leader.
   */
  restAloneMax: 30_000,
  /** Longest back-off for a member that never answered. */
  restSilentMax: 86_400_000,
  /** Time between two rounds while peers report that this node is revoked. */
  suspectedInterval: 600_000,
  /**
   * The longest pause between two sweeps, in which a node that is cut off asks at old addresses for the
   * current payload.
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
 * The timings of sweeps. The pause before the first sweep gives ordinary dials a second or two to succeed.
 */
export const sweepTimings: DialTimings = {
  ...dialTimings,
  restBaseMs: 2_000,
  restMaxMs: dialDelays.sweepInterval,
};
