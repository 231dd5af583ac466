/**
 * Whether the grove's recovery key still lies on the node that made it.
 *
 * The problem: `standby add` makes the key on the leader, and the key can never be replaced. If that machine
 * is lost first, its successor must know that nobody has the key. The payload does not record where the key
 * is.
 *
 * The idea: every node keeps a note. A payload that brings the key together with a new grant shows that the
 * leader made it. A node that joined later, or missed versions, learns the truth from the leader's report,
 * and the leader learns from the keeper's report that the key has left. A key that has left once is out for
 * good, so no late report can raise the problem again.
 */

import { isFingerprint } from '../encoding/ids.ts';
import { leaderAndStandbys } from '../payload/member-list.ts';
import type { Json, Payload } from '../types.ts';

/**
 * Where the recovery key is: `out` if it has left the node that made it, or else on the node `keeper`. It is
 * `unknown` if this node joined after the key was made, and has not learned where it is. This is a type,
 * because an interface would not count as JSON.
 */
export type RecoveryKeyPlace = 'out' | 'unknown' | { readonly keeper: string };

// g[impl terms.key-place]
/**
 * `next` is this node's first payload with the recovery key; `current` is the node's previous payload, if
 * any.
 */
export function placeOfNewKey(current: Payload | null, next: Payload): RecoveryKeyPlace {
  if (current === null) return 'unknown';
  const couldLead = leaderAndStandbys(current);
  const isGranted = next.now === true || leaderAndStandbys(next).some((fp) => !couldLead.includes(fp));
  return isGranted ? { keeper: current.leader_fp } : 'out';
}

/** Whether somebody has signed with the key, and so has it. */
export function hasUsedRecoveryKey({ terms, standby = [] }: Payload): boolean {
  return terms?.[0].recovery !== undefined || standby.some(({ recovery }) => recovery !== undefined);
}

// g[impl terms.key-place]
/**
 * Updates this node's note of where the recovery key is with what a report of `author` said. `makers` are the
 * nodes that may have led when the key was made.
 */
export function placeAfterReport(
  noted: RecoveryKeyPlace,
  said: RecoveryKeyPlace,
  { author, leader, makers }: { author: string; leader: string; makers: readonly string[] },
): RecoveryKeyPlace {
  if (noted === 'unknown') return [leader, ...makers].includes(author) ? said : noted;
  return noted !== 'out' && said === 'out' && [leader, noted.keeper].includes(author) ? said : noted;
}

/** Reads the field `recovery_key` of a report. */
export function readRecoveryKeyPlace(value: Json | undefined): RecoveryKeyPlace {
  if (value === 'out') return value;
  return isFingerprint(value) ? { keeper: value } : 'unknown';
}
