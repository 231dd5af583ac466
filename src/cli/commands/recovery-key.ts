/**
 * The recovery key on the command line: `grove recovery-key create`, and signing with the key in its file.
 */

import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { fewOf, type Recovery, refusalOf } from '../../node/protocol/index.ts';
import { createFileDurably, expandHome, writeReason } from '../../support/files/index.ts';
import { findByName } from '../../support/text/index.ts';
import type { CommandContext } from '../context.ts';
import { isRefusal, refusedError, usageError } from '../exit.ts';
import type { CtlCommand, Run } from '../help.ts';
import { safe, short } from '../output.ts';
import { readInput } from '../read-input.ts';
import { addChangeOptions, type ChangeCommandOptions, changeParams } from './grove.ts';

export interface RecoveryOption {
  readonly recoveryKey?: string;
}

export function addRecoveryKeyCommands(grove: CtlCommand, run: Run): void {
  const recovery = grove
    .command('recovery-key')
    .description('a key with which any member can become the leader, also without a standby');
  const create = recovery
    .command('create')
    .description(
      'make the recovery key, once for each grove (leader only), or move out the one that this node made',
    )
    .argument('<file>', 'where to write it; take it off the machine afterwards')
    .examples('/media/stick/grove.key');
  addChangeOptions(create).action(run(createRecoveryKey));
  recovery
    .command('confirm')
    .description("check that a file has the grove's recovery key, and tell this node that the key is safe")
    .argument('<file>', 'the key; it is not sent to the node')
    .examples('/media/stick/grove.key')
    .action(run(confirmRecoveryKey));
}

/** Signs with the recovery key here: the key itself reaches no node. */
export async function recoveryFor(
  { request, io }: CommandContext,
  { recoveryKey }: RecoveryOption,
  member: string | null,
): Promise<Recovery | undefined> {
  if (recoveryKey === undefined) return undefined;
  const { signRecovery } = await import('../../node/protocol/index.ts');
  const signer = await readRecoveryKey(io, recoveryKey);
  const status = await request('/grove/status');
  const { next_recovery: number, recovery_key } = await request('/grove/standby/list');
  if (!status.is_member) throw refusedError(refusalOf('no-grove'));
  if (recovery_key !== null && recovery_key !== signer.publicKey)
    throw usageError(`the key in ${recoveryKey} is not the recovery key of this grove`);
  const leaderFingerprint = member === null ? status.own_fp : await fingerprintOf(request, member);
  const grant = signRecovery({ groveId: status.grove_id, recovery: number, leaderFingerprint }, signer);
  return { number, grant };
}

async function readRecoveryKey(io: CommandContext['io'], file: string) {
  const { recoveryKeyFileRule, seedInRecoveryKeyFile, signerOfSeed } = await import(
    '../../node/protocol/index.ts'
  );
  const seed = seedInRecoveryKeyFile(await readInput(io, file));
  if (seed === null) throw usageError(`there is no recovery key in this file: ${recoveryKeyFileRule}`);
  return signerOfSeed(seed);
}

async function confirmRecoveryKey({ request, output, io }: CommandContext, file: string): Promise<void> {
  const { publicKey: recovery_key } = await readRecoveryKey(io, file);
  output.result(await request('/grove/recovery-key/confirm', { recovery_key }));
  output.line(`${safe(file, 4_096)} has the grove's recovery key: keep it off the machines`);
}

async function fingerprintOf(request: CommandContext['request'], member: string): Promise<string> {
  const peers = await request('/grove/peers');
  const known = peers.map(({ label, fingerprint }) => ({ label: label ?? '', fingerprint }));
  const found = findByName(member, known);
  if (!found.ok) throw usageError(found.problem);
  return found.value.fingerprint;
}

async function createRecoveryKey(
  context: CommandContext,
  file: string,
  options: ChangeCommandOptions,
): Promise<void> {
  const { request, output, io } = context;
  const path = expandHome(file, io.env);
  const { recoveryKeyFileText, signerOfSeed } = await import('../../node/protocol/index.ts');
  // The key that the node made for a standby or a hand-over.
  const { seed: kept } = await request('/grove/recovery-key/read');
  const seed = kept ?? randomBytes(32).toString('hex');
  // Writes the key file before the grove names the key. A named key without a file would be useless and can
  // never be replaced.
  try {
    createFileDurably(path, Buffer.from(recoveryKeyFileText(seed)), 0o600);
  } catch (cause) {
    throw usageError(`the key cannot be written to ${path}: ${writeReason(cause)}`, { cause });
  }
  try {
    const { publicKey: recovery_key } = signerOfSeed(seed);
    const answer = await (kept === null
      ? request('/grove/recovery-key/create', { recovery_key, ...changeParams(options) })
      : request('/grove/recovery-key/forget', { seed }));
    output.result(answer);
  } catch (error) {
    // A node that fails while it deletes its copy may have none left.
    if (kept === null && isRefusal(error)) rmSync(path, { force: true });
    throw error;
  }
  if (output.json) return;
  output.line(
    `the recovery key is in ${safe(path, 4_096)}: take it off this machine, and keep it on paper or on a stick`,
  );
  if (kept !== null)
    output.note('backups of this node since the key was made have it too: make a new one, and delete those');
  await tellUnheard(context, 'the key protects them once they have this version');
}

/** Warns about members without a link to this node, and adds `what` they may have done meanwhile. */
export async function tellUnheard({ request, output }: CommandContext, what: string): Promise<void> {
  const peers = await request('/grove/peers');
  const unheard = peers.filter(({ connected }) => !connected);
  if (unheard.length === 0) return;
  const names = unheard.map(({ label, fingerprint }) => safe(label ?? short(fingerprint)));
  output.note(`not linked with this node now: ${fewOf(names, unheardNamedMax)}; ${what}`);
}

const unheardNamedMax = 10;
