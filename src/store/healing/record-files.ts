/**
 * The two copies of a node's record on the disk: a line with the SHA-256 of the rest, and a line of JSON.
 *
 * Each copy is overwritten in its place and flushed before the next is touched, so a power cut spoils at most one. Without a
 * rename and within its last block, a write needs no room and touches no directory.
 */
import { createHash } from 'node:crypto';
import { constants, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { isCode, readBytesUpTo, syncDirectory } from '../../files/index.ts';
import type { NodeRecord } from './node-record.ts';

export const recordFiles = ['record.1', 'record.2'] as const;

/** What the node has outside its database, and cannot make again. */
export interface MachineRecord {
  /** The node's private key: PKCS#8 in base64. */
  readonly key: string;
  /** The node has the file that makes it listen on all addresses. */
  readonly listensEverywhere: boolean;
}

export interface StoredRecord {
  /** Rises with each record. The database has it first, so a database with a lower one has lost writes. */
  readonly serial: number;
  /** The node has stopped in order, and its log is in the database file. No write can be lost then, so an older database is an operator's. */
  readonly isClosed?: true;
  readonly machine: MachineRecord;
  readonly node: NodeRecord;
}

const format = 'seedling-record-1';
const blockBytes = 4_096;
const recordBytesMax = 8 * 1_048_576;

// g[impl healing.two-copies]
/** Of each file, in the order of `recordFiles`. Null for a copy that is missing, unreadable or damaged. */
export function readRecords(directory: string): readonly (StoredRecord | null)[] {
  return recordFiles.map((name) => {
    try {
      const path = join(directory, name);
      const bytes = readBytesUpTo(path, Math.min(statSync(path).size, recordBytesMax));
      const [head, json = ''] = new TextDecoder().decode(bytes).split('\n');
      return head === headOf(json) ? (JSON.parse(json) as StoredRecord) : null;
    } catch (error) {
      if (error instanceof Error && 'syscall' in error) return null;
      throw error;
    }
  });
}

/** The newest whole copy. */
export function readRecord(directory: string): StoredRecord | null {
  const whole = readRecords(directory).filter((record) => record !== null);
  return whole.sort((left, right) => right.serial - left.serial)[0] ?? null;
}

/** Writes on another thread. Rejects with the errors of the file system. */
export async function writeRecord(directory: string, record: StoredRecord): Promise<void> {
  const json = JSON.stringify(record);
  const text = Buffer.from(`${headOf(json)}\n${json}\n`);
  const bytes = Buffer.alloc(Math.ceil(text.length / blockBytes) * blockBytes, '\n');
  text.copy(bytes);
  // A damaged copy is written first: until then the other one is the only one.
  const names = readRecords(directory)[1] === null ? recordFiles.toReversed() : recordFiles;
  for (const name of names) {
    const file = await open(join(directory, name), writeInPlace, 0o600);
    try {
      const { size } = await file.stat();
      await file.chmod(0o600);
      await file.writeFile(bytes);
      if (size > bytes.length) await file.truncate(bytes.length);
      await file.datasync();
      if (size === 0) syncDirectory(directory);
    } finally {
      await file.close();
    }
  }
}

const writeInPlace = constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW;

/** Flushes the commits in SQLite's write-ahead log, on another thread. */
export async function flushLog(databasePath: string): Promise<void> {
  const file = await open(`${databasePath}-wal`, 'r+').catch((error: unknown) => {
    // SQLite has flushed everything before it removed its log.
    if (isCode(error, 'ENOENT')) return null;
    throw error;
  });
  await file?.datasync().finally(() => file.close());
}

function headOf(json: string): string {
  return `${format} ${createHash('sha256').update(json).digest('hex')}`;
}
