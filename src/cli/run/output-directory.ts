/**
 * `--output-dir`: a file for each member. What must always hold: a file under a member's name is whole, and is never replaced. So the
 * output grows in a hidden directory, and gets its name at the end.
 */
import { randomUUID } from 'node:crypto';
import { constants, linkSync, lstatSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { appendFile, open } from 'node:fs/promises';
import { join } from 'node:path';
import { fileReason, isCode, makeDirectory, removedAfter, syncDirectory } from '../../files/index.ts';

export interface OutputFile {
  write(bytes: Buffer): Promise<void>;
  /** Resolves with the file's path. */
  keep(): Promise<string>;
  drop(): void;
}

/** Throws if the member's file exists, or cannot be written. */
export type OpenOutputFile = (label: string) => OutputFile;

export function withOutputDirectory(
  directory: string,
  work: (openFile: OpenOutputFile) => Promise<void>,
): Promise<void> {
  const hidden = join(directory, `.unfinished-${randomUUID()}`);
  try {
    makeDirectory(hidden, 0o700);
  } catch (cause) {
    throw new Error(`${directory} cannot be written: ${fileReason(cause)}`, { cause });
  }
  return removedAfter(hidden, () => work((label) => openFile(directory, hidden, fileNameOf(label))));
}

/** Escapes labels such as `..` or `north/7`, which would name a path outside the directory or below it. */
function fileNameOf(label: string): string {
  return /^\.\.?$/.test(label) ? label.replaceAll('.', '%2E') : label.replaceAll('/', '%2F');
}

function openFile(directory: string, hidden: string, name: string): OutputFile {
  const [path, unfinished] = [join(directory, name), join(hidden, name)];
  const refuseExisting = () => {
    if (lstatSync(path, { throwIfNoEntry: false }))
      throw new Error(`${path} exists, and is never replaced: move it away, or name another directory`);
  };
  refuseExisting();
  writeFileSync(unfinished, '', { flag: 'wx', mode: 0o600 });
  return {
    // Without O_CREAT, so that a file which was deleted meanwhile does not begin anew.
    write: (bytes) => appendFile(unfinished, bytes, { flag: constants.O_WRONLY | constants.O_APPEND }),
    keep: async () => {
      await using file = await open(unfinished, 'r+');
      await file.sync();
      refuseExisting();
      try {
        linkSync(unfinished, path);
      } catch (error) {
        // FAT and some network shares have no hard links.
        if (!isCode(error, 'EPERM', 'ENOTSUP', 'ENOSYS')) throw error;
        renameSync(unfinished, path);
      }
      syncDirectory(directory);
      return path;
    },
    drop: () => rmSync(unfinished, { force: true }),
  };
}
