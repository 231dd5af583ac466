/**
 * Members that were revoked in the former grove, and that a grove which was founded again lists.
 *
 * Only a node that held the revocation knows, so it keeps a note, and reports the problem `revoked-listed`.
 * The leader then guards the next secret. A secret that such a member has got since was accepted by an
 * operator, and so ends the matter.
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

/** Members that the former grove had revoked, and that this one listed in the version `seq`. */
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
 * A report says no more than that there is such a member, and nothing about a removal or a secret after it.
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
