/** `grove revoke`: removes members, and says what the removal does not end. */
import type { CommandContext } from '../context.ts';
import type { CtlCommand, Run } from '../help.ts';
import { count, labelList, labelsOf, named, safe, showNotes, shownAsJson } from '../output.ts';
import { addChangeOptions, type ChangeCommandOptions, changeParams, memberHelp } from './grove.ts';
import { type RecoveryOption, recoveryFor } from './recovery-key.ts';

export function addRevokeCommand(grove: CtlCommand, run: Run): void {
  const revoke = grove
    .command('revoke')
    .description(
      'revoke members in one version: they get no later one, and their own values are dropped (leader only)',
    )
    .argument('<member...>', memberHelp)
    .option(
      '--recovery-key <file>',
      'also end the right of its key to lead, if it was a leader or an earlier standby',
    )
    .option('--keep-token', 'do not withdraw the token that the member joined with')
    .option('--destroyed', 'its machine is destroyed, so that nobody can lead with its key')
    .examples('clinic-7 clinic-8', 'head-office --recovery-key /media/stick/grove.key');
  addChangeOptions(revoke).action(run(revokeMember));
}

// g[impl removal.revoke]
async function revokeMember(
  context: CommandContext,
  [member = '', ...others]: readonly string[],
  options: ChangeCommandOptions & RecoveryOption & { readonly destroyed?: true; readonly keepToken?: true },
): Promise<void> {
  const { request, output } = context;
  const recovery = await recoveryFor(context, options, null);
  const answer = await request('/grove/revoke', {
    fingerprint: member,
    others: others.length === 0 ? undefined : others,
    recovery,
    keep_token: options.keepToken,
    destroyed: options.destroyed,
    ...changeParams(options),
  });
  if (shownAsJson(output, answer)) return;
  const { seq, members_count, recovered, can_still_lead, is_destroyed } = answer;
  const several = others.length === 0 ? undefined : answer.revoked;
  const who = several === undefined ? named(member) : labelList(labelsOf(several));
  output.line(`revoked ${who}: ${count(members_count, 'member')} left, version ${seq}`);
  showNotes(output, answer.notes ?? []);
  if (recovered)
    output.line('recovered the grove: no former leader and no earlier standby can lead it any more');
  const keys = several?.map((one) => ({ key: `the key of ${safe(one.label)}`, why: one.can_still_lead })) ?? [
    { key: 'its key', why: is_destroyed ? undefined : can_still_lead },
  ];
  for (const { key, why } of keys.filter((one) => one.why !== undefined)) {
    const right = why === 'former-leader' ? 'as a former leader' : 'with the grant of an earlier leader';
    output.line(
      `${key} can still take the grove ${right}. Only a recovery ends that: run this command again${several ? ' for that key alone,' : ''} with --recovery-key FILE (\`recovery-key create FILE\` makes the key), or with --destroyed if the machine is destroyed`,
    );
  }
}
