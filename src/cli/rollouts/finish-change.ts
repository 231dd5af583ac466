/** The end of a command that prints its changes as the history does. */

import type { PublishedAnswer } from '../answer-types.ts';
import { inTense, showChanges } from '../change-lines.ts';
import { answerWarnings, finishPublish, showRemarks } from '../commands/rollout.ts';
import type { CommandContext } from '../context.ts';
import { showWarnings, withMoreWarnings } from '../output.ts';
import type { WaitOptions } from './rollout-watch.ts';

type ChangeOptions = WaitOptions & { readonly dryRun?: true };

export async function finishChange(
  context: CommandContext,
  answer: PublishedAnswer,
  options: ChangeOptions,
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
  options: ChangeOptions,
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
