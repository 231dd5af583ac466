/**
 * A job that tries a file ends with 4 in the run that brings a value which nobody can confirm, and not again. Otherwise one site that is
 * off for a month would keep every commit red, and a real failure would go unnoticed among them.
 * A value behind a freeze fails every run: its members are there, and nothing publishes it when the freeze ends.
 */
import type { PlannedRequest } from '../../settings/index.ts';
import type { PublishedAnswer } from '../answer-types.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, exitCodes, windowsLeftBy } from '../exit.ts';
import { labelList } from '../output.ts';
import type { PublishOptions } from '../publish-options.ts';
import { askAbsent } from './absent-members.ts';

type Answer = Pick<PublishedAnswer, 'left_out'> & { readonly changes: readonly unknown[] };

// i[impl ctl.unconfirmed-once]
/** The values that `--wait` judges if nothing was published: none if the trial leaves out the file's other changes. The values of absent members never count. */
export async function awaitedValues(
  context: CommandContext,
  values: PlannedRequest['set'],
  { changes, left_out = [] }: Answer,
  { tryOn, wait, all }: PublishOptions,
): Promise<PlannedRequest['set']> {
  if (changes.length > 0 || tryOn === undefined || wait !== true || all === true) return values;
  if (left_out.length > 0) return [];
  const away = await askAbsent(context);
  return values.filter(({ on = '' }) => !away.has(on));
}

// i[impl ctl.unconfirmed-once]
export function failIfLeftOut({ left_out = [] }: Answer): void {
  const fresh = left_out.filter(({ is_new }) => is_new);
  if (fresh.length === 0) return;
  const message = `not published, because no reachable member can try it: ${namesOf(fresh)}. Later runs only note this, and try it when a member is back`;
  throw new CtlError(exitCodes.unfollowed, 'left_out', message, { details: { left_out: fresh } });
}

// i[impl ctl.green-is-published]
/** Awaits the rest of the file, and replaces its exit code 0 or 6 if a value was left out for a freeze. */
export async function failIfFrozen({ left_out = [] }: Answer, awaitRest: () => Promise<void>): Promise<void> {
  const frozen = left_out.filter(({ is_frozen }) => is_frozen);
  if (frozen.length === 0) return awaitRest();
  const waiting = await windowsLeftBy(awaitRest());
  const ofRest = waiting === null ? '' : `. For the rest, ${waiting.message}`;
  const message = `not published, because only frozen members could try it: ${namesOf(frozen)}. Run this again when their hours are no longer "never", or take that change out of the file${ofRest}`;
  throw new CtlError(exitCodes.unfollowed, 'left_out', message, { details: { left_out: frozen } });
}

function namesOf(places: NonNullable<Answer['left_out']>): string {
  return labelList(places.map(({ name, group }) => (group === undefined ? name : `${name} on ${group}`)));
}
