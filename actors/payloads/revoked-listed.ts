/**
 * A grove that is founded from an older version of a former grove may list members again that were revoked
 * after that version. This file keeps new secrets from reaching them by accident.
 *
 * Only a node that held the revoking version knows of this. It keeps a note and reports the problem
 * `revoked-listed`, and the leader then refuses the next secret with a guard. If such a member has received a
 * new secret, an operator must have accepted that guard, so the member is no longer reported.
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

/** The members that were revoked in the former grove, but that this grove listed in its version `seq`. */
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
 * Raises the guard `revoked-listed` if this node, or a member's report, knows of a listed member that was
 * revoked in the former grove. A report does not name that member. So the report is ignored once the leader
 * has removed any member or published a new secret since, because either may have settled the matter.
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
