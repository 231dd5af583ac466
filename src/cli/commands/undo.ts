/**
 * `undo`: one version taken back. `grove revert`: the params of a version, back in force. `grove undone` and
 * `dismiss`: changes that were lost.
 */

import { InvalidArgumentError } from 'commander';
import type { AnswerOf } from '../../daemon/methods/index.ts';
import { appOfParam, ctlStep, isName } from '../../node/protocol/index.ts';
import { showApplied } from '../apply/show-applied.ts';
import { inTense, levelText } from '../change-lines.ts';
import type { CommandContext } from '../context.ts';
import { type CtlCommand, collectOption, type Run } from '../help.ts';
import { count, type Output, safe, showNotes, shownAsJson, showWarnings } from '../output.ts';
import { addPublishOptions, type PublishCommandOptions } from '../publish-options.ts';
import { goBack } from '../releases/going-back.ts';
import { finishChange, finishShown } from '../rollouts/finish-publish.ts';
import { type VersionName, versionName, versionParams } from '../version-name.ts';
import { wholeNumber } from './grove.ts';

function advisingRollback<Version>(parse: (text: string) => Version): (text: string) => Version {
  return (text) => {
    try {
      return parse(text);
    } catch (error) {
      if (!(error instanceof InvalidArgumentError) || !isName(text)) throw error;
      const rollback = ctlStep('apps rollback', appOfParam(text) ?? text).text;
      throw new InvalidArgumentError(`${error.message} An app goes back with ${rollback}.`);
    }
  };
}

async function undoVersion(
  context: CommandContext,
  seq: number | undefined,
  options: PublishCommandOptions,
): Promise<void> {
  const answer = await goBack(context, options, (publishing) =>
    context.request('/grove/undo', { seq, ...publishing }),
  );
  context.output.line(`undo of version ${answer.undone}:`);
  await finishChange(context, answer, options);
}

export function addUndoCommands(grove: CtlCommand, run: Run): void {
  const undo = grove
    .command('undo')
    .description('undo (roll back) what one version changed, and nothing else (leader only)')
    .argument(
      '[version]',
      'the version, as `history` shows it (default: the newest that a person made)',
      advisingRollback(wholeNumber),
    )
    .option('--dry-run', 'show what would change and publish nothing');
  addPublishOptions(undo.examples('--wait', '19 --dry-run')).action(run(undoVersion));
  const revert = grove
    .command('revert')
    .description('roll back to the values of an earlier version (leader only)')
    .argument(
      '<version>',
      'the version, or the hash of a set-aside one, as `history` shows them',
      advisingRollback(versionName),
    )
    .argument('[param...]', 'only these params (default: all; params that came later are unset)')
    .option(
      '--on <member|group>',
      'only the values that are set for this member or group (repeatable)',
      collectOption,
    )
    .option('--on-all', 'only the values that are set for the whole grove, and those of --on')
    .option('--groups', 'put back the members of the groups too')
    .option('--secrets', 'put back the secrets too, as far as this node can open them')
    .option('--dry-run', 'show what would change and publish nothing')
    .examples('12 --dry-run', '12 greeting', '12 --secrets --wait');
  addPublishOptions(revert).action(run(revertParams));
  grove
    .command('undone')
    .description('changes that members had, and that were lost in a takeover or a restore (leader only)')
    .examples('')
    .action(run(listUndone));
  grove
    .command('dismiss')
    .description(
      'accept a loss: the changes and revocations of a version, or what a healed member lost (leader only); or keep what a revoked key made',
    )
    .argument('<hash>', 'the hash of the version, the loss or the key, as `status` shows it')
    .examples('3fa2b1c409de')
    .action(run(dismiss));
}

interface RevertOptions extends PublishCommandOptions {
  readonly on?: string[];
  readonly onAll?: true;
  readonly groups?: true;
  readonly secrets?: true;
}

async function revertParams(
  context: CommandContext,
  version: VersionName,
  names: readonly string[],
  options: RevertOptions,
): Promise<void> {
  const current = context.output.json ? [] : await context.request('/grove/params');
  const reverted = await goBack(context, options, (publishing) =>
    context.request('/grove/revert', {
      ...versionParams(version),
      names: names.length === 0 ? undefined : names,
      on: options.on,
      on_all: options.onAll,
      secrets: options.secrets,
      groups: options.groups,
      ...publishing,
    }),
  );
  const { output } = context;
  const answer = showPromotionFirst(output, reverted);
  const { seq, changes } = answer;
  if (changes.length === 0) output.line('nothing differs');
  else showApplied(output, inTense(changes, options), current);
  showSecretsLeft(output, answer, version);
  const published = changes.filter(({ change }) => !change.startsWith('trial-')).length;
  await finishShown(
    context,
    answer,
    options,
    published > 0 && `published ${count(published, 'change')} as version ${seq}`,
  );
}

/**
 * The operator may have meant another version, and must read that before a long list of changes. Returns what
 * is left to show.
 */
function showPromotionFirst(output: Output, answer: AnswerOf<'/grove/revert'>): AnswerOf<'/grove/revert'> {
  const { promoted_seq, notes = [] } = answer;
  if (output.json || promoted_seq === undefined) return answer;
  showNotes(output, notes.slice(0, 1));
  return { ...answer, notes: notes.slice(1) };
}

/** A certificate that goes back without its key breaks a site, so every secret that stays is named. */
function showSecretsLeft(output: Output, answer: AnswerOf<'/grove/revert'>, version: VersionName): void {
  const [changed = [], restored = [], unreadable = []] = [
    answer.secrets_changed,
    answer.secrets_restored,
    answer.secrets_unreadable,
  ].map((places = []) => places.map((place) => `${place.name} of ${levelText(place)}`));
  const advice = (secret: string) =>
    unreadable.includes(secret)
      ? 'this node cannot open its earlier value: set it again'
      : '--secrets reverts it too';
  const left = changed.filter((secret) => !restored.includes(secret));
  showWarnings(
    output,
    left.map(
      (secret) =>
        `the secret ${secret} changed since version ${version}, and stays as it is now; ${advice(secret)}`,
    ),
  );
}

async function listUndone({ request, output }: CommandContext): Promise<void> {
  const versions = await request('/grove/undone');
  if (shownAsJson(output, versions)) return;
  if (versions.length === 0) output.line('no change is known to be lost');
  for (const version of versions) {
    const { seq, hash, is_verified, members_back, members_lost, values, groups, trials } = version;
    output.line(`${output.style.strong(`version ${seq}`)}  ${safe(hash)}`);
    if (!is_verified) output.line('  a member says that it had this version, and has not shown it');
    if (version.is_base_unknown)
      output.line(`  the leader cannot tell which changes are undone: see \`payload --seq ${safe(hash)}\``);
    for (const { label } of members_back) output.line(`  revoked, and a member again: ${safe(label)}`);
    for (const { label } of members_lost) output.line(`  invited or renamed: ${safe(label)}`);
    for (const { label } of version.standbys_back) output.line(`  removed as a standby: ${safe(label)}`);
    for (const { label } of version.standbys_lost) output.line(`  added as a standby: ${safe(label)}`);
    for (const { name, secret, member, group = member?.label } of values)
      output.line(
        `  ${secret ? 'secret' : 'param'} ${safe(name)}${group === undefined ? '' : ` on ${safe(group)}`}`,
      );
    for (const { label, change, group } of groups)
      output.line(`  ${safe(label)} ${safe(change)} the group ${safe(group)}`);
    for (const { trial, change } of trials) output.line(`  trial ${trial} ${safe(change)}`);
  }
}

async function dismiss({ request, output }: CommandContext, hash: string): Promise<void> {
  const answer = await request('/grove/undone/dismiss', { hash: hash.toLowerCase() });
  if (shownAsJson(output, answer)) return;
  if (answer.key !== undefined) output.line(`the keys and tokens that ${safe(answer.key)} made stay`);
  else if (answer.member === undefined)
    output.line(`the grove stays without the changes of version ${answer.seq}`);
  else output.line(`the healing of ${answer.member} is dismissed`);
}
