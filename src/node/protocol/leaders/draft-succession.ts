/**
 * Drafts the changes that decide who leads the grove, now or next. A leader signs grants, which permit its
 * standbys to take over. The next term can be begun by a standby, by a former leader, or by a node that has a
 * grant from the recovery key.
 */

import { assert } from '../assert.ts';
import { digestPayload } from '../crypto/signing.ts';
import { rememberCanonical } from '../encoding/canonical.ts';
import { printPayload } from '../encoding/print-payload.ts';
import { formatTimestamp, parseTimestamp } from '../encoding/timestamp.ts';
import { standbysMax, termsMax } from '../limits.ts';
import { memoized } from '../memoized.ts';
import { shownMember } from '../payload/member-list.ts';
import { toJson } from '../payload/payload.ts';
import { refusalOf } from '../problems/refusal-table.ts';
import { type Refused, refuse, refuseWithSteps } from '../problems/refusals.ts';
import { run, say, step } from '../problems/wording.ts';
import type {
  Payload,
  Recovery,
  Refusal,
  Result,
  Standby,
  Succession,
  SuccessionChange,
  Terms,
  VersionId,
} from '../types.ts';
import { chainHash, type GrantSigner, recoveryBytes, signGrant, successionOf } from './terms.ts';

/** Signs with the key of the node that publishes the change. */
export interface TermsSigner extends GrantSigner {
  readonly publicKey: string;
  readonly fingerprint: string;
  verify(signature: string, message: Uint8Array, publicKey: string): boolean;
}

/**
 * The result of a drafted change: the payload's new leader and its new fields about terms. Null if nothing
 * changes.
 */
type SuccessionDraft = { readonly leader_fp: string; readonly succession: Succession } | null;
type SuccessionResult = Result<SuccessionDraft, Refusal>;

/** A hand-over that was not accepted can be withdrawn after this time. */
export const handOverMs = 60_000;

export function isSuccessionChange(change: { readonly kind: string }): change is SuccessionChange {
  return ['standby', 'no-standby', 'hand-over', 'take-over', 'recovery-key'].includes(change.kind);
}

export function draftSuccession(
  current: Payload,
  change: SuccessionChange,
  { signer, now }: { readonly signer: TermsSigner; readonly now: number },
): SuccessionResult {
  const next = current.now === true ? current.standby?.[0] : undefined;
  if (change.kind === 'hand-over' && next !== undefined && next.leader_fp !== change.fp)
    return refuseSecondHandOver(current, next);
  if ('recoveryKey' in change && change.recoveryKey != null && current.recovery_key === undefined) {
    const { now: _pending, standby: _granted, ...rest } = current;
    const succession = withRecoveryKey(current, change.recoveryKey, signer);
    const draft = draftSuccession({ ...rest, ...succession }, change, { signer, now });
    return draft.ok && draft.value === null ? kept(current, succession) : draft;
  }
  switch (change.kind) {
    case 'standby':
      return change.add ? addStandby(current, change.fp, signer) : removeStandby(current, change.fp, signer);
    case 'no-standby': {
      const { standby } = current;
      if (standby?.length === 0) return { ok: true, value: null };
      const succession = standby === undefined ? successionOf(current) : reissued(current, [], signer);
      return kept(current, { ...succession, standby: [] });
    }
    case 'hand-over':
      return handOver(current, change, signer);
    case 'recovery-key':
      return nameRecoveryKey(current, change.key, signer);
    case 'take-over':
      return takeOver(current, change, signer, now);
  }
}

// g[impl terms.withdraw]
/**
 * Removes the given members from the standbys, and withdraws their grants. It is used when members are
 * removed, so that the same payload also ends their right to take over.
 */
export function withoutStandbys(
  current: Payload,
  fingerprints: readonly string[],
  signer: TermsSigner,
): Succession {
  const { standby = [] } = current;
  const staying = standby.filter(({ leader_fp }) => !fingerprints.includes(leader_fp));
  return staying.length === standby.length ? successionOf(current) : reissued(current, staying, signer);
}

function addStandby(current: Payload, fingerprint: string, signer: TermsSigner): SuccessionResult {
  const { standby = [] } = current;
  const problem = candidateProblem(current, fingerprint);
  if (problem !== null) return problem;
  if (standby.some(({ leader_fp }) => leader_fp === fingerprint)) return { ok: true, value: null };
  if (standby.length >= standbysMax) {
    return refuse(
      'requirements_invalid',
      `the grove has ${standbysMax} standbys, the most there can be: remove one first`,
    );
  }
  const rank = Math.max(0, ...standby.map((other) => other.rank)) + 1;
  const granted = grantFor(current, current.issue ?? 1, { rank, leader_fp: fingerprint }, signer);
  return kept(current, {
    ...successionOf(current),
    terms: chainOf(current, signer),
    standby: [...standby, granted],
  });
}

function removeStandby(current: Payload, fingerprint: string, signer: TermsSigner): SuccessionResult {
  const isStandby = current.standby?.some(({ leader_fp }) => leader_fp === fingerprint) === true;
  if (!isStandby) {
    return refuse('not_found', `${shownMember(current, fingerprint)} is no standby: see \`standby list\``);
  }
  return kept(current, withoutStandbys(current, [fingerprint], signer));
}

// g[impl terms.hand-over]
function handOver(
  current: Payload,
  { fp, recovery }: Extract<SuccessionChange, { kind: 'hand-over' }>,
  signer: TermsSigner,
): SuccessionResult {
  const problem = candidateProblem(current, fp);
  if (problem !== null) return problem;
  const others = (current.standby ?? []).filter(({ rank, leader_fp }) => rank > 0 && leader_fp !== fp);
  if (recovery !== undefined) {
    const wrong = recoveryProblem(current, fp, recovery, signer);
    if (wrong !== null) return wrong;
    const granted = { rank: 0, leader_fp: fp, recovery: recovery.number, grant: recovery.grant };
    return kept(current, handingOver(current, [granted, ...others], signer));
  }
  if ((current.terms?.length ?? 1) >= termsMax) return chainIsFull;
  const granted = grantFor(current, current.issue ?? 1, { rank: 0, leader_fp: fp }, signer);
  return kept(current, handingOver(current, [granted, ...others], signer));
}

// g[impl terms.one-hand-over]
/**
 * Refuses a hand-over while another one is pending. Otherwise both chosen members would have the top rank, 0,
 * and each would become leader. Once the two were linked, the one with the smaller fingerprint would win.
 */
function refuseSecondHandOver(current: Payload, { leader_fp, recovery }: Standby): Refused {
  const label = shownMember(current, leader_fp);
  const withdraw = run(step('grove standby remove', { fingerprint: leader_fp, label }));
  const effect =
    recovery === undefined
      ? `That undoes whatever ${label} has published since`
      : `Do so only if ${label} never starts again: its grant was signed with the recovery key and stays valid, so it could undo whatever is published since`;
  return refuseWithSteps(
    'operation_in_progress',
    say`the grove is already handed over to ${label}, and a second hand-over would make two leaders. If ${label} is gone, ${withdraw} first. ${effect}`,
  );
}

function handingOver(current: Payload, standby: readonly Standby[], signer: TermsSigner): Succession {
  return { ...successionOf(current), terms: chainOf(current, signer), standby, now: true };
}

// g[impl terms.recovery-key]
function nameRecoveryKey(current: Payload, key: string, signer: TermsSigner): SuccessionResult {
  if (current.recovery_key === key) return { ok: true, value: null };
  if (current.recovery_key !== undefined) {
    return refuse(
      'already_installed',
      'this grove has a recovery key, and it is never replaced: members refuse every other one. If `standby add` or `hand-over` made it, run this command on the node that led then. If that node is lost, `status` names the ways out',
    );
  }
  return kept(current, withRecoveryKey(current, key, signer));
}

/**
 * Adds the recovery key to the payload, and replaces all grants with new ones.
 *
 * Suppose that the old grants stayed valid. A standby that missed this payload could take over, and its
 * payloads would rank as the newest. But they would lack the recovery key, so every member that knows the key
 * would refuse them.
 */
function withRecoveryKey(current: Payload, key: string, signer: TermsSigner): Succession {
  return { ...reissued(current, current.standby ?? [], signer), recovery_key: key };
}

function takeOver(
  current: Payload,
  { recovery, after }: Extract<SuccessionChange, { kind: 'take-over' }>,
  signer: TermsSigner,
  now: number,
): SuccessionResult {
  const own = signer.fingerprint;
  if (recovery !== undefined) {
    const wrong = recoveryProblem(current, own, recovery, signer);
    if (wrong !== null) return wrong;
    // g[impl recovery.standbys]
    // A recovery keeps the standbys only if this node is the leader that named them. If another leader named
    // them, they are not trusted, because the theft of that leader's key may be the reason for this recovery.
    const standby = current.leader_fp === own ? (current.standby ?? []) : [];
    return recover({ ...current, standby }, recovery, after ?? baseOf(current), signer);
  }
  if (current.leader_fp === own) return takeBackHandOver(current, signer, now);
  const granted = current.standby?.find(({ leader_fp }) => leader_fp === own);
  const base = after ?? baseOf(current);
  if (granted?.recovery !== undefined)
    return recover(current, { number: granted.recovery, grant: granted.grant }, base, signer);
  if (granted !== undefined) return begin(current, granted, base, signer);
  const former = (current.terms ?? []).map(({ leader_key }) => leader_key).lastIndexOf(signer.publicKey);
  if (former >= 0) return leadAgain(current, former, base, signer);
  return refuse(
    'requirements_invalid',
    'this node is no standby of its grove: run this on one of those in `standby list`, or with --recovery-key FILE',
  );
}

// g[impl terms.take-over]
function begin(
  current: Payload,
  { rank, grant }: Standby,
  after: VersionId,
  signer: TermsSigner,
): SuccessionResult {
  const { terms, issue = 1 } = current;
  assert(terms !== undefined, 'a leader that names standbys names the terms too');
  if (terms.length >= termsMax) return chainIsFull;
  return begun(
    current,
    [...terms, { issue, rank, leader_key: signer.publicKey, grant, after }],
    null,
    signer,
  );
}

// g[impl terms.former-leader]
/**
 * Makes a former leader the leader again. It withdraws the grant that it gave its successor, which
 * invalidates the successor's term and all later ones.
 */
function leadAgain(current: Payload, index: number, after: VersionId, signer: TermsSigner): SuccessionResult {
  const [first, ...others] = current.terms ?? [];
  const successor = others[index];
  assert(first !== undefined && successor !== undefined, 'a former leader has a successor in the chain');
  return begun(current, [first, ...others.slice(0, index)], { issue: successor.issue + 1, after }, signer);
}

function takeBackHandOver(current: Payload, signer: TermsSigner, now: number): SuccessionResult {
  const [first] = current.standby ?? [];
  if (current.now !== true || first === undefined) return { ok: true, value: null };
  const until = (parseTimestamp(current.created_at) ?? 0) + handOverMs;
  // The leader must give its successor `handOverMs` to take over, before it may cancel the hand-over. If the
  // hand-over is dated in the future, the clock has been set back, and the wait could be much longer. In that
  // case allow the cancellation at once.
  if (now < until && now >= until - handOverMs) {
    return refuse(
      'operation_in_progress',
      `${shownMember(current, first.leader_fp)} is just taking over: it can be taken back after ${formatTimestamp(until)}`,
    );
  }
  return kept(current, withoutStandbys(current, [first.leader_fp], signer));
}

/**
 * Makes this node the leader, with `terms` as the new chain. The other standbys keep their ranks, and get new
 * grants signed by this node.
 */
function begun(
  current: Payload,
  terms: Terms,
  reissue: { readonly issue: number; readonly after: VersionId } | null,
  signer: TermsSigner,
): SuccessionResult {
  const { recovery_key, standby = [] } = current;
  const leading = { grove_id: current.grove_id, terms };
  const others = standby.filter(({ rank, leader_fp }) => rank > 0 && leader_fp !== signer.fingerprint);
  const granted = others.map((other) => grantFor(leading, reissue?.issue ?? 1, other, signer));
  const succession = {
    ...reissue,
    ...(granted.length === 0 ? {} : { standby: granted }),
    terms,
    ...(recovery_key === undefined ? {} : { recovery_key }),
  };
  return { ok: true, value: { leader_fp: signer.fingerprint, succession } };
}

/**
 * Withdraws all grants by raising their generation (`issue`), and signs new grants for the standbys that
 * stay.
 */
function reissued(current: Payload, staying: readonly Standby[], signer: TermsSigner): Succession {
  const { recovery_key } = current;
  const issue = (current.issue ?? 1) + 1;
  const standby = staying.filter(({ rank }) => rank > 0).map((one) => grantFor(current, issue, one, signer));
  return {
    issue,
    after: baseOf(current),
    ...(standby.length === 0 ? {} : { standby }),
    terms: chainOf(current, signer),
    ...(recovery_key === undefined ? {} : { recovery_key }),
  };
}

function grantFor(
  { grove_id, terms }: Pick<Payload, 'grove_id' | 'terms'>,
  issue: number,
  { rank, leader_fp }: Pick<Standby, 'rank' | 'leader_fp'>,
  signer: TermsSigner,
): Standby {
  const on = chainHash(terms ?? [{ leader_key: signer.publicKey }]);
  const grant = signGrant({ groveId: grove_id, on, issue, rank, leaderFingerprint: leader_fp }, signer);
  return { rank, leader_fp, grant };
}

/**
 * Returns the leader's chain of terms. The founder's payloads may have no `terms`, and the chain is then the
 * founder's term alone. A payload with standbys has to include the chain, because a standby that takes over
 * extends it.
 */
function chainOf({ terms }: Payload, { publicKey }: TermsSigner): Terms {
  return terms ?? [{ leader_key: publicKey }];
}

/** Begins a new chain of terms, whose first term is granted by the recovery key. */
function recover(current: Payload, { number, grant }: Recovery, after: VersionId, signer: TermsSigner) {
  return begun(current, [{ recovery: number, leader_key: signer.publicKey, grant, after }], null, signer);
}

/**
 * Returns the number and hash of the payload on which a leader builds when it takes over or withdraws grants.
 * Members compare it with the payload that they hold, to notice versions that another leader published in the
 * meantime.
 */
const baseOf = memoized((current: Payload): VersionId => {
  const json = toJson(current);
  // Get the canonical bytes from `printPayload`. It is fast, because it copies most of them from the payload
  // that it printed last.
  rememberCanonical(json, printPayload(json));
  return { seq: current.seq, hash: digestPayload(json).hash };
});

function candidateProblem(current: Payload, fingerprint: string): Refused | null {
  if (fingerprint === current.leader_fp)
    return refuse('requirements_invalid', 'that is the leader itself: name another member');
  if (current.members.some(({ fp }) => fp === fingerprint)) return null;
  return refusalOf('no-member', fingerprint);
}

/**
 * Recoveries are numbered. Returns the lowest number that a new recovery needs in order to replace the
 * present chain of terms.
 */
export function nextRecovery({ terms }: Succession): number {
  return (terms?.[0].recovery ?? -1) + 1;
}

function recoveryProblem(
  current: Payload,
  fingerprint: string,
  { number, grant }: Recovery,
  signer: TermsSigner,
): Refused | null {
  const { recovery_key, grove_id } = current;
  if (recovery_key === undefined)
    return refuseWithSteps(
      'requirements_invalid',
      say`this grove has no recovery key: ${step('grove recovery-key create')} makes one`,
    );
  const signed = recoveryBytes({ groveId: grove_id, recovery: number, leaderFingerprint: fingerprint });
  if (!signer.verify(grant, signed, recovery_key)) {
    return refuse(
      'requirements_invalid',
      'this is not the recovery key of this grove: look for the file that was made with it',
    );
  }
  if (number >= nextRecovery(current)) return null;
  return refuse('requirements_invalid', 'another recovery came first: try again');
}

function kept(current: Payload, succession: Succession): SuccessionResult {
  return { ok: true, value: { leader_fp: current.leader_fp, succession } };
}

const chainIsFull = refuseWithSteps(
  'requirements_invalid',
  say`the grove had ${termsMax} leaders one after the other, the most one chain can hold: begin a new one with ${step('grove take-over', '--recovery-key', 'FILE')}`,
);
