/**
 * Decides what to do with a received payload, in two steps. `judgeCandidate` runs the cheap checks, before
 * the payload is hashed and its signature is verified. `judgeVerified` runs the rest afterwards.
 */

import { fingerprintOfKey, publicKeyRefusal } from '../crypto/keys.ts';
import { isHex } from '../encoding/hex.ts';
import { isSeq } from '../encoding/strict-json.ts';
import { parseTimestamp } from '../encoding/timestamp.ts';
import { readSuccession, type TermsPins, versionOf } from '../leaders/terms.ts';
import {
  futureToleranceMs,
  type PayloadLimits,
  payloadLimits,
  seqJumpMax,
  strictWindowMs,
} from '../limits.ts';
import type {
  AbortReason,
  Json,
  JsonObject,
  Payload,
  Succession,
  VersionId,
  VersionMessage,
} from '../types.ts';
import { otherReason } from '../wire/abort-reasons.ts';
import type { OurMembership } from '../wire/judge-hello.ts';
import { isListed, memberFingerprints } from './member-list.ts';
import { abortReasonOf, describePayloadRefusal, validatePayload } from './payload.ts';
import { isLater, isSameTermChain, versionFrom } from './payload-order.ts';

/**
 * This node's current state, against which a received payload is judged: its version and its leader. While
 * the node is joining, the version has `seq` 0 and an empty hash.
 */
export interface Holding extends OurMembership {
  /** The leader's public key as 64 hex digits, or null until this node has received it. */
  readonly leaderKey: string | null;
  /**
   * The keys that this node trusts to start a payload's chain of leaders. If absent, the chain must start
   * with the key of the grove's founder.
   */
  readonly pins?: TermsPins;
  readonly version: VersionId;
  /** The signature of the payload that this node holds, or null while it joins. */
  readonly signature: string | null;
}

export type CandidateVerdict =
  /** The payload is older than ours. The sender is behind, which is not an error. */
  | { readonly kind: 'stale'; readonly seq: number }
  /** This node already holds the payload. */
  | { readonly kind: 'duplicate'; readonly seq: number }
  /**
   * The cheap checks have passed. The caller must now hash the payload, check that this hash was not refused
   * before, verify the signature with `leaderKey`, and then call `judgeVerified`.
   */
  | { readonly kind: 'verify'; readonly seq: number; readonly leaderKey: string }
  | RefusedVerdict;

interface RefusedVerdict {
  readonly kind: 'refuse';
  readonly reason: AbortReason;
  /**
   * An explanation for logs and operators. It contains no text from the peer, except ids and numbers that
   * have been validated.
   */
  readonly detail: string;
}

export interface JudgedPayload {
  /** The number and hash of the payload. */
  readonly version: VersionId;
  readonly payload: Payload;
  /** True if the payload does not list this node, so that applying it ends the node's membership. */
  readonly revokesUs: boolean;
}

export type VerifiedVerdict =
  | ({ readonly kind: 'apply' } & JudgedPayload)
  | { readonly kind: 'stale'; readonly seq: number }
  | { readonly kind: 'duplicate'; readonly seq: number }
  /**
   * The leader has signed two different payloads with the same `seq`. Both are stored as evidence, and the
   * payload with the smaller hash wins.
   */
  | ({ readonly kind: 'fork'; readonly keep: 'ours' | 'theirs' } & JudgedPayload)
  | ({ readonly kind: 'park'; readonly why: 'created_in_future' | 'seq_jump' } & JudgedPayload)
  /**
   * This node is joining, and the payload is valid but does not list it as a member. The node has not been
   * invited yet, or has been revoked.
   */
  | ({ readonly kind: 'not-listed' } & JudgedPayload)
  /**
   * A node that rejoins a grove was offered a payload older than the one it held before it left. Applying it
   * would be a rollback.
   */
  | ({ readonly kind: 'below-floor'; readonly floorSeq: number } & JudgedPayload)
  | RefusedVerdict;

/** Judges a payload as far as possible without hashing it or verifying its signature. */
export function judgeCandidate(holding: Holding, message: VersionMessage): CandidateVerdict {
  const { grove_id, seq, leader_fp } = message.payload;
  if (!isSeq(seq)) return refuse(otherReason('malformed'), 'the version has no usable number');
  // g[impl message.grove-mismatch]
  if (holding.groveId !== null && grove_id !== holding.groveId) {
    return refuse('grove_mismatch', 'the version is of another grove');
  }
  const read = readSuccession(message.payload);
  if (!read.ok)
    return refuse(otherReason('malformed'), `the version's ${read.reason.field} ${read.reason.problem}`);
  const succession = read.value;
  const candidate = versionOf(succession, seq, '');
  const isFirst = holding.version.seq === 0;
  // After a recovery, this node no longer trusts the earlier leaders. A peer that is behind may still send
  // one of their payloads. Treat an older payload as stale here, before the check below can refuse it for
  // having the wrong leader.
  // g[impl terms.recovery]
  const isEnded = !isFirst && pinsOfHolding(holding).founder === null && isLater(holding.version, candidate);
  if (isEnded) return { kind: 'stale', seq };
  const stranger = strangerProblem(holding, succession, leader_fp);
  if (stranger !== null) return refuse('leader_mismatch', stranger);
  // g[impl message.stale]
  if (!isFirst && isLater(holding.version, candidate)) return { kind: 'stale', seq };
  if (
    seq === holding.version.seq &&
    message.signature === holding.signature &&
    isSameTermChain(holding.version, candidate)
  )
    return { kind: 'duplicate', seq };
  // g[impl terms.recovery-key]
  const { recoveryKey } = pinsOfHolding(holding);
  if (recoveryKey !== null && succession.recovery_key !== recoveryKey)
    return refuse(
      otherReason('recovery_key_differs'),
      'the version names another recovery key than this node knows',
    );
  const key = succession.terms?.at(-1)?.leader_key ?? leaderKeyOf(holding, message);
  return typeof key === 'string' ? { kind: 'verify', seq, leaderKey: key } : key;
}

export function pinsOfHolding({ pins, leaderFingerprint }: Holding): TermsPins {
  return pins ?? { founder: leaderFingerprint, recoveryKey: null };
}

// g[impl terms.who-may-sign]
/**
 * Checks that the payload's chain of leaders starts from a key that this node trusts. Signatures are not
 * checked yet. Returns the problem as text, or null if there is none.
 */
function strangerProblem(holding: Holding, { terms }: Succession, leader: Json | undefined): string | null {
  const { founder, recoveryKey } = pinsOfHolding(holding);
  const isJoining = holding.version.seq === 0;
  if (terms === undefined) {
    const expected = isJoining ? holding.leaderFingerprint : founder;
    return leader === expected ? null : 'the version names another leader than this node has';
  }
  const [first] = terms;
  // A chain of leaders that begins with a recovery can be verified only with the recovery key, so this node
  // must know that key. There is one exception: a node that is joining by address cannot know the key yet.
  // Such a node trusts the leader that its operator named, and accepts any chain that includes this leader.
  if (first.recovery !== undefined && (recoveryKey !== null || !isJoining))
    return recoveryKey === null ? 'the leader began with a recovery key that this node does not know' : null;
  const leaders = terms.map(({ leader_key }) => fingerprintOfKey(leader_key));
  if (isJoining)
    return leaders.includes(holding.leaderFingerprint)
      ? null
      : 'the leader that the invite names does not lead this grove, and no leader after it does: ask for a new invite';
  return leaders[0] === founder ? null : 'the version is of another founder than the one this node knows';
}

// g[impl payload.leader-key]
/**
 * Returns the public key with which to verify the payload. A key that came with the message is used if it
 * matches the leader's fingerprint, and is refused otherwise. If the message has no key, the stored key is
 * used.
 */
function leaderKeyOf(
  { leaderFingerprint, leaderKey }: Holding,
  message: VersionMessage,
): string | RefusedVerdict {
  const sent = message.leader_key;
  if (sent === undefined) {
    return (
      leaderKey ??
      refuse('signature_invalid', "the leader's public key is not known and did not come with the version")
    );
  }
  // A key that equals the stored one needs no check, because it was checked when it was stored.
  if (sent === leaderKey) return sent;
  const problem = isHex(sent, 32) ? publicKeyRefusal(sent) : 'malformed';
  if (problem !== null) return refuse('leader_mismatch', `the leader key is refused: ${problem}`);
  if (fingerprintOfKey(sent) === leaderFingerprint) return sent;
  return refuse('leader_mismatch', 'the key that came with the version is not the one of the leader');
}

interface VerifiedCandidate {
  /** The payload as it was parsed, including unknown fields. */
  readonly payload: JsonObject;
  /** The payload's hash, which the caller has computed. */
  readonly hash: string;
  readonly canonicalBytes: number;
  readonly signatureValid: boolean;
}

export interface JudgeOptions {
  /** The receiver's wall clock, milliseconds since the epoch. */
  readonly now: number;
  /**
   * If true, a payload that is more than five minutes old is refused. A payload that is dated more than five
   * minutes ahead is parked, which means that it waits and is not applied. By default the date is ignored.
   */
  readonly strictTimestampWindow?: boolean;
  /**
   * For a node that rejoins a grove, the highest version number that it held before it left. 0 if it never
   * held a version of this grove.
   */
  readonly floorSeq?: number;
  /** The term chain (history of leaders) of the version that `floorSeq` refers to. */
  readonly floorTermChain?: string | undefined;
  /** The operator accepts a payload that is older than `floorSeq`. */
  readonly acceptRollback?: boolean;
  /** The operator has accepted this payload although its version number is suspiciously far ahead. */
  readonly acceptJump?: boolean;
  /** By default, the protocol's own limits apply. */
  readonly limits?: PayloadLimits | undefined;
}

/**
 * Decides what to do with a payload whose signature has been checked. The leader follows the same rules as
 * any member. So if it receives a payload that is signed with its own key and is newer than its current one,
 * it adopts that payload.
 */
export function judgeVerified(
  holding: Holding,
  candidate: VerifiedCandidate,
  options: JudgeOptions,
): VerifiedVerdict {
  if (!candidate.signatureValid)
    return refuse('signature_invalid', "the signature is not the leader's over this version");
  const terms = readSuccession(candidate.payload);
  const present = terms.ok ? terms.value.terms?.at(-1) : undefined;
  const leaderFingerprint =
    present === undefined ? holding.leaderFingerprint : fingerprintOfKey(present.leader_key);
  const validity = validatePayload(candidate.payload, {
    leaderFingerprint,
    groveId: holding.groveId,
    canonicalBytes: candidate.canonicalBytes,
    limits: options.limits ?? payloadLimits,
  });
  if (!validity.ok) return refuse(abortReasonOf(validity.reason), describePayloadRefusal(validity.reason));
  const payload = validity.value;
  const { seq } = payload;
  const revokesUs = !isListed(memberFingerprints(payload), holding.fingerprint);
  const judged = { version: versionOf(payload, seq, candidate.hash), payload, revokesUs };
  if (holding.version.seq > 0) {
    if (isLater(holding.version, judged.version)) return { kind: 'stale', seq };
    if (!isLater(judged.version, holding.version)) return judgeSameSeq(holding, judged);
  }
  return judgeTime(payload, options, judged) ?? judgeNewer(holding, judged, options);
}

// g[impl message.fork]
function judgeSameSeq(holding: Holding, judged: JudgedPayload): VerifiedVerdict {
  const { seq, hash } = judged.version;
  if (hash === holding.version.hash) return { kind: 'duplicate', seq };
  return { kind: 'fork', keep: hash < holding.version.hash ? 'theirs' : 'ours', ...judged };
}

// g[impl payload.future] g[impl payload.age]
function judgeTime(payload: Payload, options: JudgeOptions, judged: JudgedPayload): VerifiedVerdict | null {
  // By default the payload's date is ignored. Dates play no part in ordering payloads, and a node with a
  // wrong clock may need this very payload to learn the address of its time server.
  if (options.strictTimestampWindow !== true) return null;
  const createdAt = parseTimestamp(payload.created_at) ?? 0;
  if (createdAt - options.now > futureToleranceMs)
    return { kind: 'park', why: 'created_in_future', ...judged };
  if (options.now - createdAt <= strictWindowMs) return null;
  const ageSeconds = Math.floor((options.now - createdAt) / 1000);
  return refuse(
    'version_too_old',
    `the version is ${ageSeconds} s old and the strict timestamp window is on`,
  );
}

function judgeNewer(holding: Holding, judged: JudgedPayload, options: JudgeOptions): VerifiedVerdict {
  const { seq } = judged.version;
  if (holding.version.seq === 0) return judgeJoin(judged, options);
  // g[impl payload.seq-jump]
  if (seq - holding.version.seq > seqJumpMax && options.acceptJump !== true) {
    return { kind: 'park', why: 'seq_jump', ...judged };
  }
  return { kind: 'apply', ...judged };
}

// g[impl message.join-verdict]
/**
 * Judges the first payload that a joining node receives. Any `seq` is accepted, as long as the payload lists
 * the node and is not older than a version that the node held before.
 */
function judgeJoin(judged: JudgedPayload, options: JudgeOptions): VerifiedVerdict {
  const { floorSeq = 0, floorTermChain, acceptRollback } = options;
  if (judged.revokesUs) return { kind: 'not-listed', ...judged };
  const floor = versionFrom(floorTermChain, floorSeq);
  if (floorSeq > 0 && isLater(floor, judged.version) && acceptRollback !== true)
    return { kind: 'below-floor', floorSeq, ...judged };
  return { kind: 'apply', ...judged };
}

function refuse(reason: AbortReason, detail: string): RefusedVerdict {
  return { kind: 'refuse', reason, detail };
}
