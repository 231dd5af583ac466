/**
 * The node's key, its second copy in the recovery file, and the other files beside the database that a disk
 * may damage.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { secretKeyFileName } from '../node/keys/secret-box/index.ts';
import {
  ensureLocalOperatorKey,
  listenEverywhereFileName,
  localKeyFileName,
} from '../node/operator/index.ts';
import type { NodeLog, StoreCare } from '../node/ports/index.ts';
import { errorText } from '../node/protocol/index.ts';
import { type HostState, type RecoveryFile, readRecoveryFile } from '../node/store/index.ts';
import {
  DamagedKeyError,
  type Identity,
  identityOfKey,
  keyFileName,
  loadIdentity,
  loadIdentityFile,
} from '../node/transport/index.ts';
import { dropPageCache, replaceFileDurably } from '../support/files/index.ts';

/** Two keys that were made apart share more of their 32 bytes once in five million times. */
const sharedBytesMax = 4;

// g[impl healing.key]
/**
 * The recovery file of the directory. Null without one, and when an operator has given the directory another
 * node's key. Writes nothing.
 */
export function ownRecoveryFile(dataDir: string): RecoveryFile | null {
  const recoveryFile = readRecoveryFile(dataDir);
  if (recoveryFile === null) return null;
  const path = join(dataDir, keyFileName);
  // No grove knows the key of a new node. For any other node, the recovery file may have the last copy.
  if (!existsSync(path)) return ['new', 'enrolling'].includes(recoveryFile.node.is) ? null : recoveryFile;
  const found = keyIn(path);
  return found === null || isNear(found, Buffer.from(recoveryFile.machine.key, 'base64'))
    ? recoveryFile
    : null;
}

/** Call it with the directory locked. Throws `IdentityError`. */
export function loadNodeIdentity(dataDir: string, recoveryFile: RecoveryFile | null, log: NodeLog): Identity {
  if (recoveryFile === null) return loadIdentity(dataDir);
  const identity = identityOfKey(Buffer.from(recoveryFile.machine.key, 'base64'));
  repairKeyFiles(dataDir, identity, log);
  return identity;
}

/** Repairs the key files for the periodic check, reading them from the disk instead of the page cache. */
export function checkKeyFiles(dataDir: string, identity: Identity, log: NodeLog): void {
  dropPageCache([keyFileName, localKeyFileName, secretKeyFileName].map((name) => join(dataDir, name)));
  repairKeyFiles(dataDir, identity, log);
}

function repairKeyFiles(dataDir: string, identity: Identity, log: NodeLog): void {
  // Loading writes `oi.fingerprint` when that is wrong.
  repairKey(join(dataDir, keyFileName), identity, log, () => loadIdentity(dataDir));
}

/**
 * Makes the key of this machine's command line if need be, and repairs its file at each check. Returns the
 * fingerprint. Null when the disk takes no file: the leader must hear of that disk all the same.
 */
export function keepLocalKey(dataDir: string, care: StoreCare, log: NodeLog): string | null {
  const path = join(dataDir, localKeyFileName);
  try {
    ensureLocalOperatorKey(dataDir);
  } catch (error) {
    const { disk, unwritable } = care.condition();
    if (disk === null && unwritable === null) throw error;
    log.warn(
      { err: error },
      'commands on this machine have no key until the node starts on a disk that takes writes',
    );
    return null;
  }
  const identity = loadIdentityFile(path);
  care.watch((news) => {
    if (news === 'checked') repairKey(path, identity, log);
  });
  return identity.fingerprint;
}

/**
 * The node has the key in memory, so it goes on when the disk takes no write. A key that an operator has put
 * there stays.
 */
function repairKey(path: string, identity: Identity, log: NodeLog, then = () => {}): void {
  const bytes = bytesOf(identity);
  try {
    const found = existsSync(path) ? keyIn(path) : null;
    if (found === null || (!found.equals(bytes) && isNear(found, bytes))) {
      log.warn({ path }, 'a key was damaged or gone, and is written again');
      replaceFileDurably(path, bytes, 0o600);
    }
    then();
  } catch (error) {
    log.warn({ path, detail: errorText(error) }, 'a key could not be repaired');
  }
}

/** A flipped bit leaves a valid key, which is nearly the right one. */
function isNear(found: Buffer, right: Buffer): boolean {
  const seed = right.subarray(-32);
  return found.subarray(-32).filter((byte, index) => byte === seed[index]).length > sharedBytesMax;
}

export function machineRecordOf(
  dataDir: string,
  identity: Identity,
  appsKey: { repair(): Buffer | null },
): () => HostState {
  const key = bytesOf(identity).toString('base64');
  return () => {
    const sealing = appsKey.repair();
    return {
      key,
      ...(sealing !== null && { appsKey: sealing.toString('base64') }),
      listensEverywhere: existsSync(join(dataDir, listenEverywhereFileName)),
    };
  };
}

/**
 * Null for a damaged file. Throws `IdentityError` for a mistake that only an operator can have made, such as
 * a wrong mode.
 */
function keyIn(path: string): Buffer | null {
  try {
    return bytesOf(loadIdentityFile(path));
  } catch (error) {
    if (error instanceof DamagedKeyError) return null;
    throw error;
  }
}

function bytesOf({ privateKey }: Identity): Buffer {
  return privateKey.export({ format: 'der', type: 'pkcs8' });
}
