/**
 * The verdict on a trial, from the reports of its members. The leader's machine acts on the result, and `grove trial`
 * shows it. Times are milliseconds by the leader's monotonic clock.
 */
import type { GroveVerdicts, JudgedMember } from '../gossip/grove-verdicts.ts';
import { answerWithinMs, type Wanted } from '../gossip/member-standing.ts';
import { detailsOf, knowsLevels, type TriedApps } from '../gossip/report-details.ts';
import { troubleWords } from '../gossip/trouble-words.ts';
import type { Trial } from '../types.ts';

/** Stable: operators' programs read it. */
export type TrialMemberState = 'waiting' | 'confirmed' | 'failed' | 'silent' | 'no-evidence';

export interface TrialMember {
  readonly fingerprint: string;
  readonly label: string;
  readonly state: TrialMemberState;
  /** The state in words, without the label. */
  readonly text: string;
}

export interface TrialJudgement {
  readonly id: number;
  /** See `questionOf`. */
  readonly question: number;
  /** `in-doubt`: waiting longer will not do, and an operator has to decide. */
  readonly verdict: 'waiting' | 'confirmed' | 'failed' | 'in-doubt';
  /** One line, of a failure and of a doubt. */
  readonly reason: string | null;
  readonly members: readonly TrialMember[];
}

/** A member that has not answered a publish for this long is silent. A pause needs an operator, so a late report gets some slack. */
export const trialAnswerMs = 2 * answerWithinMs;
/** An app may wait this much longer than its `rest`, `spread` and `within` say: for its commands, and for a key. */
export const trialPatienceMs = 15 * 60_000;
/** As long as the message of a version, in which the reason of an abort is kept. */
const reasonCharactersMax = 500;

/** Codes with which an app waits for the operator of its machine. */
const needsOperator: readonly string[] = ['on-hold', 'not-installed', 'value-missing'];

/** The number of the payload that a report has to name, or exceed, to confirm the trial now. */
export function questionOf({
  since,
  asked,
}: {
  readonly since: number;
  readonly asked?: number | null;
}): number {
  return asked ?? since;
}

// g[impl trial.verdict]
export function judgeTrial(trial: Trial, { members, wanted }: GroveVerdicts, nowMs: number): TrialJudgement {
  const chosen = new Set(trial.members);
  const judged = members.flatMap((member) =>
    chosen.has(member.fp)
      ? [{ fingerprint: member.fp, label: member.label, ...judgeOne(member, trial, wanted, nowMs) }]
      : [],
  );
  const conclude = (verdict: TrialJudgement['verdict'], reason: string | null = null): TrialJudgement => ({
    id: trial.id,
    question: questionOf(trial),
    verdict,
    reason: reason?.slice(0, reasonCharactersMax) ?? null,
    members: judged.map(({ isDoubt: _isDoubt, ...member }) => member),
  });
  const failed = judged.filter(({ state }) => state === 'failed');
  if (failed.length > 0) return conclude('failed', reasonOf(failed));
  if (trial.removed !== undefined) return conclude('in-doubt', 'a member of the trial was revoked');
  const doubts = judged.filter(({ isDoubt }) => isDoubt === true);
  if (doubts.length > 0) return conclude('in-doubt', reasonOf(doubts));
  if (judged.some(({ state }) => state === 'waiting')) return conclude('waiting');
  if (judged.some(({ state }) => state === 'confirmed')) return conclude('confirmed');
  return conclude(
    'in-doubt',
    'there is no evidence: no member of the trial has an app that follows a tried param',
  );
}

type Standing = Pick<TrialMember, 'state' | 'text'> & { readonly isDoubt?: boolean };

function judgeOne(
  { evidence, verdict }: JudgedMember,
  trial: Trial,
  wanted: Wanted,
  nowMs: number,
): Standing {
  const { heard, link, hasConflict } = evidence;
  // A higher number alone says nothing: it may be that of a losing line, which had another trial.
  const isOfLine = wanted.versions.some(({ hash }) => hash === heard?.report.hash);
  const report = heard !== null && isOfLine && heard.report.seq >= trial.id ? heard.report : null;
  const said = report === null ? null : detailsOf(report).trial;
  const apps = said?.id === trial.id ? said : null;
  if (apps !== null && apps.failing > 0) return { state: 'failed', text: appsText(apps, 'an app fails') };
  if (hasConflict) return silent('is not one machine: two processes use its key');
  if (verdict.state === 'off') return silent(verdict.cause === 'left' ? 'has left the grove' : 'is off');
  if (report === null ? link?.sendsReports === false : !knowsLevels(report))
    return {
      state: 'no-evidence',
      text: 'runs an older program, which takes no tried values',
      isDoubt: true,
    };
  const unanswered = wanted.versions.find(({ seq }) => seq >= trial.since && seq > (report?.seq ?? 0));
  if (unanswered !== undefined && nowMs - unanswered.publishedMs >= trialAnswerMs)
    return silent(verdict.state === 'behind' ? 'does not take the newest version' : 'does not answer');
  if (heard === null || report === null || report.seq < questionOf(trial))
    return { state: 'waiting', text: 'has not answered yet' };

  const askedMs = wanted.versions.find(({ seq }) => seq >= questionOf(trial))?.publishedMs ?? nowMs;
  const waitedMs = nowMs - Math.max(askedMs, heard.sinceMs);
  const waits = (
    text: string,
    patienceMs = trialPatienceMs + detailsOf(report).takesSeconds * 1_000,
  ): Standing => ({
    state: 'waiting',
    text,
    isDoubt: waitedMs >= patienceMs,
  });
  if (verdict.cause === 'restarted') return waits('has started again, and has not reported since');
  if (apps === null) return waits('cannot say how its apps stand', trialAnswerMs);
  if (apps.waiting > 0) {
    const text = appsText(apps, 'an app is taking the new values');
    return needsOperator.includes(apps.trouble?.code ?? '') ? waits(text, trialAnswerMs) : waits(text);
  }
  if (apps.followed === 0) return { state: 'no-evidence', text: 'has no app that follows a tried param' };
  const who = apps.followed === 1 ? 'its app runs' : `${apps.followed} apps run`;
  return { state: 'confirmed', text: `${who} with the tried values` };
}

function silent(text: string): Standing {
  return { state: 'silent', text, isDoubt: true };
}

function appsText({ trouble }: TriedApps, otherwise: string): string {
  return trouble === undefined ? otherwise : troubleWords(trouble).reason;
}

/** Names the first of these members, and counts the others. */
function reasonOf([first, ...others]: readonly TrialMember[]): string {
  const more =
    others.length === 0 ? '' : ` (and ${others.length} more ${others.length === 1 ? 'member' : 'members'})`;
  return `${first === undefined ? '' : trialMemberText(first)}${more}`;
}

/** "clinic-1 undid release: the health check failed", "clinic-2: shop failed once". */
export function trialMemberText({ label, text }: Pick<TrialMember, 'label' | 'text'>): string {
  return /^(undid|is|has|does|runs|cannot) /.test(text) ? `${label} ${text}` : `${label}: ${text}`;
}
