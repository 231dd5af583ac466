/** Opens the database of a data directory for a node that has to run: as it is, healed, or as a copy in memory. */
import { randomUUID } from 'node:crypto';
import { accessSync, constants, existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { StoreCondition } from '../../ports/store-care.ts';
import { databaseName } from '../copy-database.ts';
import { Connection } from '../database.ts';
import { type DirectoryLock, lockDirectory } from '../lock.ts';
import { type NodeStore, type OpenStoreOptions, openStore } from '../open-store.ts';
import { StoreError, wrapErrors } from '../store-error.ts';
import { replaceDatabase } from './damaged-files.ts';
import { heal } from './heal.ts';
import { type HealableRecord, isHealable, recordOf } from './node-record.ts';
import type { StoredRecord } from './record-files.ts';
import type { Reserve } from './reserve.ts';

export interface Opening
  extends Pick<OpenStoreOptions, 'directory' | 'log' | 'warn' | 'clock' | 'verify' | 'isUsed'> {
  readonly record: StoredRecord | null;
  readonly reserve: Reserve;
  /** Held by a node that opens its database again while it runs. */
  readonly lock: DirectoryLock | null;
  /** The damage that the running node has found. */
  readonly damage: string | null;
  /** Now, RFC 3339 UTC. */
  readonly at: string;
}

export interface Opened extends Pick<StoreCondition, 'healed'> {
  readonly store: NodeStore;
  /** Null on a disk that takes no lock. */
  readonly lock: DirectoryLock | null;
  /** Why the store is a copy in memory; null for the database on the disk. */
  readonly unwritable: StoreError | null;
}

type MemberOpening = Omit<Opening, 'record'> &
  Pick<StoredRecord, 'serial' | 'isClosed'> & { readonly record: HealableRecord };

/** What a leader's operator can do about a damaged database. */
const leaderAdvice =
  'A leader does not heal itself: bring its backup back with `seedling-ctl restore FILE --replace`, or run `seedling-ctl take-over` on a standby';

/** Throws a `StoreError`, as `openStore` does. For a member it is neither `corrupt`, `disk_full` nor `io`. */
export function openOrHeal(opening: Opening): Opened {
  const { directory, record, reserve } = opening;
  const member = isHealable(record?.node) ? { ...opening, ...record, record: record.node } : null;
  let { lock } = opening;
  try {
    const held = lock ?? withRoom(reserve, () => lockDirectory(directory, opening.log));
    lock = held;
    const onDisk = () => (member === null ? openAsItIs(opening, held) : openMember(member, held));
    return { ...withRoom(reserve, onDisk), lock, unwritable: null };
  } catch (error) {
    const isUnwritable = error instanceof StoreError && (error.code === 'disk_full' || error.code === 'io');
    // A copy in memory would forget the id with which the node enrols.
    if (isUnwritable && member !== null && member.record.is !== 'enrolling')
      return { ...openCopy(member, error), lock, unwritable: error };
    lock?.release();
    throw error;
  }
}

/** Gives up the reserve for as long as the step finds the disk full. */
export function withRoom<Result>(reserve: Reserve, step: () => Result): Result {
  for (;;) {
    try {
      return step();
    } catch (error) {
      const isFull = error instanceof StoreError && error.code === 'disk_full';
      if (!isFull || !wrapErrors('the reserve', () => reserve.giveUp())) throw error;
    }
  }
}

// g[impl healing.leader]
function openAsItIs(opening: Opening, lock: DirectoryLock): Pick<Opened, 'store' | 'healed'> {
  const leads = opening.record?.node.is === 'leader';
  if (leads && !existsSync(join(opening.directory, databaseName)))
    opening.warn?.(`this node led a grove, and its database is gone. ${leaderAdvice}`, {});
  try {
    return { store: openStore({ ...opening, lock }), healed: null };
  } catch (error) {
    // Without a record, nothing says whether the node led.
    const mayLead = opening.record?.node.is !== 'new';
    if (!mayLead || !(error instanceof StoreError) || error.code !== 'corrupt') throw error;
    throw new StoreError('corrupt', `${error.message}. ${leaderAdvice}`, {
      cause: error,
      details: error.details,
    });
  }
}

function openMember(opening: MemberOpening, lock: DirectoryLock): Pick<Opened, 'store' | 'healed'> {
  const { directory } = opening;
  const open = () => openStore({ ...opening, lock, isUsed: true, checksPages: true });
  const path = join(directory, databaseName);
  const found = opening.damage ?? (existsSync(path) ? openSound(open, opening) : `${path} is gone`);
  if (typeof found !== 'string') return { store: found, healed: null };
  const image = healed(opening, found);
  wrapErrors(path, () => replaceDatabase(directory, image));
  return { store: { ...open(), wasInterrupted: true }, healed: found };
}

// g[impl healing.found] g[impl healing.replaced]
/** The open store, or what is wrong with it. */
function openSound(open: () => NodeStore, { serial, isClosed }: MemberOpening): NodeStore | string {
  let store: NodeStore | null = null;
  try {
    store = open();
    // Reads every app and address, whose damage SQLite does not always notice.
    if (recordOf(store).is === 'leader') return store;
    const hasFallenBack = !isClosed && (store.notes().recordSerial ?? serial) < serial;
    if (!hasFallenBack && (store.repaired?.lostSeq ?? null) === null) return store;
    store.close();
    return 'the database has lost its newest writes';
  } catch (error) {
    store?.close();
    if (error instanceof StoreError && error.code === 'corrupt') return causeOf(error);
    throw error;
  }
}

/** The damage in a few words, without the advice that is meant for a node that cannot heal. */
export function causeOf({ details }: StoreError): string {
  return `the database is damaged (${String(details.reason ?? 'it is empty, or a row cannot be read')})`;
}

function healed({ directory, record, serial, at, verify }: MemberOpening, damage: string): Uint8Array {
  const path = join(directory, databaseName);
  const image = heal({
    damaged: existsSync(path) ? path : null,
    record,
    serial,
    at,
    salt: randomUUID(),
    ...(verify && { verify }),
  });
  if (image === null)
    throw new StoreError('corrupt', `${path}: ${damage}. ${leaderAdvice}`, { details: { path } });
  return image;
}

// g[impl healing.unwritable]
/** The copy takes the versions of the leader, so that the member stays a hub and is heard. It refuses what an operator is promised to last. */
function openCopy(opening: MemberOpening, error: StoreError): Pick<Opened, 'store' | 'healed'> {
  const { directory, verify } = opening;
  const open = (image: Uint8Array) =>
    openStore({ directory: ':memory:', image, isUsed: true, checksPages: true, ...(verify && { verify }) });
  const image = readImage(join(directory, databaseName));
  const found = image === null ? 'the database cannot be read' : openSound(() => open(image), opening);
  const store = typeof found === 'string' ? open(healed(opening, found)) : found;
  const refuse = (): never => {
    throw error;
  };
  const operatorKeys = { ...store.operatorKeys, authorise: refuse, revoke: refuse };
  return {
    store: { ...store, commitPayload: refuse, leave: refuse, operatorKeys, wasInterrupted: true },
    healed: null,
  };
}

/** Null when the database cannot be read. */
function readImage(path: string): Uint8Array | null {
  try {
    return wrapErrors(path, () => {
      // Without a log the file is the whole database, and SQLite would have to make a log to read it.
      if (!statSync(`${path}-wal`, { throwIfNoEntry: false })?.size)
        return readFileSync(path).fill(1, 18, 20);
      const connection = new Connection({ path, durability: 'normal', isReadOnly: true });
      try {
        return connection.image();
      } finally {
        connection.close();
      }
    });
  } catch (error) {
    // A file that is too short for a header gives a `RangeError`.
    if (error instanceof StoreError || error instanceof RangeError) return null;
    throw error;
  }
}

/** Whether an opening on the disk is worth a try. */
export function takesWrites(directory: string, reserve: Reserve): boolean {
  try {
    accessSync(directory, constants.W_OK);
    return reserve.hasRoom() && !reserve.lacksInodes();
  } catch {
    return false;
  }
}
