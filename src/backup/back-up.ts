/** Writes a backup of a node: one file with everything that the node needs to go on elsewhere. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { blocksDirectoryName } from '../deploy/files/store/block-files.ts';
import { StoreError, withDatabaseCopy } from '../node/store/index.ts';
import { IdentityError, keyFileName, loadIdentityFile } from '../node/transport/index.ts';
import {
  type Content,
  fileReason,
  inDataDirectory,
  readBytesUpTo,
  replaceFileInChunks,
  safePath,
  UnsafeLinkError,
  userName,
  withFileContent,
  writeReason,
} from '../support/files/index.ts';
import {
  type ArchivedFile,
  contentBytesMax,
  firstLineBytesMax,
  isBackup,
  streamed,
  writeArchive,
} from './archive.ts';
import { BackupError } from './backup-error.ts';
import { describeNode } from './description.ts';
import { databaseFileName, smallFilesAmong } from './node-files.ts';
import { readSettings } from './settings-files.ts';

export interface BackUpOptions {
  readonly directory: string;
  /** The file to write. An earlier backup there is replaced. */
  readonly file: string;
  /** Null: not encrypted. */
  readonly passphrase: string | null;
  readonly now: Date;
  /** For the machine's service: the directory that has `etc`. Absent: only the data directory is saved. */
  readonly settingsRoot?: string;
}

export interface BackedUp {
  readonly fingerprint: string;
  readonly bytes: number;
  /** Names in the data directory. */
  readonly files: readonly string[];
  /** Paths of the service's config files. */
  readonly settings: readonly string[];
  /** What the backup lacks, each with its reason. */
  readonly leftOut: readonly string[];
}

/** Throws `BackupError`; an earlier backup then stays as it was. */
export async function backUp(options: BackUpOptions): Promise<BackedUp> {
  const { directory, file } = options;
  refuseOtherFile(file);
  const fingerprint = fingerprintOf(directory);
  try {
    const backedUp = await withDatabaseCopy(directory, (scratch) =>
      withFileContent(join(scratch, databaseFileName), (database) =>
        writeBackup(options, fingerprint, database),
      ),
    );
    if (backedUp !== null) return backedUp;
  } catch (cause) {
    if (!(cause instanceof StoreError || cause instanceof UnsafeLinkError)) throw cause;
    throw new BackupError('damaged_node', `nothing was written: ${cause.message}`, { cause });
  }
  throw noNode(directory);
}

async function writeBackup(
  options: BackUpOptions,
  fingerprint: string,
  database: Content,
): Promise<BackedUp> {
  const { directory, file, passphrase, now, settingsRoot } = options;
  // After the database: a key made meanwhile is in the backup, and no secret is without its key.
  const { others, links } = readSmallFiles(directory);
  const files = [{ name: databaseFileName, mode: 0o600, content: database }, ...others.map(streamed)];
  const settings = settingsRoot === undefined ? { files: [], leftOut: [] } : readSettings(settingsRoot);
  const saved = [...files, ...settings.files.map(streamed)];
  if (saved.reduce((sum, { content }) => sum + content.size, 0) > contentBytesMax) {
    const message = `the data of this node is too large for one file: stop the node and copy ${directory}`;
    throw new BackupError('not_written', message);
  }
  const owner = process.getuid === undefined ? null : userName(statSync(directory).uid);
  const description = describeNode({ fingerprint, owner, made_at: now.toISOString() });
  const bytes = await replaceFileInChunks(file, 0o600, (write) =>
    writeArchive([streamed(description), ...saved], passphrase, write),
  ).catch((cause: unknown) => {
    throw new BackupError('not_written', `${file} cannot be written: ${writeReason(cause)}`, { cause });
  });
  return {
    fingerprint,
    bytes,
    files: files.map(({ name }) => name),
    settings: settings.files.flatMap(({ name }) =>
      name.endsWith('/') ? [] : [join(settingsRoot ?? '/', name)],
    ),
    leftOut: [...links, ...settings.leftOut, ...carriedFiles(directory)],
  };
}

/** Blocks may take gigabytes, and other nodes have them. */
function carriedFiles(directory: string): readonly string[] {
  const path = join(directory, blocksDirectoryName);
  if (!existsSync(path)) return [];
  return [
    `${path}, the files that apps carry: a restored node fetches them from its peers, or gets them from \`apps upload\``,
  ];
}

/** A mistyped name must not cost somebody a file. */
function refuseOtherFile(file: string): void {
  let what = 'no file';
  try {
    const stats = statSync(safePath(file), { throwIfNoEntry: false });
    if (stats === undefined) return;
    if (stats.isFile()) {
      if (stats.size === 0 || isBackup(readBytesUpTo(file, firstLineBytesMax))) return;
      what = 'another file';
    }
  } catch (cause) {
    throw new BackupError('not_written', `${file} cannot be read: ${fileReason(cause)}`, { cause });
  }
  throw new BackupError(
    'not_written',
    `${file} is there already and is ${what}: name a new file, or an earlier backup`,
  );
}

function fingerprintOf(directory: string): string {
  const path = join(directory, keyFileName);
  // Loading would create a missing key.
  if (!existsSync(path)) throw noNode(directory);
  try {
    return inDataDirectory(directory, [keyFileName], () => loadIdentityFile(path).fingerprint);
  } catch (cause) {
    if (!(cause instanceof IdentityError || cause instanceof UnsafeLinkError)) throw cause;
    throw new BackupError('damaged_node', `nothing was written: ${cause.message}`, { cause });
  }
}

function noNode(directory: string): BackupError {
  return new BackupError(
    'no_node',
    `there is no node in ${directory} that this user can read: name its directory with --data-dir DIR, or run this as the node's user or root`,
  );
}

/**
 * A link in the place of a config file is left out and named. A backup without one of the node's keys would
 * be of no use.
 */
function readSmallFiles(directory: string): { others: ArchivedFile[]; links: string[] } {
  const others: ArchivedFile[] = [];
  const links: string[] = [];
  for (const { name, bytesMax } of smallFilesAmong(readdirSync(directory))) {
    try {
      others.push(...inDataDirectory(directory, [name], () => readNodeFile(directory, name, bytesMax)));
    } catch (cause) {
      const { message } = cause as Error;
      if (cause instanceof UnsafeLinkError && !name.endsWith('.key')) links.push(message);
      else throw new BackupError('damaged_node', `nothing was written: ${message}`, { cause });
    }
  }
  return { others, links };
}

function readNodeFile(directory: string, name: string, bytesMax: number): readonly ArchivedFile[] {
  const path = join(directory, name);
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return [];
  const bytes = readBytesUpTo(path, bytesMax + 1);
  if (bytes.length > bytesMax) throw new Error(`${path} is longer than ${bytesMax} bytes`);
  return [{ name, mode: stats.mode & 0o777, bytes }];
}
