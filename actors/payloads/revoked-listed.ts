/**
 * A new grove can be founded from an older version of a former grove. Members that were revoked after that
 * version are then members again. This file keeps new secrets from reaching them by accident.
 *
 * Only a node that held the version with the revocation knows which members these are. That node stores their
 * fingerprints and reports the problem `revoked-listed`. The leader then refuses the next secret with a
 * guard.
 *
 * Once a revoked member has received a new secret, an operator must have accepted the guard. So the node
 * stops reporting that member.
 */

import { declareNote } from '../../src/node/ports/index.ts';
import {
  allValues,
  guarded,
  isSealed,
  meantReaders,
  type Refused,
  someOf,
} from '../../src/node/protocol/index.ts';
import type { Member, Payload } from '../../src/node/protocol/types.ts';
import type { Needs } from '../node-resources.ts';

interface MembersBack {
  readonly seq: number;
  readonly fingerprints: readonly string[];
}

/**
 * The members that were revoked in the former grove, but are members again in the new grove that was founded
 * from it. `seq` is the new grove's version that listed them.
 */
export const membersBackNote = declareNote<MembersBack | null>('membersBack', null);

// g[impl membership.back-guarded]
export function revokedListed(membersBack: MembersBack | null, payload: Payload): readonly Member[] {
  if (membersBack == null) return [];
  const readers = new Set(
    secretsSince(payload, membersBack.seq).flatMap((secret) => meantReaders(payload, secret)),
  );
  return payload.members.filter(({ fp }) => membersBack.fingerprints.includes(fp) && !readers.has(fp));
}

// g[impl membership.back-guarded]
/**
 * Refuses a new secret while a revoked member is back in the grove (the guard `revoked-listed`). For example,
 * version 8 of a grove revokes a member, and an operator later founds a new grove from version 7. The new
 * grove lists that member again.
 *
 * The leader may have held version 8 itself. Otherwise it learns of the problem from another member's report,
 * which does not name the revoked member. The leader then cannot check whether the problem still exists. So
 * it ignores a report if it has since removed any member or published a new secret. Either action may mean
 * that the operator has dealt with the problem.
 */
export function refuseWhileListed(
  { ports: { store }, reportOf }: Needs<'reportOf', 'store'>,
  before: Payload,
): Refused | null {
  const own = revokedListed(store.note(membersBackNote), before).map(({ label }) => label);
  if (own.length > 0) return guarded('revoked-listed', { who: someOf(own) });
  const knowing = before.members.find(({ fp }) => {
    const report = fp === before.leader_fp ? undefined : reportOf(fp)?.report;
    if (!report?.problems.includes('revoked-listed')) return false;
    const isOutdated = store.formerMembers().some(({ removedAtSeq }) => removedAtSeq > report.seq);
    return !isOutdated && secretsSince(before, report.seq).length === 0;
  });
  if (knowing === undefined) return null;
  return guarded('revoked-listed', { who: `a member that \`diagnose --on ${knowing.label}\` names` });
}

function secretsSince(payload: Payload, seq: number) {
  return allValues(payload)
    .filter(isSealed)
    .filter((secret) => secret.seq > seq);
}
