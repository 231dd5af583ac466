/**
 * A job that tries a file ends with 4 in the run that brings a value which nobody can confirm, and not again.
 * Otherwise one site that is off for a month would keep every commit red, and a real failure would go
 * unnoticed among them. A value behind a freeze fails every run: its members are there, and nothing publishes
 * it when the freeze ends.
 */

import type { AskedValue } from '../../deploy/operate/contract/publish-results.ts';
import { appliedValues } from '../../deploy/operate/fleet/asked-values.ts';
import { leftOutFailure } from '../../deploy/operate/wait/wait-failures.ts';
import type { PlannedRequest } from '../../settings/index.ts';
import type { PublishedAnswer } from '../answer-types.ts';
import type { CommandContext } from '../context.ts';
import { waitError, windowsLeftBy } from '../exit.ts';
import type { PublishCommandOptions } from '../publish-options.ts';
import { askAbsent } from './absent-members.ts';

type Answer = Pick<PublishedAnswer, 'left_out'> & { readonly changes: readonly unknown[] };

/**
 * The values that `--wait` judges if nothing was published: none if the trial leaves out the file's other
 * changes. The values of absent members never count.
 */
export async function awaitedValues(
  context: CommandContext,
  request: PlannedRequest,
  { changes, left_out = [] }: Answer,
  { tryOn, wait, all }: PublishCommandOptions,
): Promise<readonly AskedValue[]> {
  const values = appliedValues(request, { left_out });
  if (changes.length > 0 || tryOn === undefined || wait !== true || all === true) return values;
  if (left_out.length > 0) return [];
  const away = await askAbsent(context);
  return values.filter(({ on = '' }) => !away.has(on));
}

/** Awaits the rest of the file, and replaces its exit code 0 or 6 if a value was left out. */
export async function failIfLeftOut(answer: Answer, awaitRest: () => Promise<void>): Promise<void> {
  const failure = leftOutFailure(answer, await windowsLeftBy(awaitRest()));
  if (failure !== null) throw waitError(failure);
}
