/** Why a wait has not succeeded, in the same codes and words for the command line and for programs. */
import { OperatorError } from '../../../node/operator/operator-error.ts';
import { spanText } from '../../../support/text/index.ts';
import type { WaitState } from '../../rollouts/rules/wait-end.ts';
import { hurryCommands, neverOpens, openingText, type WindowWait } from '../../rules.ts';
import type { Published } from '../contract/publish-results.ts';
import type { EndedRollout, TrialAnswer, WaitFailure } from '../contract/wait-types.ts';
import { labelList, labelsOf, safe, safeSentence } from '../words/safe-text.ts';
import { stillFetching } from '../words/still-fetching.ts';

const timesMax = 20;

/** Null if the wait succeeded. `request`: the version asks for this, and changes no value. */
export function rolloutFailure(ended: EndedRollout | null, request?: string): WaitFailure | null {
  if (ended === null || ended.end === 'done') return null;
  const { awaited } = ended;
  const seq = shownSeq(ended);
  const vanished = awaited.filter(({ lost_after }) => (lost_after ?? -1) >= ended.seq);
  const [missing, lost] = [labelsOf(awaited), labelsOf(vanished)];
  if (ended.end === 'overtaken') {
    const overtaken = ended.progress?.overtaken ?? [];
    const message = `version ${seq} was overtaken: a later version has changed ${labelList(overtaken)} again. See \`seedling-ctl history\``;
    return { code: 'not_followed', message, details: { seq, members: missing, lost, overtaken } };
  }
  if (ended.windows) return windowFailure(`version ${seq} is published`, ended.windows, { seq });
  const blamed = labelsOf(vanished.filter(({ cause_seq }) => cause_seq === seq));
  const ofLost =
    blamed.length === 0 ? '' : ` Lost after this version, which is the likely cause: ${labelList(blamed)}.`;
  const fetching = stillFetching(awaited);
  const what = request
    ? `the ${request} was skipped or has not succeeded on`
    : 'these members are not up to date:';
  const message = `version ${seq} is published, and ${what} ${labelList(missing)}.${ofLost}${fetching.sentence} See \`seedling-ctl rollout\``;
  const details = { seq, members: missing, lost, ...fetching.details };
  return { code: 'not_followed', message, details };
}

/**
 * `cause` ended the wait's last question. Its own code would say that the change was refused, or never sent.
 */
export function noVerdict(seq: number, cause: OperatorError | WaitFailure): WaitFailure {
  const details =
    cause instanceof OperatorError ? { cause: cause.failure } : { ...cause.details, cause: cause.code };
  const message = `the wait for version ${seq} has no verdict, and takes nothing back. To wait again, run \`seedling-ctl rollout --seq ${seq}\`. Its last question failed: ${cause.message}`;
  return { code: 'no_verdict', message, details: { ...details, seq } };
}

/** A wait for the whole grove speaks of the newest version. */
export function shownSeq({ progress, rollout, seq }: EndedRollout): number | null {
  return progress === null ? rollout.seq : seq;
}

export function waitWarnings(ended: EndedRollout | null, cause: string): readonly string[] {
  if (ended === null || ended.end === 'overtaken') return [];
  const [excused, away] = [labelsOf(ended.excused), labelsOf(ended.away)];
  return [
    ...(excused.length === 0
      ? []
      : [`apps fail on ${labelList(excused)}, and ${cause} changed none of their values`]),
    ...(away.length === 0 ? [] : [`${cause} has not reached ${labelList(away)} yet`]),
  ];
}

/** Null for the end `done`. `isReasonShown`: the caller has just shown why the trial has ended. */
export function trialFailure(
  trial: TrialAnswer,
  { end, windows }: Pick<WaitState<never>, 'end' | 'windows'>,
  waitedMs: number,
  isReasonShown = false,
): WaitFailure | null {
  const { id, reason, text, members } = trial;
  if (end === 'done') return null;
  if (end === 'timed-out')
    return unfinishedTrial(
      id,
      `trial ${id} has no verdict after ${spanText(waitedMs, 'fine')}, and goes on`,
      trial,
    );
  const waiting = windows && windowFailure(`trial ${id} goes on`, windows, { trial: id });
  if (end === 'unpromoted') {
    const message = waiting
      ? `${waiting.message}. It is not promoted by itself: run this again after that`
      : `trial ${id} has passed, and is not promoted by itself: run \`seedling-ctl trial promote\``;
    return { code: 'trial_unfinished', message, details: waiting?.details ?? { trial: id } };
  }
  if (waiting) return waiting;
  const why = isReasonShown ? '' : `: ${safeSentence(reason ?? text)}`;
  const blamed = members.filter((member) => !['confirmed', 'waiting'].includes(member.state));
  const details = { trial: id, reason, members: labelsOf(blamed) };
  return end === 'aborted'
    ? { code: 'trial_aborted', message: `trial ${id} was aborted${why}`, details }
    : { code: 'trial_paused', message: `trial ${id} is paused${why}`, details };
}

export function unfinishedTrial(id: number, why: string, trial: TrialAnswer | undefined): WaitFailure {
  const fetching = stillFetching(trial?.members ?? []);
  const message = `${why}.${fetching.sentence} See \`seedling-ctl trial\``;
  return { code: 'trial_unfinished', message, details: { trial: id, ...fetching.details } };
}

/**
 * Replaces the success of a file's other values, or their wait for `windows`, if the leader has left a value
 * out.
 */
export function leftOutFailure<Code>(
  { left_out = [] }: Pick<Published, 'left_out'>,
  windows: WaitFailure<Code> | null,
): WaitFailure<Code | 'left_out'> | null {
  const frozen = left_out.filter(({ is_frozen }) => is_frozen);
  const places = frozen.length > 0 ? frozen : left_out.filter(({ is_new }) => is_new && windows === null);
  if (places.length === 0) return windows;
  const names = labelList(
    places.map(({ name, group }) => (group === undefined ? name : `${name} on ${group}`)),
  );
  const ofRest = windows === null ? '' : `. For the rest, ${windows.message}`;
  const message =
    frozen.length > 0
      ? `not published, because only frozen members could try it: ${names}. Run this again when their hours are no longer "never", or take that change out of the file${ofRest}`
      : `not published, because no reachable member can try it: ${names}. Later runs only note this, and try it when a member is back`;
  return { code: 'left_out', message, details: { left_out: places } };
}

function windowFailure(
  lead: string,
  windows: readonly WindowWait[],
  details: WaitFailure['details'],
): WaitFailure {
  const times = [...new Set(windows.map(({ opens_at }) => opens_at))].sort(
    (left, right) => Date.parse(left) - Date.parse(right),
  );
  const named = times
    .slice(0, timesMax)
    .map(
      (time) =>
        `${labelList(labelsOf(windows.filter(({ opens_at }) => opens_at === time)))} until ${time === neverOpens ? 'their hours are no longer "never"' : safe(openingText(time))}`,
    );
  const more = times.length > timesMax ? '; `seedling-ctl rollout` lists the others' : '';
  const apps = windows.flatMap(({ apps }) => apps);
  const rest =
    details?.trial === undefined
      ? ''
      : '; `seedling-ctl trial --wait` then names any other members that wait';
  const hurry =
    apps.length === 0 ? '' : `. To skip the wait, as for a revert, ${hurryCommands(apps).text}${rest}`;
  const message = `${lead}, and these members wait for their windows: ${named.join('; ')}${more}${hurry}`;
  const listed = windows.map(({ label, opens_at }) => ({ label, opens_at }));
  return {
    code: 'awaits_window',
    message,
    details: { ...details, members: labelsOf(windows), windows: listed },
  };
}
