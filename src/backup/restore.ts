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
import { keepWhatRan } from '../deploy/apps/store/restored-apps.ts';
import { type DeployNodeStore, openDeployStore } from '../deploy/store/index.ts';
import { secretKeyFileName } from '../node/keys/secret-box/index.ts';
import { rejoinRouteNote, type StoredMembership } from '../node/ports/index.ts';
import { isError } from '../node/protocol/index.ts';
import {
  lockDirectory,
  type OpenStoreOptions,
  type RecoveryFile,
  readRecoveryFile,
  recoveryFileNames,
  StoreError,
  withDatabaseCopy,
} from '../node/store/index.ts';
import { keyFileName } from '../node/transport/index.ts';
import {
  createFileDurably,
  inDataDirectory,
  isLink,
  isScratchName,
  makeDirectory,
  makeScratchDirectory,
  type Owner,
  removedAfter,
  safePath,
  syncDirectory,
  UnsafeLinkError,
  userNamed,
  withFileContent,
  withSafePath,
} from '../support/files/index.ts';
import { type ArchivedFile, type StreamedFile, streamed } from './archive.ts';
import { BackupError } from './backup-error.ts';
import { descriptionName, type NodeDescription, readDescription } from './description.ts';
import { databaseFileName, filesOfNode, smallFilesAmong } from './node-files.ts';
import { readBackup } from './read-backup.ts';
import { type Revival, reviveStore } from './revival.ts';
import { isSetting, placeSettings } from './settings-files.ts';

const stageName = 'restore.new';
const seedBytes = 32;

export interface RestoreOptions {
  readonly file: string;
  readonly directory: string;
  readonly passphrase: string | null;
  /**
   * Moves the files of a node that is in the directory aside. Without it, a directory that contains a node is
   * refused.
   */
  readonly replace: boolean;
  /** When the tokens of the backup count as withdrawn. Default: when the backup was made. */
  readonly now?: Date;
  /**
   * For the machine's service: the directory that has `etc`. Absent: the config files in the backup are not
   * written.
   */
  readonly settingsRoot?: string;
  /**
   * For a node that systemd runs. Installing the package has started one, which is replaced without `replace`
   * while it is unused. `stop` is called after all checks, and before the first write.
   */
  readonly service?: { readonly stop: () => void };
}

export interface Restored extends Revival {
  readonly node: NodeDescription;
  readonly membership: StoredMembership | null;
  readonly files: readonly string[];
  /** The directory to which the replaced files were moved. Null: there were none. */
  readonly replaced: string | null;
  /**
   * Paths of the service's config files that were written. Null: the backup has some, and they were not asked
   * for.
   */
  readonly settings: readonly string[] | null;
}

/**
 * Throws `BackupError`. The backup is verified, and its database prepared in a scratch directory, before
 * anything is stopped or replaced.
 */
export async function restore(options: RestoreOptions): Promise<Restored> {
  const { file, directory, passphrase } = options;
  const scratch = rethrown(() => makeScratchDirectory(safePath(directory)));
  return removedAfter(scratch, async () => {
    const unpacked = await readBackup({ file, passphrase, scratch });
    const node = readDescription(unpacked);
    const outside = unpacked.filter(({ name }) => isSetting(name));
    const small = unpacked.filter(({ name }) => name !== descriptionName && !isSetting(name)).map(asNodeFile);
    const revived = reviveDatabase(scratch, small, options.now ?? new Date(node.made_at));
    return { node, ...revived, ...(await putInPlace({ node, scratch, small, outside }, options)) };
  });
}

interface PreparedNode {
  readonly node: NodeDescription;
  /** The directory that has the database. */
  readonly scratch: string;
  /** The other files for the data directory. */
  readonly small: readonly ArchivedFile[];
  /** The service's config files. */
  readonly outside: readonly ArchivedFile[];
}

async function putInPlace(
  { node, scratch, small, outside }: PreparedNode,
  options: RestoreOptions,
): Promise<Pick<Restored, 'files' | 'replaced' | 'settings'>> {
  const { directory, settingsRoot, service } = options;
  const replace = options.replace || (service !== undefined && (await isUnused(directory)));
  if (!replace) refuseNode(directory, service !== undefined);
  service?.stop();
  const home = rethrown(() => homeIn(directory, node));
  rethrown(() => makeHome(home));
  // Only these are opened. Other files, and links, are moved or deleted.
  const opened = ['lock.db', stageName, ...recoveryFileNames].filter(
    (name) => !isLink(join(directory, name)),
  );
  const asOwner = <Result>(work: () => Result) => rethrown(() => inDataDirectory(directory, opened, work));
  const lock = asOwner(() => lockDirectory(directory));
  try {
    // Checked again under the lock: a node may have started and stopped since the first check.
    if (!replace) refuseNode(directory, service !== undefined);
    // Only the recovery file of a stopped node is final.
    const recoveryFile = recoveryFileNames.every((name) => opened.includes(name))
      ? asOwner(() => readRecoveryFile(directory))
      : null;
    const others =
      recoveryFile !== null && isOfNode(recoveryFile, small)
        ? takeRecoveryFile(recoveryFile, scratch, small)
        : small;
    const replaced = await withFileContent(join(scratch, databaseFileName), (content) =>
      asOwner(() => place([{ name: databaseFileName, mode: 0o600, content }, ...others.map(streamed)], home)),
    );
    const unwritten = outside.length === 0 ? [] : null;
    const settings =
      settingsRoot === undefined ? unwritten : rethrown(() => placeSettings(outside, settingsRoot));
    return { files: [databaseFileName, ...others.map(({ name }) => name)], replaced, settings };
  } finally {
    lock.release();
  }
}

/** A key file has one of two PKCS#8 forms. Both contain the seed, with which the recorded form ends. */
function isOfNode({ machine }: RecoveryFile, small: readonly ArchivedFile[]): boolean {
  const seed = Buffer.from(machine.key, 'base64').subarray(-seedBytes);
  return small.some(({ name, bytes }) => name === keyFileName && Buffer.from(bytes).includes(seed));
}

/**
 * Gives the database what the apps ran. Returns the small files, with the key of recorded secrets if the
 * backup is older than that key.
 */
function takeRecoveryFile(
  { node, machine: { appsKey } }: RecoveryFile,
  scratch: string,
  small: readonly ArchivedFile[],
): readonly ArchivedFile[] {
  const ahead = editDatabase({ directory: scratch }, (store) => keepWhatRan(store, node));
  return ahead.length === 0 || appsKey === undefined || small.some(({ name }) => name === secretKeyFileName)
    ? small
    : [{ name: secretKeyFileName, mode: 0o600, bytes: Buffer.from(appsKey, 'base64') }, ...small];
}

/** Only known names are written, with no more rights than they need. */
function asNodeFile({ name, mode, bytes }: ArchivedFile): ArchivedFile {
  const known = smallFilesAmong([name]).find((file) => file.name === name);
  if (known !== undefined) return { name, mode: (mode & known.modeMax) | 0o600, bytes };
  const message =
    'this backup contains files that this program does not know: install the release that made it';
  throw new BackupError('newer_backup', message);
}

function reviveDatabase(
  scratch: string,
  small: readonly ArchivedFile[],
  now: Date,
): Revival & Pick<Restored, 'membership'> {
  if (!existsSync(join(scratch, databaseFileName)) || !small.some(({ name }) => name === keyFileName)) {
    throw new BackupError('damaged_backup', 'this backup lacks the key or the database of its node');
  }
  return editDatabase({ directory: scratch, checksPages: true }, (store) => ({
    membership: store.membership(),
    ...reviveStore(store, small, now),
  }));
}

function editDatabase<Result>(options: OpenStoreOptions, edit: (store: DeployNodeStore) => Result): Result {
  try {
    const store = openDeployStore(options);
    try {
      const result = edit(store);
      // Only the database file is restored, and closing would not report a log that could not be copied into
      // it.
      store.space.checkpoint();
      return result;
    } finally {
      store.close();
    }
  } catch (cause) {
    throw cause instanceof StoreError ? refusalOfDatabase(cause) : cause;
  }
}

function refusalOfDatabase(cause: StoreError): BackupError {
  if (cause.code === 'disk_full' || cause.code === 'io')
    return new BackupError('not_written', cause.message, { cause });
  if (cause.code !== 'newer_schema')
    return new BackupError('damaged_backup', 'the database in this backup is damaged: take another backup', {
      cause,
    });
  const message = 'the node in this backup ran a newer program: install the same release here, then restore';
  return new BackupError('newer_backup', message, { cause });
}

/** Whether the database has no membership, no rejoin route and no app. A damaged database counts as used. */
async function isUnused(directory: string): Promise<boolean> {
  try {
    const isCopyUnused = await withDatabaseCopy(directory, async (scratch) => {
      const store = openDeployStore({ directory: scratch });
      try {
        return (
          store.membership() === null && store.note(rejoinRouteNote) == null && store.apps.appsCount() === 0
        );
      } finally {
        store.close();
      }
    });
    return isCopyUnused ?? false;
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

/**
 * A new or empty directory of root's gets the user of the backup, where this machine has that user. Others
 * keep their owner.
 */
function homeIn(directory: string, { owner }: NodeDescription): Home {
  const stats = statSync(directory, { throwIfNoEntry: false });
  const isNew = stats === undefined || (stats.isDirectory() && readdirSync(directory).every(isScratchName));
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

/**
 * All files are flushed under temporary names before the first rename. Returns where earlier files are now.
 */
function place(files: readonly StreamedFile[], { directory, owner }: Home): string | null {
  const give = (path: string) => owner !== null && lchownSync(path, owner.uid, owner.gid);
  const stage = join(directory, stageName);
  if (isLink(stage)) unlinkSync(stage);
  rmSync(stage, { recursive: true, force: true });
  try {
    mkdirSync(stage, { mode: 0o700 });
    for (const { name, mode, content } of files) {
      createFileDurably(join(stage, name), content, mode);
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
    if (cause instanceof BackupError || !isError(cause)) throw cause;
    const isInUse = cause instanceof StoreError && cause.code === 'locked_by_process';
    throw new BackupError(isInUse ? 'directory_in_use' : 'not_written', cause.message, { cause });
  }
}
