/**
 * Proves who leads a grove.
 *
 * A member may be off for months while the leader changes several times, and when it returns it may reach
 * only one peer. There is no quorum that it could ask. So every payload carries its own proof: a chain of
 * terms. A term is one leader's time in office.
 *
 * A leader signs a grant for each standby in advance: a statement that this key may lead next. A standby that
 * takes over adds a term with its grant to the chain. If A founded the grove, and B and then C took over, the
 * chain is: A; B with A's grant; C with B's grant. A member that knows only A's key can verify all of it. The
 * operator's recovery key can sign a new first term, which ends every older chain.
 *
 * Two standbys may take over at the same time, so chains need an order. Each grant has two numbers. The issue
 * is raised when the leader withdraws all its earlier grants. The rank decides between two grants of one
 * issue. `termChainOf` writes the numbers of a chain into one text, the term chain. `payload-order.ts`
 * compares payloads by their term chains first, and then by their versions.
 *
 * What must always hold: a chain verifies from the founder's key or the recovery key alone, and a grant is
 * valid only in the grove and on the chain for which it was signed.
 */

import { sha256Hex } from '../crypto/hash.ts';
import { fingerprintOfKey, isPublicKey } from '../crypto/keys.ts';
import {
  type PayloadSigner,
  type PayloadVerifier,
  signatureDomains,
  signedBytes,
} from '../crypto/signing.ts';
import { canonicalBytes } from '../encoding/canonical.ts';
import { isHex } from '../encoding/hex.ts';
import { isFingerprint } from '../encoding/ids.ts';
import { isCount, isObject, isSeq } from '../encoding/strict-json.ts';
import { standbysMax, termsMax } from '../limits.ts';
import { formatTermChain, type TermChainStep, versionFrom } from '../payload/payload-order.ts';
import { afterWithoutRetries } from '../payload/retries.ts';
import type { Json, JsonObject, NextTerm, Result, Succession, Terms, VersionId } from '../types.ts';

/** Describes a malformed field among a payload's fields about terms and standbys. */
interface MalformedField {
  readonly field: string;
  readonly problem: string;
}

// g[impl terms.optional]
/**
 * Reads the fields about terms, all of them optional. Checks their form; signatures are checked by
 * `verifyTerms`.
 */
export function readSuccession(payload: JsonObject): Result<Succession, MalformedField> {
  const { issue, after, standby, terms, recovery_key, now } = payload;
  // Most groves have no terms, and their payloads lack all of these fields.
  if ((issue ?? after ?? standby ?? terms ?? recovery_key ?? now) === undefined) return noSuccession;
  if (issue !== undefined && !isSeq(issue)) return malformed('issue', 'is not a whole number from 1');
  if (after !== undefined && !isVersion(after)) return malformed('after', 'does not name a version');
  if (recovery_key !== undefined && !isPublicKey(recovery_key))
    return malformed('recovery_key', 'is not a public key');
  if (now !== undefined && now !== true) return malformed('now', 'is not true');
  const problem = standbysProblem(standby) ?? termsProblem(terms);
  if (problem !== null) return problem;
  const { after: _signed, ...read } = payload as Succession;
  return {
    ok: true,
    value: successionOf({ ...read, ...(after !== undefined && afterWithoutRetries(after)) }),
  };
}

const noSuccession: Result<Succession, MalformedField> = { ok: true, value: {} };

function standbysProblem(list: Json | undefined): ReturnType<typeof malformed> | null {
  if (list === undefined) return null;
  if (!Array.isArray(list) || list.length > standbysMax)
    return malformed('standby', `is not a list of at most ${standbysMax}`);
  let previous = -1;
  for (const [index, entry] of list.entries()) {
    const field = `standby[${index}]`;
    if (!isObject(entry)) return malformed(field, 'is not an object');
    const { rank, leader_fp, grant, recovery } = entry;
    if (!isCount(rank) || rank <= previous) return malformed(`${field}.rank`, 'does not ascend');
    if (!isFingerprint(leader_fp)) return malformed(`${field}.leader_fp`, 'is not a fingerprint');
    if (!isHex(grant, 64)) return malformed(`${field}.grant`, 'is not a signature');
    if (recovery !== undefined && !isCount(recovery))
      return malformed(`${field}.recovery`, 'is not a whole number');
    previous = rank;
  }
  return null;
}

function termsProblem(list: Json | undefined): ReturnType<typeof malformed> | null {
  if (list === undefined) return null;
  if (!Array.isArray(list) || list.length === 0 || list.length > termsMax)
    return malformed('terms', `is not a list of 1 to ${termsMax}`);
  for (const [index, entry] of list.entries()) {
    const field = `terms[${index}]`;
    if (!isObject(entry)) return malformed(field, 'is not an object');
    const { leader_key, grant, recovery, issue, rank, after } = entry;
    if (!isPublicKey(leader_key)) return malformed(`${field}.leader_key`, 'is not a public key');
    if (index === 0) {
      const isFounder = recovery === undefined && grant === undefined;
      if (!isFounder && !(isCount(recovery) && isHex(grant, 64) && isVersion(after)))
        return malformed(field, 'is neither the founder nor a recovery');
    } else if (!isSeq(issue) || !isCount(rank) || !isVersion(after) || !isHex(grant, 64)) {
      return malformed(field, 'is not a term with its grant');
    }
  }
  return null;
}

/** Picks the fields about terms, and leaves out all others. */
export function successionOf({ issue, after, standby, terms, recovery_key, now }: Succession): Succession {
  return {
    ...(issue === undefined ? {} : { issue }),
    ...(after === undefined ? {} : { after }),
    ...(standby === undefined ? {} : { standby }),
    ...(terms === undefined ? {} : { terms }),
    ...(recovery_key === undefined ? {} : { recovery_key }),
    ...(now === undefined ? {} : { now }),
  };
}

/**
 * Returns the payload's term chain, which is its history of leaders as text. Payloads are ordered by this
 * text first, and by version number second. The given fields must have been validated, and the last term must
 * belong to the payload's leader.
 */
export function termChainOf({ issue = 1, terms }: Succession): string | undefined {
  if (terms === undefined)
    return issue === 1 ? undefined : formatTermChain({ recovery: null, steps: [last(issue)] });
  const [first, ...others] = terms;
  const steps = others.map(
    (term): TermChainStep => ({
      issue: term.issue,
      successor: { rank: term.rank, fingerprint: fingerprintOfKey(term.leader_key) },
    }),
  );
  const recovery =
    first.recovery === undefined
      ? null
      : { number: first.recovery, fingerprint: fingerprintOfKey(first.leader_key) };
  return formatTermChain({ recovery, steps: [...steps, last(issue)] });
}

function last(issue: number): TermChainStep {
  return { issue, successor: null };
}

/** Builds the `VersionId` by which a payload is ordered among the other payloads of its grove. */
export function versionOf(succession: Succession, seq: number, hash: string): VersionId {
  return versionFrom(termChainOf(succession), seq, hash);
}

/** The keys that a node already trusts, and from which it verifies a leader's chain of terms. */
export interface TermsPins {
  /**
   * The fingerprint of the grove's founder. It is null after a recovery has begun a new chain, and on a node
   * that is still joining.
   */
  readonly founder: string | null;
  /** The public recovery key as 64 hex digits, or null while none is known. */
  readonly recoveryKey: string | null;
}

/** Derives from the current payload which keys may sign the next ones. */
export function pinsOf(leaderFingerprint: string, { terms, recovery_key }: Succession): TermsPins {
  const [first] = terms ?? [];
  const founder = first === undefined ? leaderFingerprint : fingerprintOfKey(first.leader_key);
  return { founder: first?.recovery === undefined ? founder : null, recoveryKey: recovery_key ?? null };
}

/**
 * Returns the last payload that `next` builds on before it branches off from `current`. A branch begins when
 * a new leader takes over, or when a leader withdraws its grants. Returns null if `next` does not branch off,
 * or if the branch point is unknown.
 */
export function branchedFrom(current: Succession, next: Succession): VersionId | null {
  const ours = current.terms ?? [];
  for (const [index, term] of (next.terms ?? []).entries()) {
    const own = ours[index];
    const isFounder = index === 0 && term.after === undefined;
    if (isFounder || (own !== undefined && isSameTerm(own, term))) continue;
    return term.after ?? null;
  }
  if (isAcrossRecovery(current, next)) return null;
  // Every leader in the chain of `next` is also in the chain of `current`. So `next` can branch off in only
  // one way: its leader has withdrawn the grants of its standbys. The counter `issue` goes up with each
  // withdrawal, so check whether `next` has a higher count than `current` shows for that leader. If a
  // successor has already taken over in `current`, that count is in the successor's term.
  const { issue = 1 } = (ours[next.terms?.length ?? 1] as NextTerm | undefined) ?? current;
  return (next.issue ?? 1) > issue ? (next.after ?? null) : null;
}

export function isAcrossRecovery(one: Succession, other: Succession): boolean {
  return one.terms?.[0].grant !== other.terms?.[0].grant;
}

function isSameTerm(left: Terms[number], right: Terms[number]): boolean {
  return left.leader_key === right.leader_key && left.grant === right.grant;
}

/**
 * Returns the fingerprints that identify a grove: those of its founder and of its recovery key. After a
 * recovery, it returns only that of the recovery key.
 */
export function beginnersOf(leaderFingerprint: string, succession: Succession): readonly string[] {
  const { founder, recoveryKey } = pinsOf(leaderFingerprint, succession);
  const key = recoveryKey === null ? [] : [fingerprintOfKey(recoveryKey)];
  return founder === null ? key : [founder, ...key];
}

type Verify = PayloadVerifier['verify'];

// g[impl terms.who-may-sign]
/**
 * Verifies the whole chain: each leader's term was granted by the previous one, starting from a pinned key.
 */
export function verifyTerms(groveId: string, terms: Terms, pins: TermsPins, verify: Verify): boolean {
  const [first, ...others] = terms;
  if (first.recovery === undefined) {
    if (pins.founder !== null && fingerprintOfKey(first.leader_key) !== pins.founder) return false;
  } else if (pins.founder !== null || pins.recoveryKey !== null) {
    // g[impl recovery.join-by-address]
    // The chain begins with a recovery, so verify its grant with the pinned recovery key. A node that joins
    // by address has no pinned keys, and skips this check. It trusts the leader that its operator named
    // instead. That leader must be in the chain, and so vouches for the chain's first term.
    const { recovery, leader_key, grant } = first;
    const signed = recoveryBytes({ groveId, recovery, leaderFingerprint: fingerprintOfKey(leader_key) });
    if (pins.recoveryKey === null || grant === undefined || !verify(grant, signed, pins.recoveryKey))
      return false;
  }
  let granter = first.leader_key;
  let on = termHash(first, null);
  for (const term of others) {
    const { issue, rank, leader_key, grant } = term;
    const signed = grantBytes({ groveId, on, issue, rank, leaderFingerprint: fingerprintOfKey(leader_key) });
    if (!verify(grant, signed, granter)) return false;
    granter = leader_key;
    on = termHash(term, on);
  }
  return true;
}

/** The statement that a grant signs: this member may succeed this leader, on this chain only. */
interface Grant {
  readonly groveId: string;
  /** The hash of the chain of terms, up to and including the term of the leader that gives the grant. */
  readonly on: string;
  readonly issue: number;
  readonly rank: number;
  readonly leaderFingerprint: string;
}

interface RecoveryGrant {
  readonly groveId: string;
  readonly recovery: number;
  readonly leaderFingerprint: string;
}

/** The part of the signer port that signing a grant needs. */
export type GrantSigner = Pick<PayloadSigner, 'sign'>;

// g[impl terms.grant]
export function signGrant(grant: Grant, signer: GrantSigner): string {
  return signer.sign(grantBytes(grant));
}

// g[impl terms.recovery]
/** Signs a grant that begins a new chain of terms. `signer` must hold the recovery key, not a node's key. */
export function signRecovery(grant: RecoveryGrant, signer: GrantSigner): string {
  return signer.sign(recoveryBytes(grant));
}

function grantBytes({ groveId, on, issue, rank, leaderFingerprint }: Grant): Uint8Array {
  const grant = { grove_id: groveId, on, issue, rank, leader_fp: leaderFingerprint };
  return signedBytes(signatureDomains.term, canonicalBytes(grant));
}

export function recoveryBytes({ groveId, recovery, leaderFingerprint }: RecoveryGrant): Uint8Array {
  const grant = { grove_id: groveId, recovery, leader_fp: leaderFingerprint };
  return signedBytes(signatureDomains.recovery, canonicalBytes(grant));
}

/** Hashes a term together with all earlier ones, including unknown fields. */
function termHash(term: Terms[number], on: string | null): string {
  const { grant: _grant, ...content } = term as unknown as JsonObject;
  return sha256Hex(canonicalBytes(on === null ? content : { ...content, on }));
}

/** Returns the hash of a chain of terms. The grants that the chain's last leader signs include this hash. */
export function chainHash([first, ...others]: Terms): string {
  return others.reduce((on, term) => termHash(term, on), termHash(first, null));
}

function isVersion(value: Json | undefined): value is { readonly seq: number; readonly hash: string } {
  return isObject(value) && isSeq(value.seq) && isHex(value.hash, 32);
}

function malformed(field: string, problem: string): { ok: false; reason: MalformedField } {
  return { ok: false, reason: { field, problem } };
}
