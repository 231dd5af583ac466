/**
 * Reads and writes the two copies of a node's recovery file. Each copy has two lines: a SHA-256 checksum, and
 * the JSON that it covers.
 *
 * Each copy is overwritten in place and flushed before the next is touched, so a power cut spoils at most
 * one. No file is renamed, so a write needs no free space and touches no directory, as long as the file does
 * not grow by a block.
 *
 * Only the blocks that differ are written. So the parts that are long and seldom change come first: the long
 * values, each stored once under its hash, and the definitions of apps.
 */

import {
  closeSync,
  constants,
  fchmodSync,
  fdatasync,
  fstatSync,
  ftruncateSync,
  openSync,
  statSync,
  writeSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { hashOf, readBytesUpTo, syncDirectory } from '../../../support/files/index.ts';
import { StoreError, unlessFailing, withRereads, wrapErrors } from '../store-error.ts';
import type { LocalState, RecoveryState } from './recovery-state.ts';

export const recoveryFileNames = ['record.1', 'record.2'] as const;

/** The state that the node keeps outside its database and cannot create again. */
export interface HostState {
  /** The node's private key: PKCS#8 in base64. */
  readonly key: string;
  /** The content of `apps.key` in base64. Absent until the node has sealed something. */
  readonly appsKey?: string;
  /** Whether the data directory has the marker file that makes the node listen on all addresses. */
  readonly listensEverywhere: boolean;
}

export interface RecoveryFile {
  /**
   * A number that rises with each write of the recovery file. It is stored in the database before the file is
   * written, so a database with a lower number has lost writes.
   */
  readonly serial: number;
  /**
   * Set if the node stopped cleanly, and its write-ahead log was copied into the database file. No write can
   * be lost after that. So if the database is nevertheless older than this recovery file, an operator must
   * have replaced the database with an older copy.
   */
  readonly isClosed?: true;
  readonly machine: HostState;
  readonly node: RecoveryState;
}

const format = 'seedling-record-1';
const nothing = Buffer.alloc(0);
export const blockBytes = 4_096;
const fileBytesMax = 64 * 1_048_576;

// g[impl healing.two-copies]
/**
 * Reads both copies, in the order of `recoveryFileNames`. A copy that is missing, unreadable or damaged is
 * null.
 */
export function readRecoveryCopies(directory: string): readonly (RecoveryFile | null)[] {
  return recoveryFileNames.map((name) => {
    const json = jsonIn(readCopy(join(directory, name)));
    return json === null ? null : decode(json);
  });
}

/** Reads the newest intact copy, or returns null if there is none. */
export function readRecoveryFile(directory: string): RecoveryFile | null {
  const whole = readRecoveryCopies(directory).filter((recoveryFile) => recoveryFile !== null);
  return whole.sort((left, right) => right.serial - left.serial)[0] ?? null;
}

/**
 * Writes both copies of the recovery file, and waits for the disk on another thread. `blocks` says whether
 * unchanged blocks are written too. Pass `all` after a failed write, because the page cache may then show
 * blocks that never reached the disk. Rejects with the errors of the file system.
 */
export async function writeRecoveryFile(
  directory: string,
  recoveryFile: RecoveryFile,
  blocks: 'all' | 'changed' = 'all',
): Promise<void> {
  const json = encode(recoveryFile);
  const text = Buffer.from(`${headOf(json)}\n${json}\n`);
  if (text.length > fileBytesMax)
    throw new StoreError(
      'io',
      `the definitions and values of the apps take more than ${fileBytesMax} bytes: remove some apps`,
    );
  const bytes = Buffer.alloc(Math.ceil(text.length / blockBytes) * blockBytes, '\n');
  text.copy(bytes);
  const copies = recoveryFileNames
    .map((name) => join(directory, name))
    .map((path) => ({ path, held: readCopy(path) }));
  // If one copy is damaged, write that one first, so that the only intact copy is not touched before there is
  // another.
  if (jsonIn(copies[1]?.held ?? nothing) === null) copies.reverse();
  for (const { path, held } of copies) await overwrite(path, bytes, blocks === 'all' ? nothing : held);
}

function encode({ node: whole, ...rest }: RecoveryFile): string {
  const { longValues, ...node } = { longValues: {}, ...whole };
  return JSON.stringify({ longValues, node, ...rest });
}

function decode(json: string): RecoveryFile {
  const { longValues = {}, ...recoveryFile } = JSON.parse(json) as RecoveryFile &
    Pick<LocalState, 'longValues'>;
  return Object.keys(longValues).length === 0
    ? recoveryFile
    : { ...recoveryFile, node: { longValues, ...recoveryFile.node } };
}

async function overwrite(path: string, bytes: Buffer, held: Buffer): Promise<void> {
  const file = openSync(path, constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW, 0o600);
  try {
    const { size } = fstatSync(file);
    fchmodSync(file, 0o600);
    // Write the last block first: if a full disk cannot grow the file, the old recovery file stays intact.
    for (let at = bytes.length - blockBytes; at >= 0; at -= blockBytes) {
      const block = bytes.subarray(at, at + blockBytes);
      if (block.equals(held.subarray(at, at + blockBytes))) continue;
      for (let done = 0; done < blockBytes;)
        done += writeSync(file, block, done, blockBytes - done, at + done);
    }
    if (size > bytes.length) ftruncateSync(file, bytes.length);
    await promisify(fdatasync)(file);
    if (size === 0) syncDirectory(dirname(path));
  } finally {
    closeSync(file);
  }
}

/** Reads one copy. The result is empty if the file is missing or unreadable. */
function readCopy(path: string): Buffer {
  const read = () => readBytesUpTo(path, Math.min(statSync(path).size, fileBytesMax));
  return Buffer.from(unlessFailing(() => withRereads(() => wrapErrors(path, read))) ?? nothing);
}

function jsonIn(copy: Buffer): string | null {
  const [head, json = ''] = copy.toString().split('\n', 2);
  return head === headOf(json) ? json : null;
}

function headOf(json: string): string {
  return `${format} ${hashOf(json)}`;
}
