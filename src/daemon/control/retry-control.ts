/** Finds the members that a request to retry is for, from their reports. */
import { verdictsOf } from '../../../actors/index.ts';
import type { RetriedMembers } from '../../operator/change-control.ts';
import {
  askedBy,
  cannotRetry,
  detailsOf,
  hasUndoneParam,
  type JudgedMember,
  listsName,
  troublesToRetry,
} from '../../protocol/index.ts';
import type { RetryScope } from '../../protocol/types.ts';
import type { ControlSources } from './control-sources.ts';
import { currentPayload } from './grove-view.ts';

/** A member's report of an undo takes a few seconds to reach the leader. */
const undoReportedWithinMs = 5_000;
const lookEveryMs = 250;

export async function retriedMembers(parts: ControlSources, scope: RetryScope): Promise<RetriedMembers> {
  const { param, app } = scope;
  const asked = param === undefined ? membersOf(parts, scope) : await undoneOn(parts, { ...scope, param });
  const codesOf = ({ evidence: { heard } }: JudgedMember) =>
    heard === null || heard.report.apps.failing === 0 ? [] : troublesToRetry(heard.report, app);
  const fails = (member: JudgedMember) => codesOf(member).some((code) => code !== 'on-hold');
  const isHeld = (member: JudgedMember) => param === undefined && codesOf(member).includes('on-hold');
  const named = (members: readonly JudgedMember[]) =>
    members.map(({ fp, label }) => ({ fingerprint: fp, label }));
  return {
    failing: named(asked.filter((member) => !cannotRetry(member) && fails(member))),
    held: named(asked.filter(isHeld)),
    unable: named(asked.filter(cannotRetry)),
  };
}

// i[impl settings.set-again]
/** An operator who sees an undo and sets the value again can be quicker than the member's report. */
async function undoneOn(
  parts: ControlSources,
  scope: RetryScope & { readonly param: string },
): Promise<readonly JudgedMember[]> {
  const hasUndone = (member: JudgedMember) => hasUndoneParam(member, scope.param);
  const mayHaveUndone = ({ verdict, evidence: { heard } }: JudgedMember) => {
    const details = heard && detailsOf(heard.report);
    return (
      verdict.state === 'applying' &&
      details !== null &&
      details.takesSeconds > 0 &&
      listsName(details.follows, scope.param)
    );
  };
  for (let waitedMs = 0; ; waitedMs += lookEveryMs) {
    const members = membersOf(parts, scope, (member) => hasUndone(member) || mayHaveUndone(member));
    const undone = members.filter(hasUndone);
    const isKnown = undone.length === members.length || !undone.every(cannotRetry);
    if (isKnown || waitedMs >= undoReportedWithinMs) return undone;
    await new Promise<void>((resolve) => parts.clock.setTimeout(() => resolve(), lookEveryMs));
  }
}

function membersOf(
  parts: ControlSources,
  scope: RetryScope,
  isWanted: (member: JudgedMember) => boolean = () => true,
): readonly JudgedMember[] {
  const payload = currentPayload(parts);
  if (payload === null) return [];
  const isAsked = askedBy(scope, payload);
  return (verdictsOf(parts.system, parts.clock)?.members ?? []).filter(
    (member) => isWanted(member) && isAsked(member.fp),
  );
}
