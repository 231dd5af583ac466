/**
 * Detects that a removed member has become the leader. It may be a thief, or it may be the rightful leader,
 * whom a thief had removed. Members cannot tell which, so they accept the new leader and raise an alarm. Only
 * the operator's recovery key ends that alarm.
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
   * The fingerprint of the first leader in the chain of terms, if that leader may have made the recovery key.
   * Otherwise null. The first leader is trusted more than the later ones, because a later leader may be a
   * thief who took the grove over.
   */
  readonly first: string | null;
}

export interface RemovedLeader {
  readonly fingerprint: string;
  readonly label: string | null;
  readonly removedAtSeq: number;
  /**
   * True if the removed member that now leads may have a copy of the recovery key. Normally a recovery ends
   * the alarm about that member, because only the operator has the key. If this flag is true, the alarm
   * stays, because the member could have carried out the recovery itself.
   *
   * The flag is set if the member may have made the key, or if the grove had no recovery key when the member
   * took over.
   */
  readonly mayHaveRecoveryKey: boolean;
  /**
   * True if the removed member became leader by using the recovery key. That may be legitimate: a thief may
   * have removed the member, and the operator may then have made it the leader. No node can tell.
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
  /** Which leaders may have made the recovery key. Null in a grove without a recovery key. */
  keyOrigin(): RecoveryKeyOrigin | null;
}

// g[impl removal.key-leads]
/**
 * Decides whether there is an alarm about a removed leader, now that `next` has replaced `current`. Returns
 * the existing alarm, a new one, or null.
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
    // This removed member may have made the recovery key while it was the leader, and may have kept a copy.
    // The grove's first leader gets the benefit of the doubt: the key is assumed to be with the operator.
    //
    // If that first leader has just come back through a recovery, it is trusted only if it had lost the grove
    // in a takeover. The operator may then be restoring it after a theft. If it had handed the grove over, it
    // is not trusted.
    const isOperators = origin?.first === fingerprint && (!isRecovery || wasTakenFrom(fingerprint, current));
    const mayHaveRecoveryKey = origin === null || (origin.leaders.includes(fingerprint) && !isOperators);
    const label = next.members.find(({ fp }) => fp === fingerprint)?.label ?? null;
    return { fingerprint, label, removedAtSeq, mayHaveRecoveryKey, hasRecovered: isRecovery };
  }
  return null;
}

/**
 * Whether this leader lost the grove through a takeover, and not through a hand-over. In a hand-over, the
 * successor's grant has rank 0.
 */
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
 * Returns the leaders in the chain of `next` that got the grove without the consent of the leader of
 * `current`. Only these leaders can raise the alarm that a removed member leads.
 *
 * For example, A leads in `current`, and then B takes over with a grant from A. B is not returned, and
 * neither are B's own successors. Even if B was once removed, it may have been invited again since.
 */
function usurpers(current: Payload, next: Payload): readonly string[] {
  const shared = sharedTerms(current, next);
  const ended = current.terms?.[shared];
  if (shared === 0) return chainOf(next);
  if (ended === undefined || !('issue' in ended)) return [];
  // The last leader that both chains share may have taken the grove back, by withdrawing its successor's
  // grant. In that case, include that leader in the result too.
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
