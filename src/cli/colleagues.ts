/**
 * For `apps sign`: which signatures of other keys the members still trust, as far as this computer can tell
 * without a node.
 */

import { dirname, join } from 'node:path';
import { appSignersName } from '../deploy/apps/rules/index.ts';
import { type AppSigners, listsKey, plainValue, type SignedApp } from '../node/protocol/index.ts';
import { orElse } from '../support/files/index.ts';
import type { CommandContext } from './context.ts';
import { readInput } from './read-input.ts';
import { readUnverified, signedSuffix } from './signed-files.ts';

/**
 * The lists of signers with the highest serial number: of those that the definitions write, that lie beside
 * them or in the working directory, and this machine's own. A list without the signing key is outdated, or
 * belongs to another grove.
 */
export async function newestLists(
  { io }: CommandContext,
  files: ReadonlySet<string>,
  signer: string,
): Promise<readonly AppSigners[]> {
  const { appSignersPath, listWrittenBy, readAppSigners, readSignableApp } = await import(
    '../deploy/apps/index.ts'
  );
  // The signing reports this file's mistakes, together with those of the others.
  const written = [...files].flatMap(
    (path) => orElse(() => listWrittenBy(readSignableApp(path).definition, io.env), null) ?? [],
  );
  const directories = new Set([
    '.',
    ...[...files].flatMap((path) => [dirname(path), dirname(dirname(path))]),
  ]);
  const paths = [
    ...[...directories].map((directory) => join(directory, appSignersName)),
    appSignersPath(io.env),
  ];
  const lists = [...written, ...paths.map(readAppSigners)].filter((list) => listsKey(list, signer));
  const serial = Math.max(...lists.map((list) => list.serial));
  return lists.filter((list) => list.serial === serial);
}

/** The definition's signed file, if it has a valid signature of another key that none of `lists` lacks. */
export async function signedByColleague(
  { io }: CommandContext,
  path: string,
  signer: string,
  lists: readonly AppSigners[],
): Promise<SignedApp | null> {
  const file = path + signedSuffix;
  const claimed = (await readUnverified(io, file))?.signer;
  if (claimed === undefined || claimed === signer || !lists.every((list) => listsKey(list, claimed)))
    return null;
  const { verifySignedApp } = await import('../deploy/apps/index.ts');
  const verified = await verifySignedApp(plainValue('app', await readInput(io, file)), 'any', io.env);
  return verified.ok ? verified.value : null;
}
