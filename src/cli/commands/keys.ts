/** `keys …`: lists, adds, revokes and confirms the keys of operators. */
import type { Command } from 'commander';
import * as z from 'zod';
import { plainLabel } from '../../text/index.ts';
import { keysAnswer, read } from '../answers.ts';
import type { CommandContext } from '../context.ts';
import { example, type Run } from '../help.ts';
import { named, safe, short, table } from '../output.ts';

export function addKeysCommands(program: Command, run: Run): void {
  const keys = program.command('keys').description('who may operate the node');
  keys
    .command('list')
    .description('every authorised key')
    .addHelpText('after', example('seedling-ctl keys list'))
    .action(run(list));
  keys
    .command('authorise')
    .description(
      'let a key operate the node; its owner learns the fingerprint with: seedling-ctl fingerprint --own',
    )
    .argument('<fingerprint>', '64 hex digits')
    .argument('<label>', 'whose key it is')
    .addHelpText('after', example('seedling-ctl keys authorise 3fa2…e9 "Ana, laptop"'))
    .action(run(authorise));
  keys
    .command('revoke')
    .description('take a key back; its connections are closed at once')
    .argument('<key>', "the key's label, its fingerprint, or the beginning of that")
    .addHelpText('after', example('seedling-ctl keys revoke Ana'))
    .action(run(revoke));
  keys
    .command('confirm')
    .description('after a restore: say that every key of the list may still operate the node')
    .addHelpText('after', example('seedling-ctl keys confirm'))
    .action(run(confirm));
}

async function list({ request, output }: CommandContext): Promise<void> {
  const answer = await request('/keys/list');
  output.result(answer);
  if (output.json) return;
  const rows = read(keysAnswer, answer).map(({ fingerprint, label, source }) => [fingerprint, source, label]);
  output.line(table(output.style, ['FINGERPRINT', 'FROM', 'LABEL'], rows));
}

async function authorise(
  { request, output }: CommandContext,
  fingerprint: string,
  label: string,
): Promise<void> {
  output.result(await request('/keys/authorise', { fingerprint, label }));
  output.line(`authorised ${safe(plainLabel(label))} (${short(fingerprint)})`);
}

async function revoke({ request, output }: CommandContext, fingerprint: string): Promise<void> {
  output.result(await request('/keys/revoke', { fingerprint }));
  output.line(`revoked ${named(fingerprint)}`);
}

const confirmedAnswer = () =>
  z.object({ confirmed: z.array(z.object({ fingerprint: z.string(), label: z.string() })) });

async function confirm({ request, output }: CommandContext): Promise<void> {
  const answer = await request('/keys/confirm');
  output.result(answer);
  if (output.json) return;
  const { confirmed } = read(confirmedAnswer, answer);
  if (confirmed.length === 0) output.line('no key waits to be confirmed');
  for (const { fingerprint, label } of confirmed)
    output.line(`confirmed ${safe(label)} (${short(fingerprint)})`);
}
