/** Every bound of enrolment with tokens. */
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
  /** Bytes of one request: a secret, a host name and a machine id. */
  requestBytesMax: 1_024,
  /** A stranger's connection without a whole request is closed after this time. */
  requestDeadlineMs: 5_000,
  answerDeadlineMs: 10_000,
  /**
   * A connection is closed after this time, so that strangers cannot use up `connectionsMax` by staying
   * connected. It is longer than the time for which a leader delays publishing after its start, so that a
   * request can outlast that delay.
   */
  connectionMsMax: 60_000,
  /**
   * After a token has expired or was used up, strangers are still let in for this long, so that they can be
   * told why they cannot enrol.
   */
  explainMs: 7 * 86_400_000,
  /** How long the leader collects enrolling machines before one publish makes them all members. */
  gatherMs: 500,
  hostCharactersMax: 64,
  /** How many relayed enrolment requests the leader accepts from one member in a minute. */
  passedPerMinuteMax: 240,
  /**
   * A member that has relayed an enrolment request waits this long for the leader's answer. That is longer
   * than a leader delays publishing after its start, and shorter than `connectionMsMax`.
   */
  passedAnswerMsMax: 45_000,
  /**
   * How many refused machines the leader lists. Those that showed one of its tokens and all others have
   * separate limits.
   */
  refusedWithTokenMax: 256,
  refusedStrangersMax: 32,
  /** A refused machine is listed for this long after its last request. */
  refusedShownMs: 86_400_000,
  /**
   * When no token is valid, a member refuses machines that try to enrol through it, and reports them to the
   * leader. This limits those reports per minute.
   */
  knocksPerMinuteMax: 16,
  /** A token has the addresses of the leader, and of at most this many members that can relay a request. */
  tokenMembersMax: 3,
} as const;

export const usesMax = membersMax;
export const expiresSecondsDefault = 2 * 3_600;
export const expiresSecondsMax = 366 * 86_400;
