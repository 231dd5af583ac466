/** All size, rate and time limits for enrolment with tokens. */
import { membersMax } from '../../protocol/index.ts';

export const enrolmentLimits = {
  /**
   * How many machines may be connected for enrolment at once. A further connection is closed with `busy`, and
   * its machine tries again later.
   */
  connectionsMax: 64,
  /**
   * A key may have two connections, because a machine may reconnect before the leader has noticed that the
   * machine's first connection is dead.
   */
  connectionsPerKeyMax: 2,
  /** The size limit of one request, which holds only a secret, a host name and a machine id. */
  requestBytesMax: 1_024,
  /** An enrolment connection is closed if no complete request has arrived within this time. */
  requestDeadlineMs: 5_000,
  answerDeadlineMs: 10_000,
  /**
   * Every enrolment connection is closed after this time, so that strangers cannot use up `connectionsMax` by
   * staying connected. A leader that has just started waits a while before it publishes. This limit is longer
   * than that wait, so that a request can still be answered afterwards.
   */
  connectionMsMax: 60_000,
  /**
   * After a token has expired or been used up, unknown keys may still connect for this long, so that their
   * machines can be told why they cannot enrol.
   */
  explainMs: 7 * 86_400_000,
  /** How long the leader collects enrolling machines before it adds them all to the grove in one version. */
  gatherMs: 500,
  hostCharactersMax: 64,
  /** How many relayed enrolment requests the leader accepts from one member in a minute. */
  passedPerMinuteMax: 240,
  /**
   * A member that has relayed an enrolment request waits this long for the leader's answer. A leader that has
   * just started waits a while before it publishes. This time-out is longer than that wait, and shorter than
   * `connectionMsMax`.
   */
  passedAnswerMsMax: 45_000,
  /**
   * How many refused machines the leader lists. `refusedWithTokenMax` counts machines that presented one of
   * the leader's tokens, and `refusedStrangersMax` counts all others.
   */
  refusedWithTokenMax: 256,
  refusedStrangersMax: 32,
  /** A refused machine is listed for this long after its last request. */
  refusedShownMs: 86_400_000,
  /**
   * When no token is valid, a member refuses machines that try to enrol through it, and tells the leader
   * about each with a `knock` message. This is how many such messages a member may send in a minute.
   */
  knocksPerMinuteMax: 16,
  /** A token has the addresses of the leader, and of at most this many members that can relay a request. */
  tokenMembersMax: 3,
} as const;

export const usesMax = membersMax;
export const expiresSecondsDefault = 2 * 3_600;
export const expiresSecondsMax = 366 * 86_400;
