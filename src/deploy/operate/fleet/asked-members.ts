/** Finds the members that a request to retry, restart or resume is for, from their reports. */

import { delay } from '../../../../actors/index.ts';
import { currentPayload, knownReports } from '../../../node/operator/grove-view.ts';
import {
  askedBy,
  changedNames,
  clockKey,
  listedApp,
  refusalOf,
  withOnly,
} from '../../../node/protocol/index.ts';
import type { Payload, Refusal, Result, RetryScope } from '../../../node/protocol/types.ts';
import type { DeployView } from '../../method.ts';
import { judgedMembers } from '../../rollouts/actors/member-verdicts.ts';
import {
  failureCodes,
  hasUndoneParam,
  hurriedApps,
  isRestartSkipped,
  type JudgedMember,
  mayHaveApp,
  mayHaveUndone,
  skippedWait,
  vanishedWhileTaking,
} from '../../rules.ts';
import type { RestartedMembers, RetriedMembers } from '../contract/change-results.ts';
import { awaitFirstReports } from './first-reports.ts';

type Sources = Pick<DeployView, 'system' | 'clock'>;

/** A member's report of an undo takes a few seconds to reach the leader. */
const undoReportedWithinMs = 5_000;
const lookEveryMs = 250;

/**
 * For a param: only members that have undone its value, and had that value in `before` already. That may wait
 * five seconds for members that are just applying it.
 */
export async function retriedMembers(
  parts: Sources,
  scope: RetryScope,
  before: Payload | null = currentPayload(parts),
): Promise<RetriedMembers> {
  const { param, app } = scope;
  const asked =
    param === undefined ? membersOf(parts, scope) : await undoneOn(parts, { ...scope, param }, before);
  const codesOf = (member: JudgedMember) => failureCodes(member, app);
  const fails = (member: JudgedMember) =>
    codesOf(member).some((code) => code !== 'on-hold') ||
    skippedWait(member, scope) !== undefined ||
    (param === undefined && hurriedApps(member, scope).length > 0) ||
    (param !== undefined && vanishedWhileTaking(member, param));
  const isHeld = (member: JudgedMember) =>
    codesOf(member).includes('on-hold') && (param === undefined || !fails(member));
  const hurried = asked.flatMap((member) =>
    hurriedApps(member, scope).map((name) => ({ fingerprint: member.fp, label: member.label, app: name })),
  );
  const [skips] = asked.flatMap((member) => skippedWait(member, scope) ?? []);
  return {
    ...(hurried.length > 0 && { hurried }),
    ...(skips !== undefined && { skips_wait_for: skips }),
    failing: named(asked.filter(fails)),
    held: named(asked.filter(isHeld)),
  };
}

/** For a restart or a resume. Only a resume has `clocks`. */
export async function askedMembers(
  parts: DeployView,
  scope: RetryScope,
): Promise<Result<RestartedMembers & Pick<RetryScope, 'clocks'>, Refusal>> {
  const { membership } = parts.system;
  if (membership?.role === 'follower') return refusalOf('not-leader', membership.leaderFingerprint);
  await awaitFirstReports(parts);
  const members = membersOf(parts, scope, (member) => mayHaveApp(member, scope.app));
  if (scope.restart) return { ok: true, value: sorted(members, (one) => isRestartSkipped(one, scope.app)) };
  const isSkipped = (member: JudgedMember) =>
    listedApp(member.evidence.heard?.report, scope.app) !== undefined &&
    !failureCodes(member, scope.app).includes('on-hold');
  const heldFirst = members.toSorted((left, right) => Number(isSkipped(left)) - Number(isSkipped(right)));
  return { ok: true, value: { ...sorted(members, isSkipped), ...clocksOf(parts, heldFirst) } };
}

/** A report is dated to the second, and may be on its way for some seconds. */
const reportDelaySecondsMax = 10;
const clocksMax = 16;

// g[impl resume.clocks]
/**
 * A report that has waited on its way makes its author's clock seem slow. That errs on the side of keeping a
 * hold.
 */
function clocksOf({ system }: Sources, members: readonly JudgedMember[]): Pick<RetryScope, 'clocks'> {
  const { known } = knownReports({ system });
  const differing = members.flatMap(({ fp }) => {
    const heard = known.get(fp);
    const aheadMs = heard ? Date.parse(heard.report.at) - heard.heardMs - system.reporter.wallOffsetMs : 0;
    const seconds = Math.ceil(aheadMs / 1_000);
    return seconds > 0 || seconds < -reportDelaySecondsMax ? [[clockKey(fp), seconds] as const] : [];
  });
  return differing.length === 0 ? {} : { clocks: Object.fromEntries(differing.slice(0, clocksMax)) };
}

function sorted(
  members: readonly JudgedMember[],
  isSkipped: (member: JudgedMember) => boolean,
): RestartedMembers {
  const asked = members.filter((member) => !isSkipped(member));
  const off = asked.filter(({ verdict }) => ['off', 'silent'].includes(verdict.state));
  return {
    ...(off.length > 0 && { off: named(off) }),
    asked: named(asked),
    skipped: named(members.filter(isSkipped)),
  };
}

function named(members: readonly JudgedMember[]) {
  return members.map(({ fp, label }) => ({ fingerprint: fp, label }));
}

/** An operator who sees an undo and sets the value again can be quicker than the member's report. */
async function undoneOn(
  parts: Sources,
  scope: RetryScope & { readonly param: string },
  before: Payload | null,
): Promise<readonly JudgedMember[]> {
  const after = currentPayload(parts);
  if (before === null || after === null) return [];
  const names = new Set([scope.param]);
  const [earlier, later] = [withOnly(before, names), withOnly(after, names)];
  const hadValue = ({ fp }: JudgedMember) => changedNames(earlier, later, fp).length === 0;
  const hasUndone = (member: JudgedMember) =>
    hasUndoneParam(member, scope.param) || vanishedWhileTaking(member, scope.param);
  for (let waitedMs = 0; ; waitedMs += lookEveryMs) {
    const members = membersOf(
      parts,
      scope,
      (member) => hasUndone(member) || mayHaveUndone(member, scope.param, before.seq),
    ).filter(hadValue);
    const undone = members.filter(hasUndone);
    const isKnown = undone.length === members.length || undone.length > 0;
    if (isKnown || waitedMs >= undoReportedWithinMs) return undone;
    await delay(parts.clock, lookEveryMs);
  }
}

function membersOf(
  parts: Sources,
  scope: RetryScope,
  isWanted: (member: JudgedMember) => boolean = () => true,
): readonly JudgedMember[] {
  const payload = currentPayload(parts);
  if (payload === null) return [];
  const isAsked = askedBy(scope, payload);
  return judgedMembers(parts).filter((member) => isWanted(member) && isAsked(member.fp));
}
