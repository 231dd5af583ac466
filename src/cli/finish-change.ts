/** The end of a command that prints its changes as the history does. */
import type { PublishedAnswer } from './answer-types.ts';
import { inTense, showChanges, showConcerned } from './change-lines.ts';
import { answerWarnings, finishPublish, type WaitOptions } from './commands/rollout.ts';
import type { CommandContext } from './context.ts';
import { showBakeTime } from './durations.ts';
import { showNotes, showWarnings, withMoreWarnings } from './output.ts';

export async function finishChange(
  context: CommandContext,
  answer: PublishedAnswer,
  options: WaitOptions & { readonly dryRun?: true },
): Promise<void> {
  const { output } = context;
  const { seq, changes = [], notes = [] } = answer;
  showChanges(output, inTense(changes, options));
  if (changes.length === 0) output.line('nothing differs: nothing published');
  const warnings = answerWarnings(answer);
  showWarnings(output, warnings);
  if (options.dryRun === true) {
    showConcerned(output, answer);
    showBakeTime(context);
    showNotes(output, notes);
    return output.result(withMoreWarnings(answer, warnings));
  }
  if (changes.length > 0) output.line(`published as version ${seq}`);
  await finishPublish(context, answer, seq, options, warnings);
}
