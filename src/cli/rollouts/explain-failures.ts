/**
 * The last lines of a failed deploy, rollback or trial: what failed where, the program's own error, and the
 * next step.
 */

import type { SharedFailure } from '../../deploy/operate/contract/rollout-results.ts';
import { OperatorError } from '../../node/operator/index.ts';
import {
  errorExcerpt,
  meaningOf,
  reasonBytesMax,
  reasonLinesMax,
  withoutRepeats,
} from '../../node/protocol/index.ts';
import type { RolloutAnswer, TrialAnswer } from '../answer-types.ts';
import { offerDiagnosis } from '../commands/diagnose.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, exitCodes } from '../exit.ts';
import { safe, showNotes, terminalText } from '../output.ts';
import { showFailure } from './failure-lines.ts';

/** What a wait adds to the result of a command. A dry run has neither. */
export interface Awaited {
  readonly rollout?: RolloutAnswer;
  readonly trial_status?: TrialAnswer;
}

/** One failure comes last, with the program's error: the first of `app` on a member that `error` blames. */
export async function explainFailures(
  context: CommandContext,
  { rollout, trial_status: trial }: Awaited,
  error: unknown,
  app?: string,
): Promise<void> {
  const { io, output } = context;
  const isTerminal = io.stdout.isTTY === true;
  // Scripts read a piped standard output, so there the failures go to standard error.
  const shown = isTerminal ? output : { ...output, line: (text = '') => output.note(text) };
  const failures = [...(trial?.failures ?? []), ...(rollout?.brief?.failures ?? [])];
  const hasFailed =
    error instanceof CtlError && error.exitCode === exitCodes.unfollowed && !io.signal?.aborted;
  // Other members may fail with a release that this change does not concern.
  const blamed = ((hasFailed && error.details?.members) || []) as readonly string[];
  const candidates = failuresOn(blamed, failures);
  const main = candidates.find(({ failure }) => failure.app === app) ?? candidates[0];
  for (const failure of failures) if (failure !== main?.failure) showFailure(shown, failure);
  if (main === undefined) return;
  const { failure, member } = main;
  // The cause of a refusal says all, because no program has run.
  const isAllSaid = meaningOf(failure).isRefusal;
  const told = isAllSaid ? '' : await toldOutput(context, failure, member.fingerprint, trial);
  const mayAsk = !isAllSaid && (app !== undefined || failure.actions?.[0]?.command === 'diagnose');
  // A diagnosis must not end up in the log of a job, which more people can read. With `diagnose: true` the
  // report has this change's journal, and a diagnosis would add the errors of earlier releases.
  if (isTerminal && mayAsk && (told === '' || failure.has_diagnose_command))
    await offerDiagnosis(context, failure.app, member, `${failure.cause}\n${told}`);
  if (failure.app === app && rollout !== undefined && hasFailed && !error.details?.overtaken)
    output.note(`This release of ${app} stays published until a fix or a rollback.`);
  showFailure(shown, failure, told);
}

/**
 * For a wait that has printed its failures already. Returns the error of one of those members, which it
 * leaves out if that is `shownError`.
 */
export async function noteProgramError(
  context: CommandContext,
  answer: RolloutAnswer,
  labels: readonly string[],
  shownError?: string,
): Promise<string> {
  const { io, output } = context;
  const [main] = failuresOn(labels, answer.brief?.failures ?? []);
  if (main === undefined || output.json || io.signal?.aborted) return '';
  const told = await toldOutput(context, main.failure, main.member.fingerprint, undefined);
  if (told === '' || told === shownError || meaningOf(main.failure).isRefusal) return told;
  output.note(`${safe(main.failure.app)} on ${safe(main.member.label)}:`);
  for (const line of told.split('\n')) output.note(`    | ${line}`);
  return told;
}

/**
 * What the program printed on the first member of each failure. That output may be the only hint at how to
 * mend the failure.
 */
export async function programErrors(context: CommandContext, { brief, is_complete }: RolloutAnswer) {
  const errors = new Map<SharedFailure, string>();
  // Only the leader can read the outputs.
  if (!is_complete || context.io.signal?.aborted) return errors;
  for (const failure of brief?.failures ?? []) {
    const [member] = failure.members;
    if (member !== undefined && !meaningOf(failure).isRefusal)
      errors.set(failure, await toldOutput(context, failure, member.fingerprint, undefined));
  }
  return errors;
}

function failuresOn(labels: readonly string[], failures: readonly SharedFailure[]) {
  return failures.flatMap((failure) =>
    failure.members.filter(({ label }) => labels.includes(label)).map((member) => ({ failure, member })),
  );
}

/** Empty without `tell_leader`, and where the output only repeats the cause. */
async function toldOutput(
  { request, output }: CommandContext,
  { app, cause }: SharedFailure,
  member: string,
  trial: TrialAnswer | undefined,
): Promise<string> {
  try {
    const outputs =
      trial?.outputs?.toSorted(
        (left, right) => Number(right.fingerprint === member) - Number(left.fingerprint === member),
      ) ?? (await request('/grove/members/show', { member })).apps;
    const told = outputs.find((one) => one.app === app)?.output?.trim() ?? '';
    if (told.endsWith(cause)) return '';
    const excerpt = errorExcerpt(terminalText(told), reasonBytesMax, reasonLinesMax);
    return withoutRepeats(excerpt, cause);
  } catch (error) {
    if (!(error instanceof OperatorError || error instanceof CtlError)) throw error;
    showNotes(output, [`no output of ${app}: ${error.message}`]);
    return '';
  }
}
