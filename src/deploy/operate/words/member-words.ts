/** The texts for operators about the state of a member, with advice. */
import {
  type AppTrouble,
  asOneStep,
  atMachine,
  ctlStep,
  describeLostParts,
  isBeforeChange,
  labelWord,
  type Machine,
  type MemberReason,
  nextSteps,
  onIt,
  problemTable,
  programStep,
  type ReportedHealing,
  reportedWords,
  run,
  runOn,
  say,
  type TextForm,
  type Wording,
} from '../../../node/protocol/index.ts';
import type { PublishedVersion } from '../../../node/protocol/reports/published-version.ts';
import {
  blamesAny,
  type LikelyCause,
  missedValues,
  troubleReason,
  type VerdictCause,
  waitingFor,
} from '../../rules.ts';
import type { MemberStatus, RolloutSentence } from '../contract/rollout-results.ts';
import { type Advised, adviceOnLeader, furtherReleaseAdvice, isOfRelease, stepBack } from './app-advice.ts';

export interface DescribedMember extends Advised {
  readonly state: MemberStatus['state'];
  readonly problems: readonly string[];
  /** The text for `since`; null when the time is unknown. */
  readonly sinceText: string | null;
  readonly cause?: VerdictCause | null;
  /** The params of an awaited change with which apps have failed. */
  readonly failedParams?: readonly string[];
  /** Apps that fail, including those that `troubles` does not name. */
  readonly failing?: number;
  /** The version that the member did not confirm before it vanished. */
  readonly lost?: LostAfter | null;
  readonly isLinked?: boolean;
  /** The member should have answered long ago, or be known to be off. */
  readonly isOverdue?: boolean;
  /** For how long the member has been in its state. */
  readonly lastedMs?: number | null;
  /** The likely cause of the first trouble. */
  readonly likely?: LikelyCause | null;
  readonly healing?: ReportedHealing | null;
}

export interface LostAfter extends Pick<PublishedVersion, 'seq' | 'changed'> {
  readonly isNewest: boolean;
  /** The version is the likely cause of the loss. */
  readonly isSoon: boolean;
  /** That version is a step of the running trial, and the member is one of those that try it. */
  readonly isTrial?: boolean;
  /** A later version has replaced the values that it gave the member. */
  readonly isReplaced?: boolean;
  readonly revert?: LikelyCause['revert'];
}

interface MemberWords {
  readonly text: string;
  readonly form?: TextForm;
  readonly reason: string | null;
  readonly next: Wording | null;
}

// g[impl report.words]
export function describeMember(
  member: DescribedMember,
): Pick<MemberStatus, 'text' | 'text_form' | 'reason' | 'next' | 'actions'> {
  const { fingerprint, label, isHere } = member;
  const { text, form, reason, next } = wordsOf(
    member,
    isHere ? { on: 'here' } : { on: 'member', fingerprint, label },
  );
  return { text, ...(form !== undefined && { text_form: form }), reason, ...nextSteps(next) };
}

function wordsOf(member: DescribedMember, machine: Machine): MemberWords {
  const { state, problems, sinceText, cause = null, lost = null } = member;
  const since = sinceText === null ? '' : ` since ${sinceText}`;
  if (cause === 'left') {
    return {
      text: `left the grove, off${since}`,
      reason: 'its operator took it out of the grove',
      next: say`let it join again; ${ifGoneForGood(member)}`,
    };
  }
  if (cause === 'too-old') {
    return {
      text: `refused${since}, because its program is too old`,
      reason: 'its Grove is older than 0.5.0, so its links end with unsupported_protocol_version',
      next: say`log in there, and upgrade Grove`,
    };
  }
  if (cause === 'cut-off') {
    return {
      text: `not heard${since}`,
      reason: 'it was heard through a member that is off or has restarted, and has not reported since',
      next: afterWaiting(
        member,
        say`see that its hub runs; if the hub does, see that the member runs and reaches the network`,
      ),
    };
  }
  if (lost !== null)
    return describeLost(member, lost, state === 'off' ? `off${since}` : `nothing heard${since}`);
  switch (state) {
    case 'up-to-date':
      return { text: 'up to date', reason: null, next: null };
    case 'applying':
      return dated(describeApplying(member, machine), since);
    case 'failing':
      return dated(describeFailing(member, machine), since);
    case 'behind':
      return described(
        `behind${since}, because`,
        (reportedWords('behind', problems) ?? (cause === 'other-payload' ? otherPayload : notReached))(
          machine,
        ),
        'state',
      );
    case 'silent':
      return { text: `has not answered${since}`, form: 'verb', ...silenceWords(member, machine) };
    case 'off':
      return {
        text: `off${since}`,
        reason: 'its links ended and none came back',
        next: afterWaiting(member, say`see that it runs and reaches the network; ${ifGoneForGood(member)}`),
      };
    case 'invited':
      return {
        text: `invited, has not joined${since && `,${since}`}`,
        reason: 'it was never linked with a member',
        next: asOneStep(
          say`run ${ctlStep('grove invite', member)} here, and the command that it prints on that machine`,
        ),
      };
    case 'unknown':
      return {
        text: 'not known',
        reason: 'it is not linked with this node, and no report of it has come',
        next: runOn(machine, 'status'),
      };
    case 'revoked':
      return { text: `revoked${since}`, reason: 'it was removed from the grove', next: null };
  }
}

const rebootMsMax = 5 * 60_000;

// g[impl report.wait-first]
function afterWaiting({ lastedMs }: DescribedMember, advice: Wording, lead = ''): Wording {
  if ((lastedMs ?? rebootMsMax) >= rebootMsMax) return advice;
  return say`wait five minutes, because it may only be restarting; after that, ${lead}${advice}`;
}

function ifGoneForGood(member: DescribedMember) {
  return say`if it is gone for good, ${run(ctlStep('grove revoke', member))}, which drops its own values. To keep them for a new machine, ${run(ctlStep('grove invite', 'FINGERPRINT', labelWord(member.label ?? ''), '--replace'))} instead`;
}

// g[impl report.since]
function dated(words: MemberWords, since: string): MemberWords {
  return since === '' ? words : { ...words, text: `${words.text},${since}` };
}

function notReached(machine: Machine): MemberReason {
  return {
    reason: 'the new version has not reached it yet',
    next: say`wait a moment; if it stays so, ${runOn(machine, 'status')}`,
  };
}

function otherPayload(machine: Machine): MemberReason {
  return {
    reason: 'it holds a version that this node did not publish, from another leader or from before a restore',
    next: say`compare ${onIt(machine, ctlStep('grove status'))} and on this node`,
  };
}

function describeLost(
  member: DescribedMember,
  { seq, changed, isNewest, isSoon, isTrial, isReplaced, revert }: LostAfter,
  gone: string,
): MemberWords {
  const change = versionText({ seq, changed });
  const head = `lost after ${isNewest ? 'this version' : `version ${seq}`}, ${gone}`;
  const reason = `it was heard when ${change} was published, and vanished before it confirmed that version`;
  if (!isSoon)
    return { text: head, reason, next: afterWaiting(member, say`see that it runs and reaches the network`) };
  const back =
    isNewest && !revert ? ctlStep('grove revert', String(Math.max(1, seq - 1))) : stepBack({ seq, revert });
  const undo =
    isTrial === true
      ? say`see what is on trial with ${ctlStep('grove trial')}, and end it with ${ctlStep('grove trial abort')}`
      : say`see what that version changed with ${ctlStep('grove history')}${back ? say`, and take it back with ${back}` : ''}`;
  const first = isReplaced === true ? 'a later version has replaced those values already' : undo;
  return {
    text: `${head}; the likely cause is ${change}`,
    reason,
    next: afterWaiting(
      member,
      say`${first}; if the member stays away, somebody has to look at it on site`,
      `the likely cause is ${change}: `,
    ),
  };
}

/** Params that a sentence about a version names. */
const changedMax = 3;

function versionText({ seq, changed }: Pick<PublishedVersion, 'seq' | 'changed'>): string {
  return changed.length === 0
    ? `version ${seq}`
    : `version ${seq} (${changed.slice(0, changedMax).join(', ')})`;
}

function silenceWords(member: DescribedMember, machine: Machine): MemberReason {
  const { cause, isLinked, isOverdue } = member;
  if (cause === 'awaited') {
    return {
      reason: 'this node has just started or taken over, and has not heard it yet',
      next: say`wait a minute: by then it is known whether it is off`,
    };
  }
  const reason = 'nothing was heard from it since the new version was published';
  if (isOverdue !== true)
    return { reason, next: say`wait half a minute: by then it is known whether it is off` };
  return isLinked === true
    ? {
        reason,
        next: say`it is linked and does not take the version: on a slow line, wait; else ${runOn(machine, 'doctor')}`,
      }
    : { reason, next: afterWaiting(member, say`see that it runs and reaches the network`) };
}

const noKey = 'it has not got the key of the secrets';

function describeApplying(member: DescribedMember, machine: Machine): MemberWords {
  const { cause, troubles = [] } = member;
  if (cause === 'no-key')
    return { text: 'waits for the key of the secrets', form: 'verb', reason: noKey, next: null };
  if (cause === 'restarted')
    return {
      text: 'has started again',
      form: 'verb',
      reason: 'it has not reported since its start',
      next: null,
    };
  const [first] = troubles;
  if (first === undefined) return { text: 'applying the new version', reason: null, next: null };
  const words = troubleReason(first, machine);
  const text = words.reason + waitingFor(first, troubles);
  return { ...words, text, next: adviceOnLeader(first, member, machine) ?? words.next };
}

/** Problems of a member that explain the troubles of its apps. */
const causesOfTroubles = [
  'upgrade-needed',
  'disk-full',
  'disk-read-only',
  'store-unreadable',
  'version-lost',
  'helper-silent',
];

export function explainsTroubles(problems: readonly string[]): boolean {
  return problems.some((code) => causesOfTroubles.includes(code));
}

const upgradeByRecipe = say`upgrade the program: sign and publish the recipe upgrade-grove, which upgrades the Debian package`;

const failingHead = 'has the new version, but';

function describeFailing(member: DescribedMember, machine: Machine): MemberWords {
  const { cause, healing = null } = member;
  if (cause === 'identity-conflict') {
    return described('is not one machine:', {
      reason: 'two processes use its key, so only one of them may have the new version',
      next: say`stop the copies, give each its own key with ${atMachine(machine, programStep('seedlingd', '--new-identity'))}, and let them join again`,
    });
  }
  const ofChange = failsWithAwaitedChange(member) ? describeFailingApps(member, machine) : null;
  if (cause === 'lost-data' && healing !== null) {
    const reason = `it healed its damaged database at ${healing.at}, and lost ${describeLostParts(healing)}`;
    const next = say`when you have seen this, ${run(ctlStep('grove dismiss', healing.id))}`;
    if (ofChange === null) return described(failingHead, { reason, next });
    // The loss fails every wait until it is dismissed, so the operator needs both steps.
    return {
      ...ofChange,
      text: `${ofChange.text}; also, ${reason}`,
      next: say`${ofChange.next ?? 'wait'}; ${next}`,
    };
  }
  const upgradeNeeded = problemTable['upgrade-needed'].ofMember(machine);
  if (cause === 'upgrade-needed') return described(failingHead, upgradeNeeded);
  if (cause === 'no-signers') {
    const next = say`exempt it with an empty value, or ${runOn(machine, 'apps trust', 'KEY')} as root`;
    return (
      ofChange ?? described(failingHead, { reason: 'it has no signers, so it runs no signed app', next })
    );
  }
  if (cause === 'no-key') {
    const next = say`see ${atMachine({ on: 'leader' }, ctlStep('grove status'))} on the leader`;
    return described(failingHead, { reason: noKey, next });
  }
  return describeFailingApps(member, machine);
}

function describeFailingApps(member: DescribedMember, machine: Machine): MemberWords {
  const { problems, troubles = [], failing = 0, reportedApp = null, likely = null } = member;
  const [first] = troubles;
  const isOfNode = explainsTroubles(problems);
  if (first === undefined || isOfNode) {
    const otherwise = {
      reason: 'an app does not run with it',
      next: say`${runOn(machine, 'apps list')}, which says why`,
    };
    const words = reportedWords('failing', problems)?.(machine) ?? otherwise;
    const upgradeNeeded = problemTable['upgrade-needed'].ofMember(machine);
    if (words.reason === upgradeNeeded.reason && member.runsSignedApps === true)
      return described(failingHead, { ...words, next: upgradeByRecipe });
    const isOfApps =
      member.isOnLeader === true && !isOfNode && (failing > 0 || problems.includes('file-differs'));
    const next = run(ctlStep('grove members', member), 'see');
    return described(failingHead, isOfApps ? { ...words, next } : words);
  }
  const words = troubleReason(first, machine, reportedApp?.own);
  const wait = troubles.find((one) => one !== first && one.app === first.app && isBeforeChange(one));
  const reason =
    words.reason +
    missedValues(first, reportedApp) +
    (wait ? `; a change of ${troubleReason(wait).reason}` : '') +
    waitingFor(first, troubles);
  const more = failing < 2 ? '' : ` (and ${failing - 1} more ${failing === 2 ? 'app' : 'apps'})`;
  const remedy = adviceOnLeader(first, member, machine) ?? words.next;
  const next = likely === null || likely.isReplaced ? remedy : withWayBack(remedy, likely, first, member);
  return { ...words, reason, next, text: `${reason}${more}` };
}

function withWayBack(
  remedy: Wording | null,
  likely: LikelyCause,
  trouble: AppTrouble,
  member: DescribedMember,
): Wording {
  const step = stepBack(likely);
  const [cause, back] = isOfRelease(trouble)
    ? [`the new release of ${trouble.app}`, furtherReleaseAdvice(remedy, trouble, member)]
    : [versionText(likely), step && say`take it back with ${step}`];
  return say`the likely cause is ${cause}: ${back ? say`${back}, or ` : ''}${remedy ?? 'wait'}${otherCauses(member)}`;
}

// g[impl report.failure-order]
/** An app has failed with the awaited change. An older condition of the member must not hide that failure. */
function failsWithAwaitedChange({ troubles: [first] = [], failedParams = [] }: DescribedMember): boolean {
  return first !== undefined && first.code !== 'app-no-signers' && blamesAny(first, failedParams);
}

const otherCausesMax = 3;

/** The failures that an undo of the likely cause would leave, one for each version. */
function otherCauses({ causes = new Map<string, LikelyCause>(), likely }: DescribedMember): string {
  const others = [...causes]
    .filter(([, { seq }], index, all) => seq !== likely?.seq && seq !== all[index - 1]?.[1].seq)
    .slice(0, otherCausesMax);
  return others
    .map(([app, cause]) => `; ${app} has a cause of its own, likely ${versionText(cause)}`)
    .join('');
}

export function causeField(causes: ReadonlyMap<string, LikelyCause>, app: string): { cause_seq?: number } {
  const cause = causes.get(app);
  return cause === undefined ? {} : { cause_seq: cause.seq };
}

function described(head: string, { reason, next }: MemberReason, form: TextForm = 'verb'): MemberWords {
  return { text: `${head} ${reason}`, form, reason, next };
}

/** A sentence without advice, about no single member. */
export function plainSentence(text: string, mood: RolloutSentence['mood']): RolloutSentence {
  return { text, next: null, mood, fingerprint: null };
}
