/**
 * `--output-dir`: a file for each member. What must always hold: a file under a member's name is whole, and
 * is never replaced. So the output grows in a hidden directory, and gets its name at the end. That directory
 * is named after its process, so that the next run can tell what a killed run has left from the work of a
 * running one.
 */
import { hash, randomUUID } from 'node:crypto';
import {
  constants,
  linkSync,
  lstatSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { appendFile, open } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import {
  fileReason,
  isCode,
  makeDirectory,
  orElse,
  removedAfter,
  syncDirectory,
} from '../../support/files/index.ts';

export interface OutputFile {
  write(bytes: Buffer): Promise<void>;
  /** Resolves with the file's path. */
  keep(): Promise<string>;
  drop(): void;
}

/** Throws if the member's file exists, or cannot be written. */
export type OpenOutputFile = (label: string) => OutputFile;

/** The machine and the process are absent from the names of earlier releases. */
const hiddenPattern = /^\.unfinished-(?:([0-9a-f]{12})\.([1-9]\d{0,8})\.)?[0-9a-f-]{36}$/;
/**
 * Longer than any `--timeout`. A run whose process cannot be seen from here counts as dead when it has
 * written nothing for this long.
 */
const abandonedMs = 8 * 24 * 60 * 60_000;

/** `note` is told of the unfinished output of other runs. */
export function withOutputDirectory(
  directory: string,
  note: (text: string) => void,
  work: (openFile: OpenOutputFile) => Promise<void>,
): Promise<void> {
  const machine = ownMachine();
  const hidden = join(directory, `.unfinished-${machine}.${process.pid}.${randomUUID()}`);
  try {
    makeDirectory(hidden, 0o700);
  } catch (cause) {
    throw new Error(`${directory} cannot be written: ${fileReason(cause)}`, { cause });
  }
  return removedAfter(hidden, () => {
    removeLeftovers(directory, machine, note);
    return work((label) => openFile(directory, hidden, fileNameOf(label)));
  });
}

function removeLeftovers(directory: string, machine: string, note: (text: string) => void): void {
  // A directory may allow new files and no listing.
  for (const entry of orElse(() => readdirSync(directory, { withFileTypes: true }), [], 'EACCES')) {
    const [name, itsMachine, pid] = hiddenPattern.exec(entry.name) ?? [];
    if (name === undefined || !entry.isDirectory()) continue;
    const path = join(directory, name);
    const isLocal = itsMachine === machine;
    try {
      if ((isLocal && !isRunning(Number(pid))) || isAbandoned(path)) {
        rmSync(path, { recursive: true, force: true });
        note(`removed ${path}, the unfinished output of a run that was killed`);
      } else if (!isLocal)
        note(`${path} has the unfinished output of another run: delete it if that has ended`);
    } catch (error) {
      // The other run has ended meanwhile, or is another user's.
      if (!isCode(error, 'ENOENT'))
        note(`${path} has the unfinished output of another run: ${fileReason(error)}`);
    }
  }
}

/** Names the set of processes that this one can see. Machines and containers may share a directory. */
function ownMachine(): string {
  const namespace = orElse(() => readlinkSync('/proc/self/ns/pid'), '');
  return hash('sha256', `${hostname()} ${namespace}`).slice(0, 12);
}

/** Throws for a process of another user. */
function isRunning(pid: number): boolean {
  return orElse(() => process.kill(pid, 0), false, 'ESRCH');
}

function isAbandoned(hidden: string): boolean {
  const paths = [hidden, ...readdirSync(hidden).map((name) => join(hidden, name))];
  return paths.every((path) => Date.now() - lstatSync(path).mtimeMs > abandonedMs);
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
