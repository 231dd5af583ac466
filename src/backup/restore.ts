/** Puts a node back from its backup, into a directory of this machine. */
import {
  chmodSync,
  chownSync,
  existsSync,
  lchownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  unlinkSync,
} from 'node:fs';
import { join } from 'node:path';
import {
  createFileDurably,
  fileReason,
  inDataDirectory,
  isLink,
  makeDirectory,
  type Owner,
  readBytesUpTo,
  safePath,
  syncDirectory,
  UnsafeLinkError,
  userNamed,
  withSafePath,
} from '../files/index.ts';
import type { Membership } from '../ports/store.ts';
import { copyDatabase, lockDirectory, openStore, readDatabaseCopy, StoreError } from '../store/index.ts';
import { keyFileName } from '../transport/index.ts';
import { type ArchivedFile, archiveBytesMax, firstLineBytesMax, isBackup, unpackBackup } from './archive.ts';
import { BackupError } from './backup-error.ts';
import { descriptionName, type NodeDescription, readDescription } from './description.ts';
import { databaseFileName, filesOfNode, smallFilesAmong } from './node-files.ts';
import { type Revival, revive } from './revival.ts';
import { isSetting, placeSettings } from './settings-files.ts';

const stageName = 'restore.new';

export interface RestoreOptions {
  readonly file: string;
  readonly directory: string;
  readonly passphrase: string | null;
  /** Moves the files of a node that is in the directory aside. Without it, a directory that contains a node is refused. */
  readonly replace: boolean;
  /** When the tokens of the backup count as withdrawn. Default: when the backup was made. */
  readonly now?: Date;
  /** For the machine's service: the directory that has `etc`. Absent: the config files in the backup are not written. */
  readonly settingsRoot?: string;
  /**
   * For a node that systemd runs. Installing the package has started one, which is replaced without `replace` while it is
   * unused. `stop` is called after all checks, and before the first write.
   */
  readonly service?: { readonly stop: () => void };
}

export interface Restored extends Revival {
  readonly node: NodeDescription;
  readonly membership: Membership | null;
  readonly files: readonly string[];
  /** The directory to which the replaced files were moved. Null: there were none. */
  readonly replaced: string | null;
  /** Paths of the service's config files that were written. Null: the backup has some, and they were not asked for. */
  readonly settings: readonly string[] | null;
}

// i[impl restore.checked] i[impl restore.no-overwrite]
/** Throws `BackupError`. All checks run before the first write. */
export async function restore(options: RestoreOptions): Promise<Restored> {
  const { file, directory, passphrase, settingsRoot, service } = options;
  const content = await unpackBackup(readBackup(file), passphrase);
  const node = readDescription(content);
  const outside = content.filter(({ name }) => isSetting(name));
  const saved = content.filter(({ name }) => name !== descriptionName && !isSetting(name)).map(asNodeFile);
  const membership = membershipIn(saved);
  const { files, ...revival } = rethrown(() => revive(saved, options.now ?? new Date(node.made_at)));
  const replace = options.replace || (service !== undefined && (await isUnused(directory)));
  if (!replace) refuseNode(directory, service !== undefined);
  service?.stop();
  const home = rethrown(() => homeIn(directory, node));
  rethrown(() => makeHome(home));
  // Only these are opened. Other files, and links, are moved or deleted.
  const opened = ['lock.db', stageName].filter((name) => !isLink(join(directory, name)));
  const asOwner = <Result>(work: () => Result) => rethrown(() => inDataDirectory(directory, opened, work));
  const lock = asOwner(() => lockDirectory(directory));
  try {
    // Checked again under the lock: a node may have started and stopped since the first check.
    if (!replace) refuseNode(directory, service !== undefined);
    const replaced = asOwner(() => place(files, home));
    const unwritten = outside.length === 0 ? [] : null;
    const settings =
      settingsRoot === undefined ? unwritten : rethrown(() => placeSettings(outside, settingsRoot));
    return { node, membership, files: files.map(({ name }) => name), replaced, settings, ...revival };
  } finally {
    lock.release();
  }
}

/** The size and the first line are judged before the rest is read: the file may be a disk image that was named by mistake. */
function readBackup(file: string): Uint8Array {
  let size: number;
  try {
    ({ size } = statSync(file));
    if (size <= archiveBytesMax) {
      const start = readBytesUpTo(file, Math.min(size, firstLineBytesMax));
      return isBackup(start) ? readBytesUpTo(file, size) : start;
    }
  } catch (cause) {
    throw new BackupError('not_a_backup', `${file} cannot be read: ${fileReason(cause)}`, { cause });
  }
  const limit = `${archiveBytesMax} bytes (${archiveBytesMax / 1_048_576} MiB)`;
  throw new BackupError(
    'not_a_backup',
    `${file} is too large to be a backup: it has ${size} bytes, and the limit is ${limit}. Name the file that \`seedling-ctl backup\` wrote`,
  );
}

/** Only known names are written, with no more rights than they need. */
function asNodeFile({ name, mode, bytes }: ArchivedFile): ArchivedFile {
  const known =
    name === databaseFileName
      ? { modeMax: 0o600 }
      : smallFilesAmong([name]).find((file) => file.name === name);
  if (known !== undefined) return { name, mode: (mode & known.modeMax) | 0o600, bytes };
  const message =
    'this backup contains files that this program does not know: install the release that made it';
  throw new BackupError('newer_backup', message);
}

function membershipIn(files: readonly ArchivedFile[]): Membership | null {
  const [database, key] = [databaseFileName, keyFileName].map((wanted) =>
    files.find(({ name }) => name === wanted),
  );
  if (database === undefined || key === undefined) {
    throw new BackupError('damaged_backup', 'this backup lacks the key or the database of its node');
  }
  try {
    return readDatabaseCopy(database.bytes);
  } catch (cause) {
    if (!(cause instanceof StoreError)) throw cause;
    if (cause.code !== 'newer_schema') {
      throw new BackupError('damaged_backup', 'the database in this backup is damaged: take another backup', {
        cause,
      });
    }
    throw new BackupError(
      'newer_backup',
      'the node in this backup ran a newer program: install the same release here, then restore',
      { cause },
    );
  }
}

// i[impl restore.service]
/** Whether the database has no membership, no rejoin route and no app. A damaged database counts as used. */
async function isUnused(directory: string): Promise<boolean> {
  try {
    const image = await copyDatabase(directory);
    if (image === null) return false;
    const store = openStore({ directory: ':memory:', image });
    try {
      return store.membership() === null && store.notes().wayBack == null && store.apps.appsCount() === 0;
    } finally {
      store.close();
    }
  } catch (error) {
    if (error instanceof StoreError || error instanceof UnsafeLinkError) return false;
    throw error;
  }
}

/** Also links that lead nowhere. */
function nodeFilesIn(directory: string): readonly string[] {
  return filesOfNode.filter((name) => isLink(join(directory, name)) || existsSync(join(directory, name)));
}

function refuseNode(directory: string, isService: boolean): void {
  const there = nodeFilesIn(directory);
  if (there.length === 0) return;
  const next = isService
    ? 'add --replace, which stops it and moves its files aside'
    : 'name another directory, or stop that node and add --replace, which moves its files aside';
  throw new BackupError(
    'directory_in_use',
    `${directory} holds a node already (${there.join(', ')}): ${next}`,
  );
}

interface Home {
  readonly directory: string;
  /** Missing or empty before, so that it belongs to the node alone. */
  readonly isNew: boolean;
  /** Null: only root can give files away. */
  readonly owner: Owner | null;
}

// i[impl restore.owner]
/** A new or empty directory of root's gets the user of the backup, where this machine has that user. Others keep their owner. */
function homeIn(directory: string, { owner }: NodeDescription): Home {
  const stats = statSync(directory, { throwIfNoEntry: false });
  const isNew = stats === undefined || (stats.isDirectory() && readdirSync(directory).length === 0);
  if (process.getuid?.() !== 0) return { directory, isNew, owner: null };
  const present = stats ?? { uid: 0, gid: 0 };
  const recorded = isNew && present.uid === 0 && owner !== null ? userNamed(owner) : null;
  return { directory, isNew, owner: recorded ?? { uid: present.uid, gid: present.gid } };
}

function makeHome({ directory, isNew, owner }: Home): void {
  if (!isNew) return;
  const path = safePath(directory);
  makeDirectory(path, 0o700);
  withSafePath(path, (made) => {
    chmodSync(made, 0o700);
    if (owner !== null) chownSync(made, owner.uid, owner.gid);
  });
}

/** All files are flushed under temporary names before the first rename. Returns where earlier files are now. */
function place(files: readonly ArchivedFile[], { directory, owner }: Home): string | null {
  const give = (path: string) => owner !== null && lchownSync(path, owner.uid, owner.gid);
  const stage = join(directory, stageName);
  if (isLink(stage)) unlinkSync(stage);
  rmSync(stage, { recursive: true, force: true });
  try {
    mkdirSync(stage, { mode: 0o700 });
    for (const { name, mode, bytes } of files) {
      createFileDurably(join(stage, name), bytes, mode);
      chmodSync(join(stage, name), mode);
      give(join(stage, name));
    }
    const replaced = moveAside(directory, give);
    // The key comes last: with a part of its files, the node would start under a new key and report it.
    for (const { name } of files) renameSync(join(stage, name), join(directory, name));
    give(join(directory, 'lock.db'));
    syncDirectory(directory);
    return replaced;
  } finally {
    rmSync(stage, { recursive: true, force: true });
  }
}

function moveAside(directory: string, give: (path: string) => unknown): string | null {
  const there = nodeFilesIn(directory);
  if (there.length === 0) return null;
  const aside = mkdtempSync(join(directory, 'replaced-'));
  give(aside);
  for (const name of there) renameSync(join(directory, name), join(aside, name));
  return aside;
}

/** Runs `body`; errors of files and of the store come out as a `BackupError`. */
function rethrown<Result>(body: () => Result): Result {
  try {
    return body();
  } catch (cause) {
    if (cause instanceof BackupError || !(cause instanceof Error)) throw cause;
    const isInUse = cause instanceof StoreError && cause.code === 'locked_by_process';
    throw new BackupError(isInUse ? 'directory_in_use' : 'not_written', cause.message, { cause });
  }
}
