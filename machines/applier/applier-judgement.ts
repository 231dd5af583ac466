/**
 * The rules behind the applier's guards and actions: how a received payload compares with the stored payload,
 * and what is reported about the result.
 */
import {
  type CandidateVerdict,
  type Holding,
  judgeCandidate,
  type VerifiedVerdict,
} from '../../src/node/protocol/index.ts';
import type { Refusal, VersionMessage } from '../../src/node/protocol/types.ts';
import { applierDelays } from '../delays.ts';
import type { JoinPin, JumpSettled, Membership, PayloadRejected } from '../events.ts';
import type { CandidateOutcome } from '../peer/peer-events.ts';

type OwnPlace = { ownFingerprint: string; membership: Membership | null; pin: JoinPin | null };

const nothingPinned: JoinPin = {
  leaderFingerprint: '',
  leaderKey: null,
  groveId: null,
  acceptRollback: false,
};

// g[impl membership.join-pins]
/**
 * Returns the grove, leader and version that received payloads are judged against. They come from the stored
 * payload or, while the node is joining, from the invite.
 */
export function holdingOf(own: OwnPlace): Holding {
  const { membership } = own;
  if (membership !== null) {
    const { leaderFingerprint, leaderKey, groveId, version, signature } = membership;
    const { founder, recoveryKey } = membership.succession ?? {
      founder: leaderFingerprint,
      recoveryKey: null,
    };
    return {
      fingerprint: own.ownFingerprint,
      leaderFingerprint,
      leaderKey,
      groveId,
      version,
      signature,
      pins: { founder, recoveryKey },
    };
  }
  const { leaderFingerprint, leaderKey, groveId, recoveryKey = null } = own.pin ?? nothingPinned;
  return {
    fingerprint: own.ownFingerprint,
    leaderFingerprint,
    leaderKey,
    groveId,
    version: { seq: 0, hash: '' },
    signature: null,
    pins: { founder: null, recoveryKey },
  };
}

/** Converts the verdict of the cheap first checks into an outcome, for a payload that did not pass them. */
export function screenedOutcome(verdict: Exclude<CandidateVerdict, { kind: 'verify' }>): CandidateOutcome {
  if (verdict.kind === 'refuse') return { kind: 'refused', reason: verdict.reason, detail: verdict.detail };
  return { kind: verdict.kind, seq: verdict.seq };
}

/**
 * Converts the verdict on a verified payload into an outcome, which is sent to the link that delivered the
 * payload. Returns null if the payload is applied.
 */
export function verdictOutcome(verdict: VerifiedVerdict): CandidateOutcome | null {
  switch (verdict.kind) {
    case 'apply':
      return null;
    case 'fork':
      return verdict.keep === 'theirs' ? null : { kind: 'forked', version: verdict.version };
    case 'stale':
    case 'duplicate':
      return { kind: verdict.kind, seq: verdict.seq };
    case 'park':
      return { kind: 'parked', version: verdict.version, why: verdict.why };
    case 'not-listed':
      return {
        kind: 'unfit',
        why: 'not-listed',
        seq: verdict.version.seq,
        detail: 'the grove does not list this node: ask its operator to invite it, or whether it was revoked',
      };
    case 'below-floor':
      return {
        kind: 'unfit',
        why: 'below-floor',
        detail: `this node had version ${verdict.floorSeq} of this grove before and is offered ${verdict.version.seq}: join with --accept-rollback if the grove was restored`,
      };
    case 'refuse':
      return { kind: 'refused', reason: verdict.reason, detail: verdict.detail };
  }
}

/**
 * The event that tells operators why a received payload was not applied. Null if operators need not know, as
 * for a duplicate or stale payload.
 */
export function rejectionOf(
  outcome: CandidateOutcome,
  fingerprint: string,
  hash: string,
): PayloadRejected | null {
  const rejected = { type: 'payload.rejected', fingerprint, hash } as const;
  switch (outcome.kind) {
    case 'refused':
      return { ...rejected, reason: outcome.reason, detail: outcome.detail, setAside: false };
    case 'parked': {
      const detail = `version ${outcome.version.seq} is parked`;
      return { ...rejected, reason: { other: outcome.why }, detail, setAside: true };
    }
    case 'unfit':
      return { ...rejected, reason: { other: outcome.why }, detail: outcome.detail, setAside: false };
    default:
      return null;
  }
}

export function jumpSettled(requestId: string, refusal: Refusal | null): JumpSettled {
  return { type: 'jump.settled', requestId, refusal };
}

export function jumpMissing(seq: number): Refusal {
  return {
    code: 'not_found',
    message: `version ${seq} does not wait here: \`status\` lists those that do`,
  };
}

export function jumpNotStored(detail: string): Refusal {
  return {
    code: 'internal',
    message: `the version is accepted but could not be written, and is tried again every ${applierDelays.storeRetry / 1_000} seconds: ${detail}`,
  };
}

export const jumpGivenUp: Refusal = {
  code: 'operation_in_progress',
  message: 'the node left its grove before the version was applied',
};

/**
 * An operator has asked to apply a payload whose `seq` jumps too far ahead. Returns the refusal to answer
 * with if the payload was not applied after all, or null if it was applied.
 */
export function jumpRefusal(
  outcome: CandidateOutcome | null,
  verdict: VerifiedVerdict | null,
): Refusal | null {
  if (outcome === null) return null;
  if (verdict?.kind === 'park') {
    return {
      code: 'requirements_invalid',
      message:
        'the version is dated in the future and waits for its time: check the clocks of this node and of the leader',
    };
  }
  if (outcome.kind === 'stale' || outcome.kind === 'duplicate' || outcome.kind === 'forked')
    return { code: 'already_installed', message: 'this node has that version, or a newer one' };
  const detail = 'detail' in outcome ? outcome.detail : 'it was refused before';
  return { code: 'requirements_invalid', message: `the version cannot be applied: ${detail}` };
}

/** Runs the cheap first checks on a received payload. They do not hash it or verify its signature. */
export function screen(own: OwnPlace, message: VersionMessage): CandidateVerdict {
  return judgeCandidate(holdingOf(own), message);
}
