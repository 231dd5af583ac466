/** The node's key, its second copy in the record, and the other files beside the database that a disk may damage. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFileDurably } from '../files/index.ts';
import { listenEverywhereFileName } from '../operator/index.ts';
import { isHealable, type MachineRecord, readRecord, type StoredRecord } from '../store/index.ts';
import {
  DamagedKeyError,
  type Identity,
  identityOfKey,
  keyFileName,
  loadIdentity,
  loadIdentityFile,
} from '../transport/index.ts';
import type { NodeLog } from './log.ts';

/** Two keys that were made apart share more of their 32 bytes once in five million times. */
const sharedBytesMax = 4;

// g[impl healing.key]
/** The record of the directory. Null without one, and when an operator has given the directory another node's key. Writes nothing. */
export function ownRecord(dataDir: string): StoredRecord | null {
  const record = readRecord(dataDir);
  if (record === null) return null;
  const path = join(dataDir, keyFileName);
  // Somebody is at hand on a new node and on a leader, and may have taken the key away on purpose.
  if (!existsSync(path)) return isHealable(record.node) ? record : null;
  const found = keyIn(path);
  if (found === null) return record;
  // A flipped bit leaves a valid key, which is nearly the recorded one.
  const recorded = Buffer.from(record.machine.key, 'base64').subarray(-32);
  const shared = found.subarray(-32).filter((byte, index) => byte === recorded[index]);
  return shared.length > sharedBytesMax ? record : null;
}

/** Call it with the directory locked. Throws `IdentityError`. */
export function loadNodeIdentity(dataDir: string, record: StoredRecord | null, log: NodeLog): Identity {
  if (record === null) return loadIdentity(dataDir);
  const identity = identityOfKey(Buffer.from(record.machine.key, 'base64'));
  mendKeyFiles(dataDir, identity, log);
  return identity;
}

/** The node has its key in memory, so it goes on when the disk takes no write. */
export function mendKeyFiles(dataDir: string, identity: Identity, log: NodeLog): void {
  const path = join(dataDir, keyFileName);
  try {
    if (!existsSync(path) || keyIn(path)?.equals(bytesOf(identity)) !== true) {
      log.warn({ path }, 'the key of this node was damaged or gone: its second copy is used');
      replaceFileDurably(path, bytesOf(identity), 0o600);
    }
    loadIdentity(dataDir);
  } catch (error) {
    log.warn(
      { path, detail: error instanceof Error ? error.message : String(error) },
      'the files of the key could not be mended',
    );
  }
}

/** Without the file `listen-everywhere`, a member would come back on loopback and be cut off. */
export function listensEverywhere(record: StoredRecord | null): boolean {
  return record?.node.is === 'member' && record.machine.listensEverywhere;
}

export function machineRecordOf(
  dataDir: string,
  identity: Identity,
  earlier: StoredRecord | null,
): () => MachineRecord {
  const key = bytesOf(identity).toString('base64');
  return () => ({
    key,
    listensEverywhere: listensEverywhere(earlier) || existsSync(join(dataDir, listenEverywhereFileName)),
  });
}

/** Null for a damaged file. Throws `IdentityError` for a mistake that only an operator can have made, such as a wrong mode. */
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
