/**
 * The named delays of dialling, in milliseconds. They run on the clock handed to the root actor.
 * `roundInterval`, `restBase` and `restMax` are means and bounds that random jitter varies.
 */
import type { DialTimings } from '../../src/node/protocol/index.ts';

export const dialDelays = {
  /** Mean time between two rounds, with a jitter of a fifth either way. */
  roundInterval: 30_000,
  /** Between two addresses of one peer, unless the earlier one fails sooner. */
  raceStagger: 250,
  /** An attempt without a link after this time has failed. */
  attemptTimeout: 15_000,
  /** A peer that completed the handshake has this long to accept the link by its first message. */
  acceptanceTimeout: 10_000,
  /** Longest back-off after one failure; doubles with each further failure. */
  restBase: 1_000,
  /** Longest back-off for a member that may answer, after any number of failures. */
  restMax: 300_000,
  /** Longest back-off for the members that a node reached last, while it misses its leader. */
  restAloneMax: 30_000,
  /** Longest back-off for a member that never answered. */
  restSilentMax: 86_400_000,
  /** Time between two rounds while peers report that this node is revoked. */
  suspectedInterval: 600_000,
  /** Longest pause between two sweeps over the ways in. */
  sweepInterval: 30_000,
  /** Changes of the address book are saved together, this long after the first. */
  saveBookDelay: 60_000,
  /** Address changes within this time are sent to linked peers together. */
  advertiseDelay: 2_000,
};

export const dialTimings: DialTimings = {
  roundMs: dialDelays.roundInterval,
  restBaseMs: dialDelays.restBase,
  restMaxMs: dialDelays.restMax,
};

/** The first sweep leaves ordinary dials a second or two to succeed. */
export const sweepTimings: DialTimings = {
  ...dialTimings,
  restBaseMs: 2_000,
  restMaxMs: dialDelays.sweepInterval,
};
