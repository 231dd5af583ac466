/** How members stand after a trial has ended. `tried` is the last payload that had the trial. */
import type { JudgedMember } from '../gossip/grove-verdicts.ts';
import { countFollowers, detailsOf, failsApartFrom } from '../gossip/report-details.ts';
import { changedNames, readableValues, triedNames } from '../levels/member-values.ts';
import type { Payload } from '../types.ts';

// g[impl trial.other-failures]
/** The member has taken the promoted change, and fails only in apps whose values the change left as they were. */
export function failsOtherwise({ fp, evidence, verdict }: JudgedMember, tried: Payload): boolean {
  const { trial, ...before } = tried;
  const report = evidence.heard?.report;
  if (trial === undefined || report === undefined) return false;
  if (verdict.state !== 'failing' || verdict.cause !== null) return false;
  if (report.apps.waiting > 0 || report.problems.includes('upgrade-needed')) return false;
  return failsApartFrom(report, changedNames(before, { ...tried, trial: { ...trial, members: [fp] } }, fp));
}

// g[impl trial.kept-values]
/** The tried params that the member's apps follow, and of which it has no value in `current` to go back to. */
export function keptNames(
  { fp, evidence }: JudgedMember,
  tried: Payload,
  current: Payload,
): readonly string[] {
  const details = evidence.heard === null ? null : detailsOf(evidence.heard.report);
  const followersOf = details?.hasAllFollows === true ? countFollowers([details]) : () => 1;
  const [during, after] = [readableValues(tried, fp), readableValues(current, fp)];
  return triedNames(tried, fp).filter(
    (name) => during.has(name) && !after.has(name) && followersOf(name) > 0,
  );
}
