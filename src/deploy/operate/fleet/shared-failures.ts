/**
 * Failures as the page and a terminal show them: one entry for all members with one cause, with one next
 * step.
 */

import {
  type AppTrouble,
  ctlStep,
  groupedBy,
  meaningOf,
  nextSteps,
  say,
  type Wording,
} from '../../../node/protocol/index.ts';
import type { Payload } from '../../../node/protocol/types.ts';
import { naturalOrder } from '../../../support/text/index.ts';
import type { DeployView } from '../../method.ts';
import {
  awaitsCure,
  causeText,
  failureHeadline,
  isOfRun,
  missedValues,
  troubleReason,
  waitingFor,
} from '../../rules.ts';
import { trialsNote } from '../../trials/ports/trial-notes.ts';
import type { SharedFailure } from '../contract/rollout-results.ts';
import {
  type AppWithReason,
  adviceOnLeader,
  furtherReleaseAdvice,
  isOfRelease,
  requestAdvice,
  stepBack,
  triesAgain,
} from '../words/app-advice.ts';
import { type DescribedMember, explainsTroubles } from '../words/member-words.ts';
import { assignedDiagnose } from './diagnose.ts';

const namedMax = 50;

/** One app's failure on one member. */
export interface MemberFailure {
  readonly member: SharedFailure['members'][number];
  readonly trouble: AppTrouble;
  readonly cause: string;
  readonly causeSeq?: number | undefined;
  readonly trial?: number;
  /** Only an entry's first member is advised. */
  next(): Wording | null;
  /** In place of the undo of `causeSeq`. */
  wayBack?(next: Wording | null): Wording | null;
}

// g[impl report.shared-failures]
/** In the order of each entry's first failure. */
export function shareFailures(
  failures: readonly MemberFailure[],
  ownFingerprint: string,
  payload: Payload | null,
): readonly SharedFailure[] {
  const byCause = groupedBy(failures, ({ trouble, cause }) => [failureHeadline(trouble, ''), cause].join());
  return [...byCause.values()].map(([...alike]) => {
    alike.sort((left, right) => naturalOrder(left.member.label, right.member.label));
    const [{ member, trouble, cause, causeSeq, trial, next, wayBack }, ...others] = alike;
    const advice = next();
    const diagnose =
      wayBack && payload && isOfRelease(trouble)
        ? assignedDiagnose(payload, member.fingerprint, trouble.app)
        : undefined;
    return {
      app: trouble.app,
      code: trouble.code,
      text: failureHeadline(
        trouble,
        others.length === 0 ? member.label : `${member.label} and ${others.length} more`,
      ),
      cause,
      ...nextSteps(advice),
      ...(wayBack && { way_back: nextSteps(wayBack(advice)) }),
      ...(typeof diagnose === 'object' && { has_diagnose_command: true }),
      ...(causeSeq !== undefined && { cause_seq: causeSeq }),
      ...(trial !== undefined && { trial }),
      ...(isOfRun(trouble) &&
        alike.some((one) => one.member.fingerprint === ownFingerprint) && { is_own: true }),
      members_count: alike.length,
      members: alike.slice(0, namedMax).map((one) => one.member),
    };
  });
}

/** One failure for each app. None if the member's state has another reason, which needs its sentence. */
export function failuresOfMember(
  member: DescribedMember,
  payload: Payload,
  reportedAppOf: (trouble: AppTrouble) => AppWithReason | null,
): readonly MemberFailure[] {
  const { fingerprint, label = '', state, cause, problems, troubles = [], causes } = member;
  if (
    state !== 'failing' ||
    cause ||
    explainsTroubles(problems) ||
    !troubles.some((one) => meaningOf(one).isFailure)
  )
    return [];
  return troubles
    .filter((one) => meaningOf(one).isFailure || meaningOf(one).outcome === 'stuck')
    .filter((one, _, all) => one === all.find(({ app }) => app === one.app))
    .map((trouble) => {
      const [reportedApp, likely] = [reportedAppOf(trouble), causes?.get(trouble.app)];
      return {
        member: { fingerprint, label },
        trouble,
        cause:
          causeText(trouble, reportedApp?.own ?? '') +
          missedValues(trouble, reportedApp) +
          waitingFor(trouble, troubles),
        causeSeq: likely?.isReplaced === false ? likely.seq : undefined,
        next: () => nextStep(trouble, { ...member, reportedApp }, payload),
        ...(likely?.revert && !likely.isReplaced && { wayBack: () => stepBack(likely) }),
        ...(isOfRelease(trouble) &&
          !member.isHere &&
          likely?.isReplaced !== true && {
            wayBack: (next: Wording | null) =>
              furtherReleaseAdvice(next, trouble, { ...member, reportedApp }),
          }),
      };
    });
}

/**
 * A cause that somebody has to find on the machine begins with `diagnose`, where the app has that command.
 */
function nextStep(trouble: AppTrouble, member: DescribedMember, payload: Payload): Wording | null {
  const { fingerprint, label, troubles = [], reportedApp = null, isHere } = member;
  if (isHere) return troubleReason(trouble, { on: 'here' }).next;
  const machine = { on: 'member', fingerprint, label } as const;
  const isOpen =
    meaningOf(trouble).remedy !== undefined && !triesAgain(trouble) && !awaitsCure(trouble, troubles);
  return (
    (isOpen ? diagnoseStep(trouble, member, payload) : null) ??
    requestAdvice(trouble, reportedApp, member) ??
    adviceOnLeader(trouble, member, machine) ??
    troubleReason(trouble, machine).next
  );
}

function diagnoseStep(
  { app }: AppTrouble,
  member: Pick<DescribedMember, 'fingerprint' | 'label'>,
  payload: Payload,
): Wording | null {
  return assignedDiagnose(payload, member.fingerprint, app) ? ctlStep('diagnose', app, '--on', member) : null;
}

/** What aborted this trial. Its members recover and stop reporting that, so the leader has noted it. */
export function failuresOfTrial(
  { store, system }: Pick<DeployView, 'store' | 'system'>,
  payload: Payload,
  id: number,
): readonly MemberFailure[] {
  return (store.note(trialsNote)?.reasons ?? []).flatMap((reason) => {
    const { trial, fingerprint, trouble } = reason;
    const label = payload.members.find(({ fp }) => fp === fingerprint)?.label;
    if (trial !== id || trouble === undefined || label === undefined) return [];
    const member = { fingerprint, label };
    const cause = causeText(trouble, system.reporter.reasonOf(fingerprint, reason)?.own ?? '');
    const cure = isOfRelease(trouble) ? say`deploy a fix` : say`correct the change, and try it again`;
    const next = () => diagnoseStep(trouble, member, payload) ?? cure;
    const wayBack = (advice: Wording | null) => (advice === cure ? null : cure);
    return { member, trouble, cause, trial, next, ...(isOfRelease(trouble) && { wayBack }) };
  });
}
