/** The last lines of a failed deploy, rollback or trial: what failed where, the program's own error, and the next step. */
import { OperatorError, type SharedFailure } from '../../operator/index.ts';
import { errorExcerpt, reasonBytesMax } from '../../protocol/index.ts';
import type { RolloutAnswer, TrialAnswer } from '../answer-types.ts';
import { offerDiagnosis } from '../commands/diagnose.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, exitCodes } from '../exit.ts';
import { showFailure } from '../failure-lines.ts';
import { showNotes, terminalText } from '../output.ts';

/** What a wait adds to the result of a command. A dry run has neither. */
export interface Awaited {
  readonly rollout?: RolloutAnswer;
  readonly trial_status?: TrialAnswer;
}

/** With the advice and the command's error, this fits a screen of 24 lines. */
const printedLinesMax = 6;

// i[impl deploy.diagnosis]
/** One failure comes last, with the program's error: the first of `app` on a member that `error` blames. */
export async function explainFailures(
  context: CommandContext,
  { rollout, trial_status: trial }: Awaited,
  error: unknown,
  app?: string,
): Promise<void> {
  const { io, output } = context;
  const isTerminal = output.style.terminal !== undefined;
  // Scripts read a piped standard output, so there the failures go to standard error.
  const shown = isTerminal ? output : { ...output, line: (text = '') => output.note(text) };
  const failures = [...(trial?.failures ?? []), ...(rollout?.brief?.failures ?? [])];
  const hasFailed =
    error instanceof CtlError && error.exitCode === exitCodes.unfollowed && !io.signal?.aborted;
  // Other members may fail with a release that this change does not concern.
  const blamed = ((hasFailed && error.details?.members) || []) as readonly string[];
  const candidates = failures.flatMap((failure) =>
    failure.members.filter(({ label }) => blamed.includes(label)).map((member) => ({ failure, member })),
  );
  const main = candidates.find(({ failure }) => failure.app === app) ?? candidates[0];
  for (const failure of failures) if (failure !== main?.failure) showFailure(shown, failure);
  if (main === undefined) return;
  const { failure, member } = main;
  const told = await toldOutput(context, failure, member.fingerprint, trial);
  // A diagnosis must not end up in the log of a job, which more people can read. It can also have the errors of earlier releases.
  if (isTerminal && (app !== undefined || failure.actions?.[0]?.command === 'diagnose') && told === '')
    await offerDiagnosis(context, failure.app, member);
  showFailure(shown, failure, errorExcerpt(terminalText(told), reasonBytesMax, printedLinesMax));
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
    return told.endsWith(cause) ? '' : told;
  } catch (error) {
    if (!(error instanceof OperatorError || error instanceof CtlError)) throw error;
    showNotes(output, [`no output of ${app}: ${error.message}`]);
    return '';
  }
}
