/** How members stand after a trial has ended. `tried` is the last payload that had the trial. */

import {
  arrivingApps,
  assignedApps,
  changedNames,
  countFollowers,
  detailsOf,
  failsApartFrom,
  listedAppsOf,
  readableValues,
  triedNames,
  withoutTrial,
} from '../../../node/protocol/index.ts';
import type { Payload } from '../../../node/protocol/types.ts';
import { mayFollow } from '../../apps/rules/windows/window-waits.ts';
import { cannotRunAny } from '../../rollouts/rules/app-readiness.ts';
import type { JudgedMember } from '../../rollouts/rules/grove-verdicts.ts';

// g[impl trial.kept-values]
/**
 * The tried params that the member's apps follow, and of which it has no value in `current` to go back to.
 */
export function keptNames(
  { fp, evidence }: JudgedMember,
  tried: Payload,
  current: Payload,
): readonly string[] {
  const details = evidence.heard === null ? null : detailsOf(evidence.heard.report);
  const followersOf = details?.hasAllFollows === true ? countFollowers([details]) : () => 1;
  const [during, after] = [readableValues(tried, fp), readableValues(current, fp)];
  const list = evidence.heard === null ? null : listedAppsOf(evidence.heard.report);
  // A program is called again without the value.
  const isOnlyOfPrograms = (name: string) => {
    const following = list?.cutCount === 0 ? list.apps.filter((one) => mayFollow(one, name)) : [];
    return following.length > 0 && following.every(({ isConfig }) => isConfig);
  };
  return triedNames(tried, fp)
    .filter((name) => during.has(name) && during.get(name)?.kind !== 'app' && !after.has(name))
    .filter((name) => followersOf(name) > 0 && !isOnlyOfPrograms(name));
}

/** The params of the apps that a trial gave the member, and that ended with its abort. */
export function appsEndedAfterTrial(
  { fp }: JudgedMember,
  tried: Payload,
  current: Payload,
): readonly string[] {
  const arrived = arrivingApps(withoutTrial(tried), tried, fp);
  return [...arrived.keys()].filter((name) => !assignedApps(current, fp).has(name));
}

// g[impl trial.other-failures]
/**
 * The field `failing_otherwise` of an ended trial: the member has taken the promoted change, and fails only
 * in apps whose values the change left as they were.
 */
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
