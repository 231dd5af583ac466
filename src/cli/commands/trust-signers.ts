/**
 * `apps trust`, with which root lists the keys whose signed apps this machine runs, and `apps signers`, which
 * shows the lists of all members.
 */
import { listsKey, signersText } from '../../node/protocol/index.ts';
import type { CommandContext } from '../context.ts';
import { usageError } from '../exit.ts';
import type { CtlCommand, Run } from '../help.ts';
import { safe, showMemberTable, shownAsJson, showWarnings, withWarnings } from '../output.ts';
import { readSignerList, refusing } from '../signed-files.ts';

export function addTrustCommand(apps: CtlCommand, run: Run): void {
  apps
    .command('trust')
    .description('let this machine run the apps that a key signs (as root)')
    .argument(
      '[keys...]',
      'public SSH keys, or files of them; a list with a higher serial number replaces all keys (default: list the keys)',
    )
    .examples('"ssh-ed25519 AAAA…"', 'app-signers')
    .action(run(trust));
}

export function addSignersCommand(apps: CtlCommand, run: Run): void {
  apps
    .command('signers')
    .description(
      'the signing keys that each member trusts; members that differ from the newest list come first (leader only)',
    )
    .examples('')
    .action(run(showSigners));
}

async function trust({ io, options, output }: CommandContext, given: readonly string[]): Promise<void> {
  if (options.host !== undefined)
    throw usageError(
      'only root on a machine can change its trusted signers: run apps trust there, without --host and SEEDLING_HOST',
    );
  const { appSignersPath, readAppSigners } = await import('../../deploy/apps/index.ts');
  const { addAppSigners } = await import('../../deploy/helper/index.ts');
  const file = appSignersPath(io.env);
  const wanted = await readSignerList(io, given);
  const before = readAppSigners(file);
  await refusing(() => addAppSigners(file, wanted));
  const { problems, ...list } = readAppSigners(file);
  const { serial, keys } = list;
  const signers = keys.map((key) => ({ ...key, added: !listsKey(before, key.fingerprint) }));
  const removed = before.keys.map(({ fingerprint }) => fingerprint).filter((key) => !listsKey(list, key));
  output.result(withWarnings({ file, serial, signers, removed }, problems));
  output.line(
    `${safe(file)} lists ${keys.length === 0 ? 'no key: this machine runs no signed app' : 'these keys:'}`,
  );
  for (const signer of signers) output.line(`  ${signer.fingerprint}${signer.added ? '  added' : ''}`);
  if (serial > 0) output.note(`its serial number is ${serial}`);
  if (removed.length > 0) output.note(`no longer trusted: ${removed.join(', ')}`);
  showWarnings(output, problems);
}

async function showSigners({ request, output }: CommandContext): Promise<void> {
  const answer = await request('/grove/signers');
  if (shownAsJson(output, answer)) return;
  const { newest, members } = answer;
  const rows = members.map(({ label, state, signers }) => [
    label,
    state,
    signers === null ? 'does not report its keys' : signersText(signers),
  ]);
  showMemberTable(output, ['MEMBER', 'STATE', 'TRUSTS'], rows);
  output.note(
    newest === null
      ? 'no list has a serial number, so none is the newest'
      : `the newest is ${safe(signersText(newest))}, ${safe(newest.source)}`,
  );
}
