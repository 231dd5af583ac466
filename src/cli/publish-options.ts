/** The options of every command that publishes values: trying a change first, its message, and waiting for it. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import type { RequestOf } from '../operator/index.ts';
import { addChangeOptions, type ChangeOptions, changeParams } from './commands/grove.ts';
import { addWaitOptions, type WaitOptions } from './commands/rollout.ts';
import type { CommandContext } from './context.ts';
import { secondsUpTo } from './durations.ts';
import { usageError } from './exit.ts';

export interface PublishOptions extends ChangeOptions, WaitOptions {
  /** The text of each `--try-on`. */
  readonly tryOn?: readonly string[];
  /** Seconds. */
  readonly bake?: number;
  readonly promote?: true;
}

/** The node has the real limit. */
const bakeDaysMax = 366;

export function addPublishOptions(command: Command): Command {
  command
    .addOption(
      new Option(
        '--try-on <member|group,...>',
        'try the change on these members or groups first, or on this number of members',
      ).argParser(withNames),
    )
    .addOption(bakeOption('with --try-on: how long the members must stay healthy, such as 10m (default: 5m)'))
    .option('--promote', 'with --try-on: give the change to everybody when the trial has passed');
  return addChangeOptions(addWaitOptions(command));
}

export function bakeOption(description: string): Option {
  return new Option('--bake <time>', description).argParser((text) =>
    Math.ceil(secondsUpTo(bakeDaysMax)(text)),
  );
}

/** An empty variable in a script must not turn a trial into a change for everybody. */
function withNames(text: string, earlier: readonly string[] = []): readonly string[] {
  if (namesIn(text).length === 0)
    throw new InvalidArgumentError('It must name members, a group, or a number.');
  return [...earlier, text];
}

// i[impl ctl.try-on]
/** The fields of a request for these options. */
export async function publishParams(
  { request }: Pick<CommandContext, 'request'>,
  options: PublishOptions,
): Promise<Omit<RequestOf<'/grove/params/unset'>, 'name' | 'on' | 'dry_run'>> {
  const { tryOn, bake, promote } = options;
  if (tryOn !== undefined)
    return { try_on: await triedOn(request, tryOn), bake_secs: bake, promote, ...changeParams(options) };
  if (bake === undefined && promote === undefined) return changeParams(options);
  const flag = bake === undefined ? '--promote' : '--bake';
  throw usageError(`${flag} is for a trial: add --try-on with members, a group, or a number`);
}

async function triedOn(
  request: CommandContext['request'],
  texts: readonly string[],
): Promise<number | readonly string[]> {
  const [first = ''] = texts;
  if (texts.length === 1 && /^\s*[0-9]+\s*$/.test(first)) return Number(first);
  // A label such as "Clinic 7, Nelson" is one name.
  const members = texts.some((text) => text.includes(',')) ? await request('/grove/members') : [];
  const labels = new Set(members.map(({ label }) => label.toLowerCase()));
  return texts.flatMap((text) => (labels.has(text.toLowerCase()) ? [text] : namesIn(text)));
}

/** The names in a list with commas. */
export function namesIn(text: string): readonly string[] {
  return text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
}
