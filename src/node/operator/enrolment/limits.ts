/** Every bound of enrolment with tokens. */
import { membersMax } from '../../protocol/index.ts';

export const enrolmentLimits = {
  /** Machines that ask at once. The next is closed with `busy` and asks again. */
  connectionsMax: 64,
  /** A machine that asks again before the leader noticed that its first connection is gone. */
  connectionsPerKeyMax: 2,
  /** Bytes of one request: a secret, a host name and a machine id. */
  requestBytesMax: 1_024,
  /** A stranger's connection without a whole request is closed after this time. */
  requestDeadlineMs: 5_000,
  answerDeadlineMs: 10_000,
  /**
   * A connection is closed after this time, so that a stranger cannot keep one of the places. Longer than a
   * leader waits after its start.
   */
  connectionMsMax: 60_000,
  /** After a token expired or was used up, strangers are let in for this long, to be told so. */
  explainMs: 7 * 86_400_000,
  /** How long the leader collects enrolling machines before one publish makes them all members. */
  gatherMs: 500,
  hostCharactersMax: 64,
  /** Requests that the leader takes from one member in a minute. */
  passedPerMinuteMax: 240,
  /**
   * A member waits this long for the leader's answer: longer than a leader waits after its start, shorter
   * than a connection lasts.
   */
  passedAnswerMsMax: 45_000,
  /** Refused machines that the leader lists: those that showed one of its tokens, and all others. */
  refusedWithTokenMax: 256,
  refusedStrangersMax: 32,
  /** A refused machine is listed for this long after its last request. */
  refusedShownMs: 86_400_000,
  /** Machines that a member names to the leader in a minute, because they found its gate shut. */
  knocksPerMinuteMax: 16,
  /** Members that a token names beside the leader. */
  tokenMembersMax: 3,
} as const;

export const usesMax = membersMax;
export const expiresSecondsDefault = 2 * 3_600;
export const expiresSecondsMax = 366 * 86_400;
