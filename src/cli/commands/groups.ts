/** `grove group …`: named sets of members, which can have their own values. */

import type { CommandContext } from '../context.ts';
import type { CtlCommand, Run } from '../help.ts';
import { count, labelList, labelsOf, safe, shownAsJson } from '../output.ts';
import { finishChange } from '../rollouts/finish-change.ts';
import type { WaitOptions } from '../rollouts/rollout-watch.ts';
import { addChangeOptions, type ChangeOptions, changeParams, memberHelp } from './grove.ts';
import { addWaitOptions } from './rollout.ts';

export function addGroupCommands(grove: CtlCommand, run: Run): void {
  const group = grove.command('group').description('groups of members, which can have their own values');
  group
    .command('list')
    .description('every group, with its members and the params that it sets')
    .examples('')
    .action(run(list));
  const add = group
    .command('add')
    .description('put members into a group, which is made if it is new (leader only)')
    .argument('<group>', 'the name of the group; it must differ from every label')
    .argument('[member...]', memberHelp)
    .examples('north clinic-1 clinic-2');
  addGroupOptions(add).action(run(addMembers));
  const remove = group
    .command('remove')
    .description('take members out of a group, or remove the whole group (leader only)')
    .argument('<group>', 'the name of the group')
    .argument('[member...]', `${memberHelp} (default: the group itself)`)
    .examples('north clinic-2', 'north');
  addGroupOptions(remove).action(run(removeMembers));
  const move = group
    .command('move')
    .description('move members from one group to another, in one version (leader only)')
    .argument('<from>', 'the group that they leave')
    .argument('<to>', 'the group that they join')
    .argument('<member...>', memberHelp)
    .examples('north south clinic-2');
  addGroupOptions(move).action(run(moveMembers));
  const rename = group
    .command('rename')
    .description('give a group another name, with its values and tokens, in one version (leader only)')
    .argument('<group>', 'the name of the group')
    .argument('<name>', 'the new name')
    .examples('north northland');
  addGroupOptions(rename).action(run(renameGroup));
}

function addGroupOptions(command: CtlCommand): CtlCommand {
  return addChangeOptions(
    addWaitOptions(command.option('--dry-run', 'show what would change and publish nothing')),
  );
}

async function list({ request, output }: CommandContext): Promise<void> {
  const groups = await request('/grove/groups');
  if (shownAsJson(output, groups)) return;
  if (groups.length === 0) output.line('no groups: `seedling-ctl group add GROUP MEMBER…` makes one');
  for (const { name, members, params } of groups) {
    const labels = labelList(labelsOf(members), members.length);
    output.line(
      `${output.style.strong(safe(name))}  ${count(members.length, 'member')}${labels === '' ? '' : `: ${labels}`}`,
    );
    if (params.length > 0) output.line(`  sets ${labelList(params, params.length)}`);
  }
}

type GroupOptions = ChangeOptions & WaitOptions & { readonly dryRun?: true };

function groupParams(options: GroupOptions) {
  return { dry_run: options.dryRun, ...changeParams(options) };
}

async function addMembers(
  context: CommandContext,
  group: string,
  members: string[],
  options: GroupOptions,
): Promise<void> {
  const answer = await context.request('/grove/groups/add', { group, members, ...groupParams(options) });
  await finishChange(context, answer, options);
}

async function removeMembers(
  context: CommandContext,
  group: string,
  named: string[],
  options: GroupOptions,
): Promise<void> {
  const members = named.length === 0 ? undefined : named;
  const answer = await context.request('/grove/groups/remove', { group, members, ...groupParams(options) });
  await finishChange(context, answer, options);
}

async function moveMembers(
  context: CommandContext,
  from: string,
  to: string,
  members: string[],
  options: GroupOptions,
): Promise<void> {
  const answer = await context.request('/grove/groups/move', { from, to, members, ...groupParams(options) });
  await finishChange(context, answer, options);
}

async function renameGroup(
  context: CommandContext,
  group: string,
  name: string,
  options: GroupOptions,
): Promise<void> {
  const answer = await context.request('/grove/groups/rename', { group, name, ...groupParams(options) });
  await finishChange(context, answer, options);
}
