/**
 * Functions on lists of fingerprints. A payload lists its members in ascending order, and all derived lists
 * keep that order. Lookups can therefore use binary search and need no index.
 */
import { shortFingerprint } from '../crypto/keys.ts';
import { memoized } from '../memoized.ts';
import type { Payload } from '../types.ts';

/**
 * The list of fingerprints that was computed last. Most payloads do not change the members, so they can all
 * share this array.
 */
let latest: readonly string[] = [];

const fingerprintsOf = memoized((members: Payload['members']) => {
  const isLatest = members.length === latest.length && members.every(({ fp }, index) => fp === latest[index]);
  if (!isLatest) latest = members.map(({ fp }) => fp);
  return latest;
});

/**
 * Returns the fingerprints of a payload's members in ascending order. Repeated calls return the same array.
 */
export function memberFingerprints({ members }: Pick<Payload, 'members'>): readonly string[] {
  return fingerprintsOf(members);
}

/** Returns the fingerprints of the leader and the standbys. These members can read every secret. */
export function leaderAndStandbys({
  leader_fp,
  standby = [],
}: Pick<Payload, 'leader_fp' | 'standby'>): readonly string[] {
  return [leader_fp, ...standby.map((next) => next.leader_fp)];
}

/**
 * Returns a member's name for use in a message: its label, or the start of its fingerprint if the payload
 * does not list it.
 */
export function shownMember({ members }: Pick<Payload, 'members'>, fingerprint: string): string {
  return members.find(({ fp }) => fp === fingerprint)?.label ?? shortFingerprint(fingerprint);
}

/** Returns the fingerprints of `before` that `after` lacks. Both lists must be in ascending order. */
export function missingFrom(before: readonly string[], after: readonly string[]): readonly string[] {
  if (before === after) return [];
  const missing: string[] = [];
  let index = 0;
  for (const fingerprint of before) {
    while (index < after.length && (after[index] ?? '') < fingerprint) index += 1;
    if (after[index] === fingerprint) index += 1;
    else missing.push(fingerprint);
  }
  return missing;
}

/** Whether `members`, which must be in ascending order, contains the fingerprint. */
export function isListed(members: readonly string[], fingerprint: string): boolean {
  let low = 0;
  let high = members.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const found = members[middle] ?? '';
    if (found === fingerprint) return true;
    if (found < fingerprint) low = middle + 1;
    else high = middle;
  }
  return false;
}
