/**
 * Tracks whether the grove's recovery key is still only on the node that made it.
 *
 * The problem: `standby add` makes the key on the leader, and the key can never be replaced. If that machine
 * is lost before the operator has taken the key off it, the next leader must know that nobody has the key.
 * The payload does not record where the key is.
 *
 * The solution: every node keeps its own record of where the key is. If the key first appears in the same
 * payload as a new grant, the leader must have made it. A node that joined later or missed versions learns
 * where the key is from the leader's report. When the operator takes the key off a node, that node reports it
 * to the leader. Once a node has recorded that the key was taken off (`out`), that record is final, so a
 * delayed report cannot raise the problem again.
 */

import { isFingerprint } from '../encoding/ids.ts';
import { leaderAndStandbys } from '../payload/member-list.ts';
import type { Json, Payload } from '../types.ts';

/**
 * Where the recovery key is:
 * - `out`: it has left the node that made it.
 * - `{ keeper }`: it is still on the node with this fingerprint.
 * - `unknown`: this node joined after the key was made, and has not learned where it is.
 *
 * This is a type alias, because an interface would not be assignable to the JSON type.
 */
export type RecoveryKeyPlace = 'out' | 'unknown' | { readonly keeper: string };

// g[impl terms.key-place]
/**
 * Works out where the recovery key is when this node first sees it. `next` is the node's first payload with
 * the key, and `current` is its previous payload, if any.
 */
export function placeOfNewKey(current: Payload | null, next: Payload): RecoveryKeyPlace {
  if (current === null) return 'unknown';
  const couldLead = leaderAndStandbys(current);
  const isGranted = next.now === true || leaderAndStandbys(next).some((fp) => !couldLead.includes(fp));
  return isGranted ? { keeper: current.leader_fp } : 'out';
}

/** Whether the payload has a signature by the recovery key, which proves that somebody has that key. */
export function hasUsedRecoveryKey({ terms, standby = [] }: Payload): boolean {
  return terms?.[0].recovery !== undefined || standby.some(({ recovery }) => recovery !== undefined);
}

// g[impl terms.key-place]
/**
 * Returns where the recovery key is, after a report from `author`. `noted` is what this node believed so far,
 * and `said` is what the report says. `makers` are the nodes that may have led when the key was made.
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
