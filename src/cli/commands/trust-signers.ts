/** `apps trust`: root lists the keys whose signed apps this machine runs. It needs no node. */
import type { Command } from 'commander';
import type { CommandContext } from '../context.ts';
import { usageError } from '../exit.ts';
import { type Run, withExamples } from '../help.ts';
import { safe, showWarnings, withWarnings } from '../output.ts';
import { readSignerKeys, refusing } from '../signed-files.ts';

export function addTrustCommand(apps: Command, run: Run): void {
  const command = apps
    .command('trust')
    .description('let this machine run the apps that a key signs (as root)')
    .argument('[keys...]', 'public SSH keys, or files of them (default: list the keys)');
  withExamples(command, '"ssh-ed25519 AAAA…"', 'grove-apps.pub safe.pub').action(run(trust));
}

// i[impl signing.trust]
async function trust({ io, options, output }: CommandContext, given: readonly string[]): Promise<void> {
  if (options.host !== undefined)
    throw usageError(
      'only root on a machine says whom it trusts: run apps trust there, without --host and SEEDLING_HOST',
    );
  const { appSignersPath, readAppSigners } = await import('../../apps/index.ts');
  const { addAppSigners } = await import('../../helper/index.ts');
  const file = appSignersPath(io.env);
  const wanted = await readSignerKeys(io, given);
  const added = await refusing(() => addAppSigners(file, wanted));
  const { keys, problems } = readAppSigners(file);
  const signers = keys.map((key) => ({ ...key, added: added.includes(key.fingerprint) }));
  output.result(withWarnings({ file, signers }, problems));
  output.line(
    `${safe(file)} lists ${keys.length === 0 ? 'no key: this machine runs no signed app' : 'these keys:'}`,
  );
  for (const signer of signers) output.line(`  ${signer.fingerprint}${signer.added ? '  added' : ''}`);
  showWarnings(output, problems);
}
