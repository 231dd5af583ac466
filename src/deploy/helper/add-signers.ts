/** Writes the keys of `apps trust` into root's list of signers. */
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { listsKey, parseAppSigners, type SignerList, signedAppNamespace } from '../../node/protocol/index.ts';
import { fileReason, isRoot, readTextFile } from '../../support/files/index.ts';
import { appSignersBytesMax } from '../apps/index.ts';
import { ownUsers } from './accounts.ts';
import { makePublicDirectory, writeWithMode } from './public-files.ts';
import { pathProblem } from './trusted-paths.ts';

/**
 * A list with a higher serial number replaces the file, so that a retired key goes. Other keys are added to
 * its lines. Throws an `Error` with advice for the operator.
 */
export function addAppSigners(path: string, given: SignerList): void {
  const text = existsSync(path) ? readTextFile(path, appSignersBytesMax).replace(/(?<=[^\n])$/, '\n') : '';
  const present = parseAppSigners(text);
  const unsafe = pathProblem(resolve(path), ownUsers());
  if (unsafe !== null) throw new Error(unsafe);
  if (given.serial > 0 && given.serial < present.serial)
    throw new Error(
      `this list has a lower serial number (${given.serial}) than ${path} (${present.serial}), and may have a retired key: take the newest list from git`,
    );
  const isNewer = given.serial > present.serial;
  const added = given.keys.filter(({ fingerprint }) => isNewer || !listsKey(present, fingerprint));
  if (added.length === 0) return;
  // OpenSSH's form begins each line with a name.
  const lines = added.map(({ name = signedAppNamespace, key }) => `${name} ${key}\n`);
  const bytes = Buffer.from((isNewer ? `# serial ${given.serial}\n` : text) + lines.join(''));
  if (bytes.length > appSignersBytesMax)
    throw new Error(`${path} would be longer than ${appSignersBytesMax} bytes: remove keys from it`);
  try {
    makePublicDirectory(dirname(path));
    writeWithMode(path, bytes, 0o644);
  } catch (cause) {
    throw new Error(`${path} cannot be written: ${isRoot() ? fileReason(cause) : 'run this with sudo'}`, {
      cause,
    });
  }
}
