/** Adds keys to root's list of signers, and keeps its other lines. */
import { chmodSync, existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { appSignersBytesMax } from '../apps/index.ts';
import { fileReason, isRoot, readTextFile, replaceFileDurably } from '../files/index.ts';
import { parseAppSigners, type SignerKey, signedAppNamespace } from '../protocol/index.ts';
import { ownUsers } from './accounts.ts';
import { makePublicDirectory } from './install-app.ts';
import { pathProblem } from './trusted-paths.ts';

/** Returns the fingerprints that were not listed yet. Throws an `Error` with advice for the operator. */
export function addAppSigners(path: string, keys: readonly SignerKey[]): readonly string[] {
  const before = existsSync(path) ? readTextFile(path, appSignersBytesMax).replace(/(?<=[^\n])$/, '\n') : '';
  const listed = new Set(parseAppSigners(before).keys.map(({ fingerprint }) => fingerprint));
  const added = keys.filter(({ fingerprint }) => !listed.has(fingerprint));
  const unsafe = pathProblem(resolve(path), ownUsers());
  if (unsafe !== null) throw new Error(unsafe);
  if (added.length === 0) return [];
  // OpenSSH's form begins each line with a name. Grove gives that name no meaning.
  const bytes = Buffer.from(before + added.map(({ key }) => `${signedAppNamespace} ${key}\n`).join(''));
  if (bytes.length > appSignersBytesMax)
    throw new Error(`${path} would be longer than ${appSignersBytesMax} bytes: remove keys from it`);
  try {
    makePublicDirectory(dirname(path));
    replaceFileDurably(path, bytes, 0o644);
    chmodSync(path, 0o644);
  } catch (cause) {
    throw new Error(`${path} cannot be written: ${isRoot() ? fileReason(cause) : 'run this with sudo'}`, {
      cause,
    });
  }
  return added.map(({ fingerprint }) => fingerprint);
}
