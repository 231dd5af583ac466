/**
 * The key of the local command line: `local.key` in the data directory. The daemon creates and authorises it,
 * and only the daemon's user can read it. Users who can read the data directory can therefore operate the
 * node.
 */

import { accessSync, constants, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileReason, inDataDirectory, makeDirectory } from '../../support/files/index.ts';
import type { Environment } from '../../support/text/index.ts';
import { DamagedKeyError, type Identity, IdentityError, loadIdentityFile } from '../transport/index.ts';
import { localKeyFileName, unreadable, userStateDirectory } from './data-directory.ts';
import { OperatorError } from './operator-error.ts';

// i[impl local.key] g[impl healing.made-again]
/**
 * Creates the local key if it is missing or damaged, and returns its fingerprint. The daemon calls this at
 * every start, and authorises that fingerprint. Throws `IdentityError`.
 */
export function ensureLocalOperatorKey(dataDirectory: string): string {
  const path = join(dataDirectory, localKeyFileName);
  try {
    return loadIdentityFile(path).fingerprint;
  } catch (error) {
    if (!(error instanceof DamagedKeyError)) throw error;
    rmSync(path);
    return loadIdentityFile(path).fingerprint;
  }
}

/**
 * Reads the local key for the command line. Never creates a key, because the running node would not accept a
 * new one. Throws `OperatorError`.
 */
export function readLocalOperatorKey(dataDirectory: string): Identity {
  const path = join(dataDirectory, localKeyFileName);
  const load = () => {
    accessSync(path, constants.R_OK);
    return loadIdentityFile(path);
  };
  return asOperatorError(
    () => inDataDirectory(dataDirectory, [localKeyFileName], load),
    (cause) => unreadable(path, dataDirectory, cause),
  );
}

/**
 * Loads the user's personal key, which is used to connect to nodes on other machines. The key is created on
 * first use, in the user's state directory. Throws `OperatorError`.
 */
export function loadUserKey(environment: Environment): Identity {
  const path = join(userStateDirectory(environment), 'client.key');
  const load = () => {
    makeDirectory(dirname(path), 0o700);
    return loadIdentityFile(path);
  };
  return asOperatorError(
    load,
    (cause) =>
      `your own key ${path} cannot be made or read (${fileReason(cause)}): set XDG_STATE_HOME to a directory of yours`,
  );
}

function asOperatorError(load: () => Identity, describe: (cause: unknown) => string): Identity {
  try {
    return load();
  } catch (cause) {
    const message = cause instanceof IdentityError ? cause.message : describe(cause);
    throw new OperatorError('local_files', message, { cause });
  }
}
