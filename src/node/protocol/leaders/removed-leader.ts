/**
 * Notices that a removed key has taken the grove. Members have to follow such a key, because no order of
 * payloads tells a thief from a rightful leader that a thief had removed. So they follow, and raise an alarm
 * that only the operator's recovery key ends.
 */
import { fingerprintOfKey } from '../crypto/keys.ts';
import type { Payload } from '../types.ts';

/** Who may have made the recovery key, and so may have a copy. */
export interface RecoveryKeyOrigin {
  /**
   * The fingerprints of the leaders that may have made the key. There can be several if this node missed the
   * payload that first named the key.
   */
  readonly leaders: readonly string[];
  /** The possible maker that led the chain's first term, and so replaced no other leader. */
  readonly first: string | null;
}

export interface RemovedLeader {
  readonly fingerprint: string;
  readonly label: string | null;
  readonly removedAtSeq: number;
  /**
   * The grove had no recovery key when this key took it, or this key may have made it. A recovery then proves
   * nothing.
   */
  readonly mayHaveRecoveryKey: boolean;
  /**
   * The removed key took the grove by a recovery. The operator may have done that on a member that a thief
   * had removed, but no node can tell.
   */
  readonly hasRecovered: boolean;
}

// g[impl removal.recovery-key-origin]
/**
 * `next` is this node's first payload with the recovery key; `current` is the node's previous payload, if
 * any.
 */
export function recoveryKeyOrigin(current: Payload | null, next: Payload): RecoveryKeyOrigin {
  const chain = chainOf(next);
  const from = current === null ? 0 : Math.max(0, sharedTerms(current, next) - 1);
  return { leaders: chain.slice(from), first: from === 0 ? (chain[0] ?? null) : null };
}

/** What a node remembers beside its payload in force. */
interface RemovalMemory {
  readonly alarm: RemovedLeader | null;
  /** The number of the payload that removed this key; undefined for a key that is not removed. */
  removedAtSeq(fingerprint: string): number | undefined;
  /** Null in a grove without a recovery key. */
  keyOrigin(): RecoveryKeyOrigin | null;
}

// g[impl removal.key-leads]
/**
 * Returns the alarm about a removed leader that holds after `next` has replaced `current`, or null if there
 * is none.
 */
export function removedLeaderAfter(
  current: Payload,
  next: Payload,
  memory: RemovalMemory,
): RemovedLeader | null {
  const { alarm } = memory;
  const isRecovery = sharedTerms(current, next) === 0;
  if (alarm !== null && !hasEnded(alarm, next, isRecovery)) return alarm;
  for (const fingerprint of usurpers(current, next)) {
    const removedAtSeq = memory.removedAtSeq(fingerprint);
    if (removedAtSeq === undefined) continue;
    const origin = memory.keyOrigin();
    // A recovery key that the first leader made belongs to the operator. A recovery on that same node is
    // expected only if a standby had taken the grove from it.
    const isOperators = origin?.first === fingerprint && (!isRecovery || wasTakenFrom(fingerprint, current));
    const mayHaveRecoveryKey = origin === null || (origin.leaders.includes(fingerprint) && !isOperators);
    const label = next.members.find(({ fp }) => fp === fingerprint)?.label ?? null;
    return { fingerprint, label, removedAtSeq, mayHaveRecoveryKey, hasRecovered: isRecovery };
  }
  return null;
}

/** Whether this leader's successor took the grove over, and was not handed it. A hand-over has rank 0. */
function wasTakenFrom(fingerprint: string, current: Payload): boolean {
  const successor = current.terms?.[chainOf(current).lastIndexOf(fingerprint) + 1];
  return successor !== undefined && 'rank' in successor && successor.rank > 0;
}

function hasEnded(
  { fingerprint, mayHaveRecoveryKey }: RemovedLeader,
  next: Payload,
  isRecovery: boolean,
): boolean {
  if (isRecovery && !mayHaveRecoveryKey) return true;
  return !chainOf(next).includes(fingerprint) && !next.members.some(({ fp }) => fp === fingerprint);
}

/**
 * Returns the leaders in the chain of `next` that did not get the grove from the leader of `current`. Those
 * that did are no cause for alarm, because that leader may have invited a removed key again.
 */
function usurpers(current: Payload, next: Payload): readonly string[] {
  const shared = sharedTerms(current, next);
  const ended = current.terms?.[shared];
  if (shared === 0) return chainOf(next);
  if (ended === undefined || !('issue' in ended)) return [];
  // The last common leader has led again if it has withdrawn the grant of its successor.
  const begun = next.terms?.[shared];
  const issue = begun !== undefined && 'issue' in begun ? begun.issue : (next.issue ?? 1);
  return chainOf(next).slice(issue > ended.issue ? shared - 1 : shared);
}

/** How many terms at the beginning of the two chains are the same. */
function sharedTerms(current: Payload, next: Payload): number {
  const length = Math.min(current.terms?.length ?? 1, next.terms?.length ?? 1);
  let shared = 0;
  while (shared < length && current.terms?.[shared]?.grant === next.terms?.[shared]?.grant) shared += 1;
  return shared;
}

/** Fingerprints of the leaders of the payload's chain, oldest first. */
function chainOf({ terms, leader_fp }: Payload): readonly string[] {
  return terms?.map(({ leader_key }) => fingerprintOfKey(leader_key)) ?? [leader_fp];
}
