/** `keys …`: lists, adds, revokes and confirms the keys of operators. */

import { Option } from 'commander';
import { findNamed, type OperatorRole, roles } from '../../node/operator/index.ts';
import { normalisePeerAddress } from '../../node/protocol/index.ts';
import { plainLabel } from '../../support/text/index.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, exitCodes, usageError } from '../exit.ts';
import type { CtlCommand, Run } from '../help.ts';
import { labelList, named, safe, short, showNotes, shownAsJson, showTable } from '../output.ts';

export function addKeysCommands(program: CtlCommand, run: Run): void {
  const keys = program.command('keys').description('the keys of operators, and their roles');
  keys.command('list').description('every authorised key, with its role').examples('').action(run(list));
  keys
    .command('authorise')
    .description(
      'let a key operate the node, or change its role; its owner learns the fingerprint with: seedling-ctl fingerprint --own',
    )
    .argument('<fingerprint>', '64 hex digits; to change a role, also the label of the key')
    .argument('[label]', 'the name of its owner; needed for a new key')
    .addOption(
      new Option(
        '--role <role>',
        'read may change nothing; publish may change params and trials; admin, the default, may change everything',
      ).choices(roles),
    )
    .examples('3fa2…e9 "Ana, laptop"', '8c01…4d ci --role publish', 'ci --role read')
    .action(run(authorise));
  keys
    .command('revoke')
    .description(
      'revoke a key, and name the tokens and keys that it made; its connections are closed at once',
    )
    .argument('<key>', "the key's label, or its fingerprint or the first digits of it")
    .option(
      '--cascade',
      'also end those tokens and keys, except your own; works for a key that is revoked already',
    )
    .examples('Ana', 'Ana --cascade')
    .action(run(revoke));
  keys
    .command('confirm')
    .description('after a restore: confirm that every listed key may still operate the node')
    .examples('')
    .action(run(confirm));
}

async function list({ request, output }: CommandContext): Promise<void> {
  const keys = await request('/keys/list');
  if (shownAsJson(output, keys)) return;
  const ifRoles = (cell: string) => (keys.some(({ role }) => role !== 'admin') ? [cell] : []);
  const rows = keys.map(({ fingerprint, label, role, source }) => [
    label,
    short(fingerprint),
    source,
    ...ifRoles(role),
  ]);
  showTable(output, ['LABEL', 'FINGERPRINT', 'FROM', ...ifRoles('ROLE')], rows);
}

async function authorise(
  context: CommandContext,
  name: string,
  given: string | undefined,
  { role }: { readonly role?: OperatorRole },
): Promise<void> {
  const { request, output } = context;
  if (given === undefined && role === undefined)
    throw usageError('give a label for a new key, or --role to change the role of a known key');
  const { fingerprint, label } =
    given === undefined ? await knownKey(request, name) : { fingerprint: name, label: given };
  const answer = await request('/keys/authorise', { fingerprint, label, role });
  output.result(answer);
  const withRole = `with the role ${safe(answer.role)}`;
  output.line(`authorised ${safe(plainLabel(label))} (${short(fingerprint)}) ${withRole}`);
  if (given !== undefined && !output.json)
    output.note(`the key's owner reaches this node after:\n  ${await accessLine(context)}`);
}

// i[impl hosts.variables]
/** The line is pasted into a shell, so the node's address is parsed first. */
async function accessLine({ options, request, client }: CommandContext): Promise<string> {
  const known = options.host ?? (await request('/server/status')).addresses[0];
  const address = normalisePeerAddress(known ?? '') ?? 'ADDRESS:PORT';
  return `export SEEDLING_HOST=${address} SEEDLING_FINGERPRINT=${(await client()).fingerprint}`;
}

async function knownKey(request: CommandContext['request'], name: string) {
  const found = findNamed(name, await request('/keys/list'), '`keys list`');
  if (found.ok) return found.value;
  const { code, message } = found.reason;
  const hint = code === 'not_found' ? '. A new key needs a label' : '';
  throw new CtlError(exitCodes.refused, code, message + hint);
}

async function revoke(
  { request, output }: CommandContext,
  fingerprint: string,
  { cascade }: { readonly cascade?: true },
): Promise<void> {
  const answer = await request('/keys/revoke', { fingerprint, cascade });
  if (shownAsJson(output, answer)) return;
  output.line(`revoked ${named(fingerprint)}`);
  for (const key of answer.ended?.keys ?? [])
    output.line(`revoked ${safe(key.label)} (${short(key.fingerprint)})`);
  for (const { id, admitted } of answer.ended?.tokens ?? [])
    output.line(
      `withdrew the token ${safe(id)}${admitted.length === 0 ? '' : `, which had admitted ${labelList(admitted)}`}`,
    );
  showNotes(output, answer.notes ?? []);
}

async function confirm({ request, output }: CommandContext): Promise<void> {
  const answer = await request('/keys/confirm');
  if (shownAsJson(output, answer)) return;
  const { confirmed } = answer;
  if (confirmed.length === 0) output.line('no key waits to be confirmed');
  for (const { fingerprint, label } of confirmed)
    output.line(`confirmed ${safe(label)} (${short(fingerprint)})`);
}
