/**
 * Whether a newer payload builds on the one that it replaces, and which changes are lost if it does not. Payloads do
 * not name their predecessors, so only their terms, numbers and dates can tell.
 */
import { parseTimestamp } from '../encoding/timestamp.ts';
import { diffPayloads } from '../payload/payload-diff.ts';
import { secretsOf } from '../secrets/secrets.ts';
import type { Member, Payload, Secret } from '../types.ts';
import { branchedFrom, lineOf } from './terms.ts';

/** `doubted`: the two payloads alone do not tell. The leader's history may. */
export type Descent = 'built-on' | 'doubted' | 'left-out';

// g[impl undone.noticed]
/** `next` is newer than `held`, or has won a fork against it. */
export function judgeDescent(held: Payload, heldHash: string, next: Payload): Descent {
  if (lineOf(held) === lineOf(next))
    return held.seq === next.seq || createdMs(held) > createdMs(next) ? 'left-out' : 'doubted';
  const base = branchedFrom(held, next);
  if (base?.hash === heldHash) return 'built-on';
  const shared = lastSharedSeq(held, next);
  return shared !== null && shared <= held.seq ? 'left-out' : 'doubted';
}

/** By their terms, both payloads build on no payload above this number. Null: the terms do not tell. */
export function lastSharedSeq(held: Payload, next: Payload): number | null {
  if (lineOf(held) === lineOf(next)) return null;
  // A recovery has none of the earlier terms in its chain, whatever it builds on.
  const isRecovery = next.terms?.[0].grant !== held.terms?.[0].grant;
  const ended = isRecovery
    ? undefined
    : held.terms?.find((term, index) => term.grant !== next.terms?.[index]?.grant);
  const seqs = [branchedFrom(held, next)?.seq, ended?.after?.seq].filter((seq) => seq !== undefined);
  return seqs.length === 0 ? null : Math.min(...seqs);
}

export function createdMs({ created_at }: Payload): number {
  return parseTimestamp(created_at) ?? 0;
}

/** A param or secret whose change was lost. */
export interface UndoneValue {
  readonly name: string;
  /** The number of the payload that had set the value in force when the loss was noticed; null without a value. */
  readonly setAt: number | null;
}

/** The changes of a replaced payload that are not in force. */
export interface UndoneChanges {
  /** They were removed, and are members again. */
  readonly membersBack: readonly Member[];
  /** They were invited or renamed, and are not listed under this label. */
  readonly membersLost: readonly Member[];
  readonly params: readonly UndoneValue[];
  readonly secrets: readonly UndoneValue[];
  /** New secrets that `membersBack` could open are refused. */
  readonly blocksSecrets: boolean;
}

/** The payload in force, and when each of its params was set. */
export interface InForce {
  readonly payload: Payload;
  paramSetAt(name: string): number | null;
}

// g[impl undone.named]
/** `base`: the payload on which both sides built. Without it every difference counts. */
export function undoneChanges(replaced: Payload, base: Payload | null, inForce: InForce): UndoneChanges {
  const { payload } = inForce;
  const made = diffPayloads(base ?? payload, replaced);
  const missing = diffPayloads(payload, replaced);
  const params = [...made.paramsSet, ...made.paramsUnset].filter(({ name }) =>
    [...missing.paramsSet, ...missing.paramsUnset].some((param) => param.name === name),
  );
  // Both sides may have set a secret under the same number.
  const secrets = [
    ...made.secretsSet.filter(({ name, value }) => secretIn(payload, name)?.value !== value),
    ...made.secretsUnset.filter(({ name }) => secretIn(payload, name) !== undefined),
  ];
  const relabelled = made.membersRelabelled.map(({ fp, newLabel: label }) => ({ fp, label }));
  const removed = new Set(made.membersRemoved.map(({ fp }) => fp));
  return {
    membersBack: payload.members.filter(({ fp }) => removed.has(fp)),
    membersLost: notListed([...made.membersAdded, ...relabelled], payload),
    params: params.map(({ name }) => ({ name, setAt: inForce.paramSetAt(name) })),
    secrets: secrets.map(({ name }) => ({ name, setAt: secretIn(payload, name)?.seq ?? null })),
    blocksSecrets: !isOfThief(replaced, payload),
  };
}

/** The payload removed the member that then recovered the grove: its removals must not delay the new secrets. */
function isOfThief(replaced: Payload, { terms, leader_fp }: Payload): boolean {
  const isEnded = terms?.[0].grant !== replaced.terms?.[0].grant;
  return isEnded && !replaced.members.some(({ fp }) => fp === leader_fp);
}

// g[impl undone.ends]
/** Leaves out what the operator has removed, invited or set since. */
export function stillUndone(undone: UndoneChanges, { payload, paramSetAt }: InForce): UndoneChanges {
  const listed = new Set(payload.members.map(({ fp }) => fp));
  return {
    ...undone,
    membersBack: undone.membersBack.filter(({ fp }) => listed.has(fp)),
    membersLost: notListed(undone.membersLost, payload),
    params: undone.params.filter(({ name, setAt }) => paramSetAt(name) === setAt),
    secrets: undone.secrets.filter(({ name, setAt }) => (secretIn(payload, name)?.seq ?? null) === setAt),
  };
}

export function countUndone({ membersBack, membersLost, params, secrets }: UndoneChanges): number {
  return membersBack.length + membersLost.length + params.length + secrets.length;
}

// g[impl undone.no-secrets]
/** The members that came back and could open this secret of the payload, now or when their key is known. */
export function returnedReaders(undone: UndoneChanges, payload: Payload, name: string): readonly Member[] {
  const secret = secretIn(payload, name);
  if (secret === undefined || !undone.blocksSecrets) return [];
  const standbys = (payload.standby ?? []).map(({ leader_fp }) => leader_fp);
  const readers = new Set([...(secret.for ?? payload.members).map(({ fp }) => fp), ...standbys]);
  return undone.membersBack.filter(({ fp }) => fp !== payload.leader_fp && readers.has(fp));
}

function notListed(members: readonly Member[], payload: Payload): readonly Member[] {
  const labels = new Map(payload.members.map(({ fp, label }) => [fp, label]));
  return members.filter(({ fp, label }) => labels.get(fp) !== label);
}

function secretIn(payload: Payload, name: string): Secret | undefined {
  return secretsOf(payload).find((secret) => secret.name === name);
}

/** The beginning of a hash as operators type it. It has a letter, so that no command reads it as a number. */
export function shortHash(hash: string): string {
  return hash.slice(0, Math.max(12, hash.search(/[a-f]/) + 1));
}
