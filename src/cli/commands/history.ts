/** `grove history` and `grove payload`: print published versions. */
import { type Command, Option } from 'commander';
import type * as z from 'zod';
import type { Json } from '../../protocol/types.ts';
import { historyAnswer, payloadAnswer, read } from '../answers.ts';
import type { CommandContext } from '../context.ts';
import { example, type Run } from '../help.ts';
import { type Output, safe, short } from '../output.ts';
import { valueChange } from '../value-change.ts';
import { type VersionName, versionName, versionParams } from '../version-name.ts';
import { wholeNumber } from './grove.ts';

export function addHistoryCommands(grove: Command, run: Run): void {
  grove
    .command('history')
    .description('the published versions, newest first, and what each changed')
    .addOption(new Option('--limit <n>', 'at most this many').argParser(wholeNumber))
    .addOption(new Option('--before <seq>', 'only versions before this one').argParser(wholeNumber))
    .addHelpText('after', example('seedling-ctl grove history --limit 5'))
    .action(run(history));
  grove
    .command('payload')
    .description('a signed payload as it was published')
    .addOption(
      new Option(
        '--seq <n>',
        'an earlier one; a set-aside one also by its hash (default: the current one)',
      ).argParser(versionName),
    )
    .addHelpText('after', example('seedling-ctl --json grove payload --seq 12'))
    .action(run(payload));
}

async function history(
  { request, output }: CommandContext,
  { limit, before }: { readonly limit?: number; readonly before?: number },
): Promise<void> {
  const answer = await request('/grove/history', { limit, before_seq: before });
  output.result(answer);
  if (!output.json) for (const version of read(historyAnswer, answer)) showVersion(output, version);
}

type Version = z.infer<ReturnType<typeof historyAnswer>>[number];

export function showVersion(output: Output, version: Version): void {
  const { seq, created_at, actor, user, changes, set_aside_by, hash } = version;
  const asked = user ?? actor?.display ?? null;
  const who = asked === null ? '' : `  by ${safe(asked)}`;
  output.line(`${output.style.strong(`seq ${seq}`)}  ${safe(created_at)}${who}`);
  const named =
    hash === undefined ? '' : ` as ${safe(hash.slice(0, Math.max(12, hash.search(/[a-f]/) + 1)))}`;
  if (set_aside_by !== undefined) output.line(`  set aside${named}: the grove went on without it`);
  const succession = describeSuccession(version);
  for (const line of succession) output.line(`  ${line}`);
  if (succession.length + changes.length === 0) output.line('  no change');
  for (const change of withRenames(changes)) for (const line of describe(change)) output.line(`  ${line}`);
}

function describeSuccession(version: Version): readonly string[] {
  const { leader, standbys, next_leader, names_recovery_key, is_first_stored } = version;
  const names = standbys?.map(({ label }) => safe(label)).join(', ');
  return [
    ...(is_first_stored === true ? ['the oldest version that this node has'] : []),
    ...(leader === undefined
      ? []
      : [`${safe(leader.label)} (${short(leader.fingerprint)}) leads from here on`]),
    ...(names === undefined ? [] : [`may take over: ${names === '' ? 'nobody' : names}`]),
    ...(next_leader === undefined ? [] : [`handed over to ${safe(next_leader.label)}`]),
    ...(names_recovery_key === true ? ['the grove has a recovery key from here on'] : []),
  ];
}

type Change = Version['changes'][number] & { readonly old_label?: string };

/** The node lists a new label as the removal and the addition of one member. */
function withRenames(changes: Version['changes']): readonly Change[] {
  const oldLabels = new Map(
    changes.flatMap(({ change, fingerprint, label = '' }, index) =>
      change === 'member-removed' && changes[index + 1]?.fingerprint === fingerprint
        ? [[fingerprint, label] as const]
        : [],
    ),
  );
  return changes.flatMap((change) => {
    const old_label = oldLabels.get(change.fingerprint);
    if (old_label === undefined) return [change];
    return change.change === 'member-added' ? [{ ...change, old_label }] : [];
  });
}

function describe(change: Change): readonly string[] {
  const { label = '', fingerprint = '', name = '', old_value = null, new_value = null } = change;
  if (change.old_label !== undefined)
    return [`~ member ${safe(change.old_label)} → ${safe(label)} (${short(fingerprint)})`];
  if (change.change === 'member-added') return [`+ member ${safe(label)} (${short(fingerprint)})`];
  if (change.change === 'member-removed') return [`- member ${safe(label)} (${short(fingerprint)})`];
  if (old_value === null && new_value === null)
    return [
      change.change === 'param-set' ? `~ ${safe(name)}: a secret was set` : `- ${safe(name)}, a secret`,
    ];
  return valueChange(name, old_value, new_value);
}

async function payload(
  { request, output }: CommandContext,
  { seq }: { readonly seq?: VersionName },
): Promise<void> {
  const answer = await request('/grove/payload', versionParams(seq));
  output.result(answer);
  if (output.json) return;
  const signed = read(payloadAnswer, answer);
  for (const line of JSON.stringify(signed.payload as Json, null, 2).split('\n'))
    output.line(safe(line, 100_000));
  output.line(`signature   ${safe(signed.signature, 128)}`);
  output.line(`leader key  ${safe(signed.leader_key ?? 'not known yet', 64)}`);
}
