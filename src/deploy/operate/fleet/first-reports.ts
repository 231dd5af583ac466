/** Waits for the first reports of members that have just linked. */

import { connectedPeers, isTrueSoon, knownReports } from '../../../node/operator/index.ts';
import type { DeployView } from '../../method.ts';
import { judgedMembers } from '../../rollouts/actors/member-verdicts.ts';
import type { JudgedMember } from '../../rules.ts';

/**
 * A script can name a member before the report that follows its join has arrived. Returns the linked members
 * that still have none.
 */
export async function awaitFirstReports(parts: DeployView): Promise<readonly JudgedMember[]> {
  await isTrueSoon(parts, () => linkedWithoutReport(parts).length === 0);
  return linkedWithoutReport(parts);
}

/** Judging all members takes time, and nearly always every linked member has reported. */
function linkedWithoutReport(parts: DeployView): readonly JudgedMember[] {
  const { known } = knownReports(parts);
  if ([...connectedPeers(parts).keys()].every((fingerprint) => known.get(fingerprint) !== undefined))
    return [];
  return judgedMembers(parts).filter(({ evidence }) => evidence.link !== null && evidence.heard === null);
}
