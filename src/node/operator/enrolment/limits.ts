/** Every bound of enrolment with tokens. */
import { membersMax } from '../../protocol/index.ts';

export const enrolmentLimits = {
  /**
   * How many machines may ask at once. A further connection is closed with `busy`, and its machine asks
   * again.
   */
  connectionsMax: 64,
  /**
   * A key may have two connections, because a machine may ask again before the leader has noticed that its
   * first one is gone.
   */
  connectionsPerKeyMax: 2,
  /** Bytes of one request: a secret, a host name and a machine id. */
  requestBytesMax: 1_024,
  /** A stranger's connection without a whole request is closed after this time. */
  requestDeadlineMs: 5_000,
  answerDeadlineMs: 10_000,
  /**
   * A connection is closed after this time, so that a stranger cannot hold one of the places. It is longer
   * than the time that a leader waits after its start.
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
  /** Requests that the leader takes from one member in a minute. */
  passedPerMinuteMax: 240,
  /**
   * A member waits this long for the leader's answer. That is longer than a leader waits after its start, and
   * shorter than `connectionMsMax`.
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
   * How many machines a member reports to the leader in a minute for having asked while no token was valid.
   */
  knocksPerMinuteMax: 16,
  /** How many members a token names beside the leader. */
  tokenMembersMax: 3,
} as const;

export const usesMax = membersMax;
export const expiresSecondsDefault = 2 * 3_600;
export const expiresSecondsMax = 366 * 86_400;
