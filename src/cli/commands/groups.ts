/** `grove group …`: named sets of members, which can have their own values. */

import type { RequestOf } from '../../daemon/methods/index.ts';
import type { PublishedAnswer } from '../answer-types.ts';
import type { CommandContext } from '../context.ts';
import type { CtlCommand, Run } from '../help.ts';
import { count, labelList, labelsOf, safe, shownAsJson } from '../output.ts';
import { addWaitOptions, finishChange } from '../rollouts/finish-publish.ts';
import type { WaitOptions } from '../rollouts/rollout-watch.ts';
import { addChangeOptions, type ChangeCommandOptions, changeParams, memberHelp } from './grove.ts';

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
  addGroupOptions(add).action(
    run((context, group: string, members: string[]) =>
      change(context, '/grove/groups/add', { group, members }),
    ),
  );
  const remove = group
    .command('remove')
    .description('take members out of a group, or remove the whole group (leader only)')
    .argument('<group>', 'the name of the group')
    .argument('[member...]', `${memberHelp} (default: the group itself)`)
    .examples('north clinic-2', 'north');
  addGroupOptions(remove).action(
    run((context, group: string, named: string[]) =>
      change(context, '/grove/groups/remove', { group, members: named.length === 0 ? undefined : named }),
    ),
  );
  const move = group
    .command('move')
    .description('move members from one group to another, in one version (leader only)')
    .argument('<from>', 'the group that they leave')
    .argument('<to>', 'the group that they join')
    .argument('<member...>', memberHelp)
    .examples('north south clinic-2');
  addGroupOptions(move).action(
    run((context, from: string, to: string, members: string[]) =>
      change(context, '/grove/groups/move', { from, to, members }),
    ),
  );
  const rename = group
    .command('rename')
    .description('give a group another name, with its values and tokens, in one version (leader only)')
    .argument('<group>', 'the name of the group')
    .argument('<name>', 'the new name')
    .examples('north northland');
  addGroupOptions(rename).action(
    run((context, group: string, name: string) => change(context, '/grove/groups/rename', { group, name })),
  );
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

async function change<Method extends `/grove/groups/${'add' | 'remove' | 'move' | 'rename'}`>(
  context: CommandContext,
  method: Method,
  fields: RequestOf<Method>,
): Promise<void> {
  const options = context.options as ChangeCommandOptions & WaitOptions & { readonly dryRun?: true };
  const params = { ...(fields as object), dry_run: options.dryRun, ...changeParams(options) };
  const answer = await context.request<string>(method, params);
  await finishChange(context, answer as PublishedAnswer, options);
}
