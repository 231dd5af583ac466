/** How a command that publishes ends, with or without `--wait`. */
import { Option } from 'commander';
import { targetOf, type WaitTarget } from '../../deploy/operate/wait/await-change.ts';
import { shownSeq, waitWarnings } from '../../deploy/operate/wait/wait-failures.ts';
import { timeoutDefaultSeconds } from '../../deploy/rollouts/rules/patience.ts';
import type { Json } from '../../node/protocol/types.ts';
import { unfollowedText } from '../../support/text/index.ts';
import type { PublishedAnswer } from '../answer-types.ts';
import { inTense, showChanges, showConcerned } from '../change-lines.ts';
import type { CommandContext } from '../context.ts';
import { secondsUpTo, showBakeTime } from '../durations.ts';
import { waitError } from '../exit.ts';
import type { CtlCommand } from '../help.ts';
import { labelsOf, showNotes, showWarnings, withMoreWarnings } from '../output.ts';
import { showTrial } from '../trials/trial-lines.ts';
import { explainFailures, noteProgramError } from './explain-failures.ts';
import { showSentences } from './rollout-sentences.ts';
import { type ShownRollout, type WaitOptions, watchChange } from './rollout-watch.ts';

const timeoutDaysMax = 1;

export function addWaitOptions(command: CtlCommand): CtlCommand {
  return command
    .option(
      '--wait',
      'wait until the members that the change concerns are up to date, or a trial has passed; exit code 4 when not, 6 when the rest wait for their windows',
    )
    .addOption(
      new Option(
        '--all',
        'with --wait: judge the whole grove, and wait for members that are off too',
      ).implies({ wait: true }),
    )
    .addOption(
      new Option(
        '--timeout <time>',
        `with --wait: at most this long, such as 90 or 15m (default: ${timeoutDefaultSeconds} seconds, plus the time that apps need; none for a trial)`,
      )
        .argParser(secondsUpTo(timeoutDaysMax))
        .implies({ wait: true }),
    );
}

/**
 * Prints the answer to a publish, and its notes. With `--wait` it first waits for the rollout, or for
 * `trial`, which by default is the trial that the publish began.
 */
export async function finishPublish(
  context: CommandContext,
  answer: Json,
  seq: number,
  options: WaitOptions & { readonly showOutcome?: () => void },
  warnings: readonly string[] = [],
  trial: number | null = (answer as PublishedAnswer).trial ?? null,
): Promise<void> {
  const { output } = context;
  showRemarks(context, answer as PublishedAnswer);
  options.showOutcome?.();
  const target = options.wait
    ? targetOf({ ...(answer as PublishedAnswer), seq }, options, trial ?? undefined)
    : {};
  return finishWait(context, target, options, (status, rollout, ofWait) => {
    if (trial !== null && status === null)
      output.line(`trial ${trial} runs, and only its members get the change: see seedling-ctl trial`);
    const waited = { ...(status !== null && { trial_status: status }), ...rollout };
    return withMoreWarnings({ ...(answer as object), ...waited }, [...warnings, ...ofWait]);
  });
}

/** What a dry run and a publish both say below their changes. */
export function showRemarks(context: CommandContext, answer: PublishedAnswer): void {
  showConcerned(context.output, answer);
  showBakeTime(context);
  showNotes(context.output, answer.notes ?? []);
}

/**
 * A change for a few members is confirmed before the others have reported, so the state of the grove is not
 * always its result.
 */
async function showEnd(context: CommandContext, ended: ShownRollout, warnings: readonly string[]) {
  const { output } = context;
  const { rollout: answer, end, awaited, shownError } = ended;
  if (end !== 'done') {
    showSentences(output, answer);
    showWarnings(output, warnings);
    if (!output.defersFailures) await noteProgramError(context, answer, labelsOf(awaited), shownError);
    return;
  }
  showWarnings(output, warnings);
  // A deploy and a rollback end with their own count of the members.
  if (answer.members.every(({ state }) => state === 'up-to-date'))
    showSentences(output, answer, output.defersFailures ? 'none' : 'last');
  else if (!output.defersFailures)
    output.line(
      output.style.good(`Version ${shownSeq(ended)} is confirmed by the reachable members that it concerns.`),
    );
}

/** The leader's warnings about a change. */
export function answerWarnings(answer: Pick<PublishedAnswer, 'unfollowed' | 'empty_required' | 'findings'>) {
  const { unfollowed = [], empty_required = [], findings = [] } = answer;
  return [...unfollowed.map(unfollowedText), ...empty_required, ...findings.map(({ message }) => message)];
}

/**
 * Waits, and prints the end. `resultOf` makes the output for `--json`. Its `status` is null unless a trial
 * was awaited.
 */
export async function finishWait(
  context: CommandContext,
  target: WaitTarget,
  options: WaitOptions,
  resultOf: (status: Json, rollout: { readonly rollout?: Json }, warnings: readonly string[]) => Json,
): Promise<void> {
  const { output } = context;
  const { version, tried, promotion, failure } = await watchChange(context, target, options, {
    trialBegins: (before) => showWarnings(output, waitWarnings(before, 'this version')),
    async trialEnded({ trial, end, failure }) {
      const hasPassed = end === 'done' || (end === 'unpromoted' && trial.state === 'passed');
      showTrial(
        { ...output, defersFailures: true },
        hasPassed ? { ...trial, waves: [], members: [] } : trial,
      );
      if (!output.defersFailures && !output.json)
        await explainFailures(context, { trial_status: trial }, failure && waitError(failure));
    },
  });
  const ofVersion = waitWarnings(version, 'this version');
  const ofPromotion = waitWarnings(promotion, 'the promotion');
  const last = tried === null ? version : promotion;
  const rollout = last === null ? {} : { rollout: last.rollout };
  output.result(resultOf(tried?.trial ?? null, rollout, [...ofVersion, ...ofPromotion]));
  if (last !== null && !output.json) await showEnd(context, last, tried === null ? ofVersion : ofPromotion);
  if (failure !== null) throw failure;
}

type FinishOptions = WaitOptions & { readonly dryRun?: true };

/** The end of a command that prints its changes as the history does. */
export async function finishChange(
  context: CommandContext,
  answer: PublishedAnswer,
  options: FinishOptions,
): Promise<void> {
  const { changes = [] } = answer;
  showChanges(context.output, inTense(changes, options));
  if (changes.length === 0) context.output.line('nothing differs: nothing published');
  await finishShown(context, answer, options, changes.length > 0 && `published as version ${answer.seq}`);
}

/** For a change whose lines are printed already. A dry run leaves out the line `outcome`. */
export async function finishShown(
  context: CommandContext,
  answer: PublishedAnswer,
  options: FinishOptions,
  outcome: string | false,
): Promise<void> {
  const { output } = context;
  const warnings = answerWarnings(answer);
  showWarnings(output, warnings);
  if (options.dryRun === true) {
    showRemarks(context, answer);
    return output.result(withMoreWarnings(answer, warnings));
  }
  if (outcome) output.line(outcome);
  await finishPublish(context, answer, answer.seq, options, warnings);
}
