/** `grove standby …` and `hand-over`: the leader says who leads next. */
import type { CommandContext } from '../context.ts';
import type { CtlCommand, Run } from '../help.ts';
import { safe, short, showNotes, shownAsJson, showTable } from '../output.ts';
import { addChangeOptions, type ChangeCommandOptions, changeParams, memberHelp } from './grove.ts';
import { type RecoveryOption, recoveryFor, tellUnheard } from './recovery-key.ts';

export function addNextLeaderCommands(grove: CtlCommand, run: Run): void {
  addStandbyCommands(grove, run);
  const handOver = grove
    .command('hand-over')
    .description('make another member the leader (leader only)')
    .argument('<member>', memberHelp)
    .option(
      '--recovery-key <file>',
      'also end the right of this node, and of all earlier leaders, to lead again',
    )
    .examples('clinic-7');
  addChangeOptions(handOver).action(run(handOverTo));
}

function addStandbyCommands(grove: CtlCommand, run: Run): void {
  const standby = grove.command('standby').description('members that may take over when the leader is lost');
  const ofMember = (name: string, about: string) =>
    addChangeOptions(
      standby.command(name).description(about).argument('<member>', memberHelp).examples('clinic-7'),
    );
  ofMember('add', 'let a member take over (leader only)').action(run(addStandby));
  ofMember('remove', 'stop a member from taking over (leader only)').action(run(removeStandby));
  const none = standby
    .command('none')
    .description('declare that the grove needs no standby (leader only)')
    .examples('');
  addChangeOptions(none).action(run(noStandby));
  standby
    .command('list')
    .description('the standbys, in the order in which they may take over')
    .examples('')
    .action(run(listStandbys));
}

async function addStandby(
  context: CommandContext,
  member: string,
  options: ChangeCommandOptions,
): Promise<void> {
  const { request, output } = context;
  const answer = await request('/grove/standby/add', { member, ...changeParams(options) });
  if (shownAsJson(output, answer)) return;
  output.line(`${safe(member)} may take over: version ${answer.seq}`);
  output.line('if this machine is lost, run there: seedling-ctl take-over');
  showNotes(output, answer.notes ?? []);
}

async function removeStandby(
  context: CommandContext,
  member: string,
  options: ChangeCommandOptions,
): Promise<void> {
  const { request, output } = context;
  const answer = await request('/grove/standby/remove', { member, ...changeParams(options) });
  if (shownAsJson(output, answer)) return;
  output.line(`${safe(member)} cannot take over any more: version ${answer.seq}`);
  showNotes(output, answer.notes ?? []);
  await tellUnheard(context, 'if the former standby took over among them meanwhile, its versions are lost');
}

async function noStandby({ request, output }: CommandContext, options: ChangeCommandOptions): Promise<void> {
  const answer = await request('/grove/standby/none', changeParams(options));
  output.result(answer);
  showNotes(output, answer.notes ?? []);
  output.line('nobody takes over: without this machine nothing can be published');
}

async function listStandbys({ request, output }: CommandContext): Promise<void> {
  const answer = await request('/grove/standby/list');
  if (shownAsJson(output, answer)) return;
  const { standbys, recovery_key } = answer;
  const rows = standbys.map(({ rank, label, fingerprint }) => [
    String(rank),
    label ?? '-',
    short(fingerprint),
  ]);
  if (rows.length === 0) output.line('nobody may take over');
  else showTable(output, ['ORDER', 'LABEL', 'FINGERPRINT'], rows);
  for (const key of answer.can_still_lead ?? []) {
    const right = key.why === 'former-leader' ? 'as a former leader' : 'with the grant of an earlier leader';
    const state = key.is_member ? '' : key.is_destroyed ? ', destroyed' : ', revoked';
    output.line(
      `until a recovery, ${safe(key.label ?? '-')} (${short(key.fingerprint)}${state}) can take over ${right}`,
    );
  }
  if (recovery_key === null)
    output.note('this grove has no recovery key: `seedling-ctl recovery-key create FILE` makes one');
}

async function handOverTo(
  context: CommandContext,
  member: string,
  options: ChangeCommandOptions & RecoveryOption,
): Promise<void> {
  const { request, output } = context;
  const recovery = await recoveryFor(context, options, member);
  const answer = await request('/grove/hand-over', {
    member,
    ...changeParams(options),
    recovery,
  });
  if (shownAsJson(output, answer)) return;
  output.line(`${safe(member)} leads as soon as it has heard of it: version ${answer.seq}`);
  showNotes(output, answer.notes ?? []);
  if (recovery === undefined)
    output.line(
      'the key of this node can still take the grove back; if it may be stolen, use --recovery-key FILE',
    );
}
