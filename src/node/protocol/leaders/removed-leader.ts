/**
 * Detects that the key of a removed member has become the leader. Members have to accept such a leader,
 * because they cannot tell whether it is a thief, or the rightful leader whom a thief had removed. So they
 * accept it and raise an alarm, which only the operator's recovery key ends.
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
  /**
   * The fingerprint of the chain's first leader, if it is among `leaders`, and otherwise null. Unlike the
   * others, it did not take the grove from another leader.
   */
  readonly first: string | null;
}

export interface RemovedLeader {
  readonly fingerprint: string;
  readonly label: string | null;
  readonly removedAtSeq: number;
  /**
   * True if the removed leader may have made the recovery key, or if the grove had no recovery key when it
   * took over. A later recovery may then be its own work, and so does not end the alarm.
   */
  readonly mayHaveRecoveryKey: boolean;
  /**
   * True if the removed member became leader by using the recovery key. That may be legitimate, since the
   * operator may have recovered the grove on a member that a thief had removed, but no node can tell.
   */
  readonly hasRecovered: boolean;
}

// g[impl removal.recovery-key-origin]
/**
 * Works out which leaders may have made the recovery key. `next` is this node's first payload with the key,
 * and `current` is its previous payload, if any.
 */
export function recoveryKeyOrigin(current: Payload | null, next: Payload): RecoveryKeyOrigin {
  const chain = chainOf(next);
  const from = current === null ? 0 : Math.max(0, sharedTerms(current, next) - 1);
  return { leaders: chain.slice(from), first: from === 0 ? (chain[0] ?? null) : null };
}

/**
 * The stored facts, beyond the current payload, that a node needs to detect a removed member that has become
 * leader.
 */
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
    // If the grove's first leader made the recovery key, the operator is assumed to have the key. The
    // exception is a recovery on that same node, which is suspicious unless a standby had taken the grove
    // from it.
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
 * Returns the leaders in the chain of `next` that came to power without a grant from the leader of `current`.
 * Leaders that descend from such a grant raise no alarm, because the leader of `current` may have invited a
 * removed key again.
 */
function usurpers(current: Payload, next: Payload): readonly string[] {
  const shared = sharedTerms(current, next);
  const ended = current.terms?.[shared];
  if (shared === 0) return chainOf(next);
  if (ended === undefined || !('issue' in ended)) return [];
  // If the last leader that both chains share has since withdrawn its successor's grant, it has taken the
  // grove back, and so is included too.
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
