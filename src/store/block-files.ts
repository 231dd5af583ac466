/** The block store of a data directory: one file for each block or manifest in `files/`, named by its hash. The database does not list these files. */
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { diskOf, fileReason, isCode } from '../files/index.ts';
import type { BlockStore } from '../ports/index.ts';
import { isHex, manifestBytesMax } from '../protocol/index.ts';
import type { StoreLog } from './log.ts';

export const blocksDirectoryName = 'files';

export interface BlockFilesOptions extends Pick<BlockStore, 'isPinned'> {
  readonly dataDirectory: string;
  readonly warn: StoreLog;
}

// g[impl blocks.verified]
/** The directory is made with the first block. */
export function openBlockFiles({ dataDirectory, warn, isPinned }: BlockFilesOptions): BlockStore {
  const directory = join(dataDirectory, blocksDirectoryName);
  const pathOf = (sha256: string) => join(directory, sha256);
  let lastWarning = '';
  /** An unreadable block counts as absent, so that it is fetched again. */
  const orElse = <Value>(absent: Value, work: () => Value): Value => {
    try {
      return work();
    } catch (error) {
      if (isCode(error, 'ENOENT')) return absent;
      const detail = fileReason(error);
      if (detail !== lastWarning) warn('a stored block cannot be used', { directory, detail });
      lastWarning = detail;
      return absent;
    }
  };
  const statsOf = (sha256: string) =>
    orElse(undefined, () => statSync(pathOf(sha256), { throwIfNoEntry: false }));
  const remove = (sha256: string) => orElse(undefined, () => rmSync(pathOf(sha256), { recursive: true }));
  return {
    has: ({ sha256, size }) => statsOf(sha256)?.size === size,
    read: (sha256) => {
      const stats = statsOf(sha256);
      if (stats === undefined) return null;
      const bytes = stats.size > manifestBytesMax ? null : orElse(null, () => readFileSync(pathOf(sha256)));
      if (bytes !== null && hashOf(bytes) === sha256) return bytes;
      warn('a stored block is damaged, and is fetched again when it is needed', { path: pathOf(sha256) });
      remove(sha256);
      return null;
    },
    put: (sha256, bytes) => {
      if (hashOf(bytes) !== sha256) return { kind: 'wrong-bytes' };
      try {
        mkdirSync(directory, { recursive: true, mode: 0o700 });
        // One name is enough, because writes are synchronous. So a killed node leaves at most one unfinished file.
        writeFileSync(pathOf('new'), bytes, { mode: 0o600 });
        renameSync(pathOf('new'), pathOf(sha256));
        return null;
      } catch (error) {
        remove('new');
        return { kind: 'not-written', detail: `${directory} cannot be written: ${fileReason(error)}` };
      }
    },
    flush: (objects) =>
      flushAll([...objects.map(({ sha256 }) => pathOf(sha256)), directory, dataDirectory]).then(
        () => null,
        (error) => `${directory} cannot be flushed: ${fileReason(error)}`,
      ),
    list: () =>
      orElse([], () => readdirSync(directory)).flatMap((sha256) => {
        const stats = isHex(sha256, 32) ? statsOf(sha256) : undefined;
        return stats === undefined ? [] : [{ sha256, size: stats.size, storedMs: stats.mtimeMs }];
      }),
    remove,
    freeBytes: () =>
      orElse(0, () => {
        return diskOf(existsSync(directory) ? directory : dataDirectory).freeBytes;
      }),
    isPinned,
  };
}

async function flushAll(paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    const file = await open(path, 'r');
    await file.sync().finally(() => file.close());
  }
}

function hashOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}
