/**
 * Opens the database of a node that has to keep running even if its disk fails. The database is opened as it
 * is, rebuilt (healed), or copied into memory.
 *
 * What must always hold: a database is replaced by a rebuilt one in only two cases.
 * 1. Its bytes can be read, and are wrong.
 * 2. Reading it has failed for a long time, and fails again right after a new file on the same disk was read
 *    successfully.
 *
 * If a member cannot use its database for any other reason, it runs on a copy in memory. That changes no
 * file, and does not count as a healing.
 */

import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { healingNote, lostWritesNote, recordSerialNote } from '../../ports/index.ts';
import type { StoreCondition } from '../../ports/store-care.ts';
import { isError } from '../../protocol/index.ts';
import { SqlConnection } from '../database.ts';
import { databaseName } from '../database-files.ts';
import { type DirectoryLock, lockDirectory } from '../lock.ts';
import type { NodeStore } from '../node-store.ts';
import { type OpenStoreOptions, openStore } from '../open-store.ts';
import {
  isReadError,
  mayBeDamage,
  StoreError,
  unlessFailing,
  withRereads,
  wrapErrors,
} from '../store-error.ts';
import { recoveryStateOf } from './current-state.ts';
import { deleteDamagedCopies, deleteUnusedDatabase, replaceDatabase } from './damaged-files.ts';
import { type DiskReserve, withRewoundLog } from './disk-reserve.ts';
import { accessError, readError } from './file-access.ts';
import { hasOpenLoss, heal } from './heal.ts';
import { isLogHeaderLost, logBytes, reuseLog } from './log-file.ts';
import type { RecoveryFile } from './recovery-file.ts';
import { type HealableState, hasExtensionState, hasLocalState, isHealable } from './recovery-state.ts';
import { incidentId, restoreLeader } from './restore-state.ts';
import { settleLog } from './stale-log.ts';

export interface Opening
  extends Pick<OpenStoreOptions, 'directory' | 'log' | 'warn' | 'clock' | 'verify' | 'isUsed' | 'extension'> {
  readonly recoveryFile: RecoveryFile | null;
  readonly diskReserve: DiskReserve;
  /** The directory's lock, which a running node already holds when it opens its database again. */
  readonly lock: DirectoryLock | null;
  /**
   * A description of damage that the running node has found inside a row, or null. The caller has to pass it
   * in, because SQLite's check of the pages does not find such damage.
   */
  readonly damage: string | null;
  /** True if reads have been failing for so long that the database is treated as damaged, and is rebuilt. */
  readonly healsUnreadable: boolean;
  /** The current time, in RFC 3339 UTC. */
  readonly at: string;
}

export interface Opened extends Pick<StoreCondition, 'healed'> {
  readonly store: NodeStore;
  /** The directory's lock, or null on a disk on which it could not be taken. */
  readonly lock: DirectoryLock | null;
  /** The error that forced the node to run on a copy in memory. Null if it uses the database on the disk. */
  readonly unwritable: StoreError | null;
  /**
   * The disk had no room for the index of the write-ahead log, so the index is in memory, and no other
   * process can read the database.
   */
  readonly isExclusive?: boolean;
}

type OpenedStore = Omit<Opened, 'lock' | 'unwritable'>;

type MemberOpening = Omit<Opening, 'recoveryFile'> &
  Pick<RecoveryFile, 'serial' | 'isClosed'> & { readonly recoveryState: HealableState };

interface Damage {
  readonly cause: string;
  /** The only evidence of damage is that reads failed, so the database may be sound. */
  readonly isUnproven?: boolean;
}

/**
 * The largest database that is copied into memory. The database of a grove with the default size limit always
 * fits.
 */
const imageBytesMax = 100 * 1_048_576;

/** What a leader's operator can do about a damaged database. */
const leaderAdvice =
  'A leader does not heal itself: bring its backup back with `seedling-ctl restore FILE --replace`, or run `seedling-ctl take-over` on a standby';

/**
 * Opens the database. A member's database is healed if necessary. Throws a `StoreError`, as `openStore` does,
 * but on a member the error is never `corrupt`, `disk_full` or `io`.
 */
export function openOrHeal(opening: Opening): Opened {
  const { directory, recoveryFile, diskReserve } = opening;
  // If the recovery file holds the state of an extension, such as apps, refuse to start without that
  // extension. Otherwise the next write of the recovery file would drop that state, and it would be lost if
  // the database then had to be rebuilt.
  if (opening.extension === undefined && recoveryFile !== null && hasExtensionState(recoveryFile.node))
    throw new StoreError(
      'newer_schema',
      `${directory} has state that this node cannot keep, such as apps: start the program that wrote it`,
    );
  const member = isHealable(recoveryFile?.node)
    ? { ...opening, ...recoveryFile, recoveryState: recoveryFile.node }
    : null;
  let { lock } = opening;
  try {
    const held = lock ?? diskReserve.withRoom(() => lockDirectory(directory, opening.log));
    lock = held;
    // Check whether the write-ahead log belongs to this database. Skip that if reads have been failing for a
    // long time, because the check has to read both files.
    if (!opening.healsUnreadable)
      diskReserve.withRoom(() => settleLog(directory, recoveryFile, opening.warn));
    const onDisk = () => (member === null ? openAsItIs(opening, held) : openMember(member, held));
    return { ...diskReserve.withRoom(onDisk), lock, unwritable: null };
  } catch (error) {
    const isUnwritable = error instanceof StoreError && (error.code === 'disk_full' || error.code === 'io');
    // A node that is still enrolling must not run on a copy in memory. After a restart it would have
    // forgotten the machine id that it enrolled with, and the leader refuses a known key that comes with
    // another id.
    if (isUnwritable && member !== null && member.recoveryState.is !== 'enrolling') {
      const unwritable = accessError(directory) ?? error;
      return { ...openCopy(member, unwritable), lock, unwritable };
    }
    // Release the lock only if this call has taken it. A running node keeps its lock for its next attempt to
    // open the database.
    if (lock !== opening.lock) lock?.release();
    throw error;
  }
}

// g[impl healing.leader]
function openAsItIs(opening: Opening, lock: DirectoryLock): OpenedStore {
  const { directory, recoveryFile } = opening;
  const leads = recoveryFile?.node.is === 'leader';
  const isGone = !existsSync(join(directory, databaseName));
  if (leads && isGone) opening.warn?.(`this node led a grove, and its database is gone. ${leaderAdvice}`, {});
  try {
    const isLogLost = leads && withRereads(() => wrapErrors(directory, () => isLogHeaderLost(directory)));
    const store = openReadable(directory, () => openStore({ ...opening, lock }));
    if (leads && !isGone)
      closingOnError(store, () => repairLostWrites(store, recoveryFile, isLogLost, opening.at));
    return { store, healed: null };
  } catch (error) {
    // The error for a corrupt database gets `leaderAdvice`, which tells the operator how to recover a leader.
    // Leave that advice out only if the recovery file shows that the node is in no grove yet. If there is no
    // recovery file, the node may have been the leader.
    const mayLead = opening.recoveryFile?.node.is !== 'new';
    if (!mayLead || !(error instanceof StoreError) || error.code !== 'corrupt') throw error;
    throw new StoreError('corrupt', `${error.message}. ${leaderAdvice}`, {
      cause: error,
      details: error.details,
    });
  }
}

// g[impl healing.lost-writes]
function repairLostWrites(
  store: NodeStore,
  recoveryFile: RecoveryFile,
  isLogLost: boolean,
  at: string,
): void {
  const { node } = recoveryFile;
  const isBehind = hasLocalState(node) && node.is === 'leader' && hasFallenBack(store, recoveryFile);
  if (isBehind || isLogLost)
    store.keepNotes(lostWritesNote.of({ at, id: incidentId({ at, salt: randomUUID() }) }));
  if (isBehind) restoreLeader(store, node, at);
}

function openMember(opening: MemberOpening, lock: DirectoryLock): OpenedStore {
  const { directory, diskReserve, recoveryState, healsUnreadable } = opening;
  const path = join(directory, databaseName);
  // Check access first: SQLite opens an unwritable file read-only, and fails only at the first write.
  const denied = accessError(directory);
  if (denied !== null) throw denied;
  const wasInterrupted = wrapErrors(path, () => logBytes(directory) !== null);
  const isExclusive = wrapErrors(path, () => {
    if (!diskReserve.hasRoom()) diskReserve.giveUp();
    return !diskReserve.takesSmallFiles();
  });
  const open = () => {
    wrapErrors(path, () => reuseLog(directory, isExclusive));
    const store = openStore({ ...opening, lock, isUsed: true, checksPages: true, isExclusive });
    if (isExclusive) closingOnError(store, () => withRewoundLog(store.space, store.space.probeWrite));
    return withRowsRead(store);
  };
  const isGone = wrapErrors(path, () => statSync(path, { throwIfNoEntry: false }) === undefined);
  const known = opening.damage ?? (isGone ? `${path} is gone` : null);
  const found = known === null ? openSound(() => openReadable(directory, open), opening) : { cause: known };
  if (!('cause' in found)) {
    closingOnError(found, () => wrapErrors(path, () => deleteUnusedDatabase(directory)));
    return { store: { ...found, wasInterrupted }, healed: null, isExclusive };
  }
  const { cause, isUnproven } = found;
  const image = healed(opening, cause);
  const isReplaced = wrapErrors(path, () => {
    // Delete the damaged databases of earlier healings, unless they may still be needed. For example, if the
    // present database is being replaced because it cannot be read, an earlier one may be the only good copy.
    if (!isGone && !healsUnreadable && !hasOpenLoss(recoveryState.healing)) deleteDamagedCopies(directory);
    return replaceDatabase(directory, image, (newName) => !isUnproven || hasBadBlock(directory, newName));
  });
  if (!isReplaced) return openMember({ ...opening, healsUnreadable: false }, lock);
  return { store: { ...openReadable(directory, open), wasInterrupted: true }, healed: cause, isExclusive };
}

// g[impl healing.read-errors]
/**
 * Whether the old database is unreadable because of a bad block, and not because the whole disk is failing.
 * This first reads the newly written file `newName`, and throws if that fails. It then reads the old database
 * again, and a failure now means a bad block. The order matters, because a failing disk may recover between
 * any two reads.
 */
function hasBadBlock(directory: string, newName: string): boolean {
  const unread = readError(directory, [newName]);
  if (unread !== null) throw unread;
  return readError(directory) !== null;
}

// g[impl healing.read-errors]
/**
 * Opens the store, and tells real damage from failed reads, which SQLite may report in the same way. After a
 * failure it reads every byte of the files, and then opens the store again. So it throws `corrupt` only if
 * the files are readable and the damage shows both times.
 */
function openReadable(directory: string, open: () => NodeStore): NodeStore {
  try {
    return withRereads(open);
  } catch (error) {
    if (!mayBeDamage(error)) throw error;
    const unread = readError(directory);
    if (unread !== null) throw unread;
    return withRereads(open);
  }
}

/**
 * Reads every row from which the recovery file is built, so that damage in them shows now. SQLite's own check
 * does not always notice damage inside a row.
 */
function withRowsRead(store: NodeStore): NodeStore {
  closingOnError(store, () => recoveryStateOf(store));
  return store;
}

// g[impl healing.found]
/** Opens a member's store and checks it. Returns the store if it is sound, and otherwise its damage. */
function openSound(open: () => NodeStore, opening: MemberOpening): NodeStore | Damage {
  try {
    const store = open();
    // According to the recovery file, this node does not lead. If the database is older than that file, it
    // has lost its last writes and must be rebuilt. That is so even if the database says that this node is
    // the leader, because the node may have handed the grove over in one of the lost writes.
    const isSound = () =>
      !hasFallenBack(store, opening) && (store.repaired?.lostSeq == null || store.recording.leads());
    if (closingOnError(store, isSound)) return store;
    store.close();
    return { cause: 'the database has lost its newest writes' };
  } catch (error) {
    if (!mayBeDamage(error) || (isReadError(error) && !opening.healsUnreadable)) throw error;
    return { cause: causeOf(error), isUnproven: isReadError(error) };
  }
}

// g[impl healing.replaced]
function hasFallenBack(
  store: NodeStore,
  { serial, isClosed }: Pick<RecoveryFile, 'serial' | 'isClosed'>,
): boolean {
  return !isClosed && (store.note(recordSerialNote) ?? serial) < serial;
}

function closingOnError<Result>(store: NodeStore, step: () => Result): Result {
  try {
    return step();
  } catch (error) {
    store.close();
    throw error;
  }
}

/**
 * Describes the damage in a few words. It leaves out the error's advice, which is meant for a node that
 * cannot rebuild its database.
 */
export function causeOf({ details }: StoreError): string {
  return `the database is damaged (${String(details.reason ?? 'it is empty, or a row cannot be read')})`;
}

function healed(opening: MemberOpening, damage: string): Uint8Array {
  const { directory, recoveryState, serial, at, verify, extension } = opening;
  const path = join(directory, databaseName);
  const image = heal({
    damaged: existsSync(path) ? path : null,
    recoveryState,
    serial,
    at,
    salt: randomUUID(),
    extension,
    ...(verify && { verify }),
  });
  if (image === null)
    throw new StoreError('corrupt', `${path}: ${damage}. ${leaderAdvice}`, { details: { path } });
  return image;
}

// g[impl healing.unwritable]
/**
 * Opens a copy of the database in memory, so that the member can keep its links, forward versions and go on
 * reporting. The copy refuses the writes that have to be durable: storing a payload, leaving the grove, and
 * adding or revoking an operator's key.
 */
function openCopy(opening: MemberOpening, error: StoreError): OpenedStore {
  const { directory, verify, extension } = opening;
  const reading = { extension, isUsed: true, checksPages: true, ...(verify && { verify }) };
  const open = (image: Uint8Array) => openStore({ directory: ':memory:', image, ...reading });
  const image = readImage(join(directory, databaseName));
  const found =
    image === null
      ? { cause: 'the database cannot be read' }
      : openSound(() => withRowsRead(open(image)), opening);
  const store = 'cause' in found ? open(healed(opening, found.cause)) : found;
  // If the copy had to be rebuilt, it now has a new record of a healing, which may list lost data. But only
  // the copy in memory was rebuilt, and the database on the disk may still be sound. So replace the new
  // record with the previous one from the recovery file.
  if (store !== found) store.keepNotes(healingNote.of(opening.recoveryState.healing));
  const refuse = (): never => {
    throw error;
  };
  const operatorKeys = { ...store.operatorKeys, authorise: refuse, revoke: refuse };
  return {
    store: { ...store, commitPayload: refuse, leave: refuse, operatorKeys, wasInterrupted: true },
    healed: null,
  };
}

/**
 * Reads the whole database into memory. Returns null if it cannot be read, or is too large to hold with its
 * whole history.
 */
function readImage(path: string): Uint8Array | null {
  const read = () => {
    if (statSync(path).size > imageBytesMax) return null;
    // If there is no write-ahead log, the file is the whole database. Read it without SQLite, which would
    // have to create a log first.
    if (!statSync(`${path}-wal`, { throwIfNoEntry: false })?.size) return readFileSync(path).fill(1, 18, 20);
    using connection = new SqlConnection({ path, isReadOnly: true });
    return connection.image();
  };
  // A file that is too short for a header gives a `RangeError`.
  const isTooShort = (error: unknown) => isError(error) && error.name === 'RangeError';
  return unlessFailing(() => wrapErrors(path, read), isTooShort);
}
