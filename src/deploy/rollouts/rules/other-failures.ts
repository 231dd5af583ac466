/** The field `failing_otherwise` of an ended trial. */

import { changedNames, failsApartFrom, type Payload } from '../../../protocol/index.ts';
import { cannotRunAny } from './app-readiness.ts';
import type { JudgedMember } from './grove-verdicts.ts';

// g[impl trial.other-failures]
/** The member has taken the promoted change, and fails only in apps whose values the change left as they were. */
export function failsOtherwise({ fp, evidence, verdict }: JudgedMember, tried: Payload): boolean {
  const { trial, ...before } = tried;
  const report = evidence.heard?.report;
  if (trial === undefined || report === undefined) return false;
  if (verdict.state !== 'failing' || (verdict.cause !== null && verdict.cause !== 'no-signers')) return false;
  if (report.apps.waiting > 0 || report.problems.includes('upgrade-needed')) return false;
  const names = changedNames(before, { ...tried, trial: { ...trial, members: [fp] } }, fp);
  if (cannotRunAny(evidence, names)) return false;
  return (verdict.cause === 'no-signers' && report.apps.failing === 0) || failsApartFrom(report, names);
}
