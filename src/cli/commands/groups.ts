/** `grove group …`: named sets of members, which can have their own values. */

import type { Command } from 'commander';
import type { AnswerOf } from '../../operator/index.ts';
import { showChanges } from '../change-lines.ts';
import type { CommandContext } from '../context.ts';
import { example, type Run } from '../help.ts';
import { count, labelList, safe } from '../output.ts';
import { addChangeOptions, type ChangeOptions, changeParams, memberHelp } from './grove.ts';
import { addWaitOptions, finishPublish, type WaitOptions } from './rollout.ts';

export function addGroupCommands(grove: Command, run: Run): void {
  const group = grove.command('group').description('groups of members, which can have their own values');
  group
    .command('list')
    .description('every group, with its members and the params that it sets')
    .addHelpText('after', example('seedling-ctl grove group list'))
    .action(run(list));
  const add = group
    .command('add')
    .description('put members into a group, which is made if it is new (leader only)')
    .argument('<group>', 'its name, which no member has as its label')
    .argument('[member...]', memberHelp)
    .addHelpText('after', example('seedling-ctl grove group add north clinic-1 clinic-2'));
  addChangeOptions(addWaitOptions(add)).action(run(addMembers));
  const remove = group
    .command('remove')
    .description('take members out of a group, or remove the whole group (leader only)')
    .argument('<group>', 'its name')
    .argument('[member...]', `${memberHelp} (default: the group itself)`)
    .addHelpText(
      'after',
      example('seedling-ctl grove group remove north clinic-2', 'seedling-ctl grove group remove north'),
    );
  addChangeOptions(addWaitOptions(remove)).action(run(removeMembers));
}

// i[impl ctl.groups]
async function list({ request, output }: CommandContext): Promise<void> {
  const groups = await request('/grove/groups');
  output.result(groups);
  if (output.json) return;
  if (groups.length === 0) output.line('no groups: `seedling-ctl grove group add GROUP MEMBER…` makes one');
  for (const { name, members, params } of groups) {
    const labels = labelList(
      members.map(({ label }) => label),
      members.length,
    );
    output.line(
      `${output.style.strong(safe(name))}  ${count(members.length, 'member')}${labels === '' ? '' : `: ${labels}`}`,
    );
    if (params.length > 0) output.line(`  sets ${labelList(params, params.length)}`);
  }
}

type GroupOptions = ChangeOptions & WaitOptions;

async function addMembers(
  context: CommandContext,
  group: string,
  members: string[],
  options: GroupOptions,
): Promise<void> {
  const answer = await context.request('/grove/groups/add', { group, members, ...changeParams(options) });
  await finish(context, answer, options);
}

async function removeMembers(
  context: CommandContext,
  group: string,
  named: string[],
  options: GroupOptions,
): Promise<void> {
  const members = named.length === 0 ? undefined : named;
  const answer = await context.request('/grove/groups/remove', { group, members, ...changeParams(options) });
  await finish(context, answer, options);
}

function finish(
  context: CommandContext,
  answer: AnswerOf<'/grove/groups/add'>,
  options: GroupOptions,
): Promise<void> {
  const { seq, changes } = answer;
  showChanges(context.output, changes);
  context.output.line(
    changes.length === 0 ? 'nothing differs: nothing published' : `published as version ${seq}`,
  );
  return finishPublish(context, answer, seq, options);
}
