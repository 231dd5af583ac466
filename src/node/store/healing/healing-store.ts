/**
 * The store of a running node. It wraps the database, keeps the recovery file up to date, watches the disk,
 * and can exchange a damaged database for a rebuilt one.
 *
 * Many parts of a node hold the store, or one of its tables, for as long as they run. So they get wrapper
 * functions that pass each call on to the database that is open now. These wrappers are also the one place
 * that sees every failure. They repeat a failed read, free the reserved space on a full disk, and report
 * damage to the supervisor, which decides when the database is opened again.
 */
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { dropPageCache } from '../../../support/files/index.ts';
import type { Clock } from '../../ports/clock.ts';
import { healingNote } from '../../ports/index.ts';
import type { PayloadCommit } from '../../ports/store.ts';
import type { StoreCare, StoreCondition, StoreNews } from '../../ports/store-care.ts';
import { backOffMs, errorText, formatTimestamp } from '../../protocol/index.ts';
import { findDamage } from '../copy-database.ts';
import type { StoreLog } from '../log.ts';
import type { NodeStore, StoreExtension } from '../node-store.ts';
import {
  isReadError,
  mayBeDamage,
  StoreError,
  toStoreError,
  withRereads,
  wrapErrors,
} from '../store-error.ts';
import { needsOf } from '../write-needs.ts';
import { deleteDamagedCopies } from './damaged-files.ts';
import { DiskReserve, withRewoundLog } from './disk-reserve.ts';
import { accessError, isDenied, readError } from './file-access.ts';
import { hasOpenLoss, recoveries } from './heal.ts';
import { causeOf, type Opened, type Opening, openOrHeal } from './open-or-heal.ts';
import { type HostState, type RecoveryFile, recoveryFileNames } from './recovery-file.ts';
import { RecoveryFileKeeper } from './recovery-file-keeper.ts';
import { isHealable } from './recovery-state.ts';

interface HealingStoreOptions<Tables extends object>
  extends Pick<Opening, 'directory' | 'log' | 'verify' | 'isUsed'> {
  readonly extension?: StoreExtension<Tables>;
  readonly clock: Clock;
  readonly warn: StoreLog;
  /** The recovery file as it was read from the directory, or null if there is none. */
  readonly recoveryFile: RecoveryFile | null;
  /**
   * The node has a token, with which it joins a grove by itself. A damaged database is then rebuilt even if
   * the node has not joined yet.
   */
  readonly hasToken?: boolean;
}

/** All pages are read twice a day, so that damage is found within a day. */
const checkEveryMs = 12 * 3_600_000;
/**
 * A failed call may be a sign of damage, and so causes a check of all pages. This is the shortest pause
 * between two such checks.
 */
const checkPauseMs = 10 * 60_000;
const diskLookEveryMs = 5 * 60_000;
const troubleLookEveryMs = 5_000;
/**
 * If reads of the database keep failing for this long, the disk is assumed to have a bad block, and the
 * database is rebuilt.
 */
const unreadableMsMax = 15_000;
/**
 * The first pause between two reopenings of the database. The pause doubles each time, because each reopening
 * closes all of the node's links.
 */
const reopenPauseMsMin = 5_000;
const reopenPauseMsMax = 3_600_000;

export class HealingStore<Tables extends object = object> implements StoreCare {
  /**
   * The store, which always refers to the database that is open now. Close it through `HealingStore.close`.
   */
  readonly store: NodeStore & Tables;
  readonly #options: HealingStoreOptions<Tables>;
  readonly #diskReserve: DiskReserve;
  readonly #keeper: RecoveryFileKeeper;
  readonly #watchers = new Set<(news: StoreNews) => void>();
  #opened: Opened;
  /**
   * The last reopening has failed, so no database is open. Every call throws this error until a reopening
   * succeeds.
   */
  #reopenError: StoreError | null = null;
  #damage: string | null = null;
  /** The damage is inside a row, where a check of the pages does not find it. */
  #isRowDamaged = false;
  #isUnchecked = false;
  /** Since when the database has been damaged or unreadable, or null while it is sound. */
  #failingSinceMs: number | null = null;
  #canRecoverLost = false;
  /** The store's condition as it was last reported to the watchers, as JSON. */
  #announced = '';
  #isCheckpointDue = false;
  #isDiskFull = false;
  #lacksInodes = false;
  #checkedMs = Number.NEGATIVE_INFINITY;
  #checkDueMs = 0;
  #reopenedMs = Number.NEGATIVE_INFINITY;
  #reopenPauseMs = 0;
  #timer: unknown = null;
  #filling: Promise<void> = Promise.resolve();
  #isClosed = false;

  /** Opens the database, and heals it if necessary. Throws a `StoreError`. */
  constructor(options: HealingStoreOptions<Tables>) {
    const { directory, clock, warn, recoveryFile: found, hasToken = false } = options;
    this.#options = options;
    this.#diskReserve = new DiskReserve(directory);
    this.#keeper = new RecoveryFileKeeper(
      {
        ...{ directory, clock, warn, hasToken },
        store: () => (this.#isOnDisk() ? this.#opened.store : null),
        failed: (error) => this.#noteFailure(error),
        written: () => {
          this.#fillDiskReserve('write');
          this.#tellChange();
        },
      },
      found,
    );
    this.#opened = this.#open(null);
    const passing = this.#passingOn<NodeStore & Tables>(() => this.#opened.store);
    const { condition, watch, saveRecoveryFile, reopen } = this;
    const committing = (commit: (version: PayloadCommit) => void) => (version: PayloadCommit) => {
      const isRevoking = this.#revokes(version);
      if (version.role !== 'leader') this.#makeRoomFor(version);
      commit(version);
      this.#diskReserve.capacityBytes = version.payload?.capacity?.bytes;
      if (isRevoking) this.#checkpoint();
      this.#keeper.noteVersion(version);
    };
    this.store = {
      ...passing,
      commitPayload: committing(passing.commitPayload),
      commitPayloadUnflushed: committing(passing.commitPayloadUnflushed),
      care: { condition, watch, saveRecoveryFile, reopen },
    };
    this.#makeRoom();
    this.#look();
  }

  /** Begins to keep the recovery file. Resolves when it is on the disk, or could not be written. */
  keepRecoveryFile(machine: () => HostState): Promise<void> {
    return this.#keeper.begin(machine);
  }

  readonly condition = (): StoreCondition => {
    const { unwritable, healed } = this.#opened;
    const known = { unwritable: unwritable?.message ?? null, damage: this.#damage, healed };
    if (unwritable !== null && isDenied(unwritable)) return { ...known, disk: null, access: 'denied' };
    if (unwritable !== null && isReadError(unwritable)) return { ...known, disk: null, access: 'unreadable' };
    // Count a lack of inodes as a full disk. SQLite cannot tell it from a read-only disk.
    const isFull =
      this.#lacksInodes || (unwritable === null ? this.#isDiskFull : unwritable.code === 'disk_full');
    const disk = isFull ? 'full' : unwritable && 'read-only';
    const unrecorded = disk === null && this.#damage === null ? this.#keeper.failure : null;
    const isUnchecked = this.#damage !== null && this.#isUnchecked;
    return {
      ...known,
      disk,
      ...(unrecorded !== null && { unrecorded }),
      ...(isUnchecked && { isUnchecked }),
    };
  };

  readonly watch: StoreCare['watch'] = (tell) => {
    this.#watchers.add(tell);
    return () => this.#watchers.delete(tell);
  };

  readonly saveRecoveryFile: StoreCare['saveRecoveryFile'] = () => {
    // An app calls this method just before it writes its own files. So if the disk is full, free the reserved
    // space now.
    this.#makeRoom();
    return this.#keeper.saveRecoveryFile();
  };

  readonly reopen = (): void => {
    const nowMs = this.#options.clock.monotonicMs();
    const isAgain = nowMs - this.#reopenedMs < 2 * reopenPauseMsMax;
    this.#reopenPauseMs = isAgain ? backOffMs(this.#reopenPauseMs, 1, reopenPauseMsMax) : reopenPauseMsMin;
    this.#reopenedMs = nowMs;
    const { store, lock } = this.#opened;
    this.#guarded(() => store.close());
    try {
      this.#opened = this.#open(lock);
    } catch (cause) {
      this.#reopenError =
        cause instanceof StoreError ? cause : new StoreError('io', errorText(cause), { cause });
      throw cause;
    }
    this.#reopenError = null;
    this.#damage = null;
    this.#isRowDamaged = false;
    this.#canRecoverLost = false;
    void this.#keeper.repair();
    this.#lookSoon();
  };

  /** Writes the recovery file, and closes the database. */
  async close(): Promise<void> {
    await this.#keeper.close();
    this.#isClosed = true;
    this.#options.clock.clearTimeout(this.#timer);
    await this.#filling;
    try {
      this.#opened.store.close();
      if (this.#isOnDisk()) await this.#keeper.markClosed();
    } finally {
      this.#opened.lock?.release();
    }
  }

  #open(lock: Opened['lock']): Opened {
    const { directory, clock, warn } = this.#options;
    const at = formatTimestamp(clock.now());
    const recoveryFile = this.#keeper.newest;
    const opened = openOrHeal({
      ...this.#options,
      recoveryFile,
      diskReserve: this.#diskReserve,
      lock,
      damage: this.#isRowDamaged ? this.#damage : null,
      healsUnreadable: this.#damage === null && this.#hasFailedForLong(),
      at,
    });
    const { store, healed, unwritable } = opened;
    this.#diskReserve.capacityBytes = this.#guarded(() =>
      withRereads(store.inForce),
    )?.payload.capacity?.bytes;
    if (healed !== null) warn('the database was made anew from its record', { detail: healed });
    if (unwritable === null)
      this.#guarded(() => {
        for (const recover of recoveries(store, directory)) recover(at);
      });
    const nowMs = clock.monotonicMs();
    this.#failingSinceMs = unwritable !== null && isReadError(unwritable) ? nowMs : null;
    this.#checkDueMs = nowMs + (healed === null ? checkEveryMs : checkPauseMs);
    return opened;
  }

  #hasFailedForLong(): boolean {
    const sinceMs = this.#failingSinceMs;
    return sinceMs !== null && this.#options.clock.monotonicMs() - sinceMs >= unreadableMsMax;
  }

  /**
   * Builds a proxy for the object that `current` returns. Each function of the proxy calls `current` anew,
   * and then calls the function of the same name on the result.
   */
  #passingOn<Part extends object>(current: () => object): Part {
    const member = (name: string) => Reflect.get(current(), name);
    const entries = Object.entries(current()).map(([name, value]) => {
      if (typeof value === 'function')
        return [name, (...given: unknown[]) => this.#call(member(name), given)];
      const isTable =
        typeof value === 'object' && value !== null && name !== 'repaired' && name !== 'extension';
      return [name, isTable ? this.#passingOn(() => member(name)) : value];
    });
    return Object.fromEntries(entries);
  }

  #call(method: (...given: unknown[]) => unknown, given: unknown[]): unknown {
    if (this.#reopenError !== null) throw this.#reopenError;
    const needs = needsOf(method);
    const isDroppable = needs.includes('droppable');
    // Schedule a check of whether this call has made the recovery file outdated. A leader skips that for
    // `droppable` writes, which are those that a node can do without. They store reports and addresses, which
    // arrive all day and are not part of a leader's recovery file.
    const leads = this.#keeper.newest?.node.is === 'leader';
    if (needs.includes('recovery-file') && !(leads && isDroppable)) this.#keeper.hurry();
    else if (!leads) this.#keeper.touch();
    const attempt = () => withRewoundLog(this.#opened.store.space, () => withRereads(() => method(...given)));
    try {
      if (isDroppable) this.#refuseWhenScarce();
      const result = isDroppable ? attempt() : this.#diskReserve.withRoom(attempt);
      if (needs.includes('checkpoint')) this.#checkpoint();
      return result;
    } catch (error) {
      if (error instanceof StoreError) this.#noteFailure(error);
      throw error;
    }
  }

  #refuseWhenScarce(): void {
    const { directory } = this.#options;
    if (!this.#isDiskFull || !this.#keepsDiskReserve()) return;
    if (wrapErrors(directory, () => this.#diskReserve.isScarce(this.#opened.store.space)))
      throw new StoreError(
        'disk_full',
        `the last room in ${directory} is kept for versions and apps: free some space on its disk`,
      );
  }

  /**
   * Whether a version that is about to be stored changes the leader, or takes a right away from a member.
   * Such a version is copied into the database file at once, so that it survives a loss of the write-ahead
   * log. The result is always false on a node that leads neither before nor after the version.
   */
  #revokes(version: PayloadCommit): boolean {
    if (version.role !== 'leader') return this.#keeper.newest?.node.is === 'leader';
    const { removedFingerprints, groupExposures = [], payload } = version;
    return (
      this.#keeper.changesPlace(version) ||
      removedFingerprints.length + groupExposures.length > 0 ||
      // This comparison also catches hand-overs, because a hand-over begins with a change of the standbys.
      !isDeepStrictEqual(payload?.standby, this.store.inForce()?.payload.standby)
    );
  }

  // g[impl healing.revocations]
  /**
   * Copies the log into the database file. That fails while a backup reads the database, so the next periodic
   * check tries again.
   */
  #checkpoint(): void {
    this.#isCheckpointDue = true;
    this.#guarded(() => {
      this.#opened.store.space.checkpoint();
      this.#isCheckpointDue = false;
    });
  }

  #releasePages(): void {
    const { space } = this.#opened.store;
    this.#guarded(() => this.#diskReserve.hasRoom() || withRewoundLog(space, space.release));
  }

  #makeRoomFor(version: PayloadCommit): void {
    this.#makeRoom();
    if (this.#keepsDiskReserve())
      this.#guarded(() => this.#diskReserve.makeRoomFor(this.#opened.store.space, version));
  }

  #makeRoom(): void {
    if (this.#reopenError !== null) return;
    if (this.#opened.unwritable !== null || this.#guarded(() => this.#diskReserve.hasRoom()) !== false)
      return;
    this.#releasePages();
    this.#guarded(() => {
      this.#diskReserve.giveUp();
      if (!hasOpenLoss(this.#opened.store.note(healingNote))) deleteDamagedCopies(this.#options.directory);
    });
    this.#lookSoon();
  }

  // g[impl healing.found]
  #noteFailure(error: StoreError): void {
    if (error.code === 'busy' || this.#opened.unwritable !== null || this.#damage !== null) return;
    if (mayBeDamage(error)) {
      this.#damage = causeOf(error);
      this.#isRowDamaged = error.details.reason === undefined;
      this.#isUnchecked = !this.#isRowDamaged;
      // Check all pages soon. The error may have been a transient fault of the disk, and a successful check
      // then clears `#damage`.
      if (!this.#isRowDamaged) this.#checkDueMs = this.#checkedMs + troubleLookEveryMs;
    } else if (!this.#isDiskFull) {
      // Check the pages soon, because SQLite may report a damaged page as a failure of the disk.
      this.#checkDueMs = Math.min(this.#checkDueMs, this.#checkedMs + checkPauseMs);
    }
    this.#lookSoon();
  }

  /** Whether the open database is the one on the disk, and is not about to be replaced by a healed one. */
  #isOnDisk(): boolean {
    return this.#reopenError === null && this.#opened.unwritable === null && !this.#awaitsHealing();
  }

  #awaitsHealing(): boolean {
    return this.#damage !== null && isHealable(this.#keeper.newest?.node);
  }

  #lookSoon(): void {
    const { clock } = this.#options;
    clock.clearTimeout(this.#timer);
    if (!this.#isClosed) this.#timer = clock.setTimeout(() => this.#look(), 0);
  }

  #look(): void {
    if (this.#reopenError !== null) return;
    const { clock } = this.#options;
    const { unwritable, isExclusive = false } = this.#opened;
    const nowMs = clock.monotonicMs();
    if (nowMs >= this.#checkDueMs && unwritable === null && !isExclusive) this.#check(nowMs);
    else if (this.#isCheckpointDue && !this.#isDiskFull && this.#damage === null) this.#checkpoint();
    const wasFull = this.#isDiskFull;
    this.#isDiskFull = this.#guarded(() => this.#diskReserve.isDiskFull()) === true;
    if (this.#isDiskFull && this.#isOnDisk()) this.#releasePages();
    if (wasFull && !this.#isDiskFull) void this.#keeper.repair();
    this.#lacksInodes = this.#guarded(() => this.#diskReserve.lacksInodes()) === true;
    this.#fillDiskReserve('look');
    const isInTrouble =
      this.#damage !== null || unwritable !== null || isExclusive || this.condition().disk !== null;
    clock.clearTimeout(this.#timer);
    this.#timer = clock.setTimeout(() => this.#look(), isInTrouble ? troubleLookEveryMs : diskLookEveryMs);
    const mayReopen = nowMs >= this.#reopenedMs + this.#reopenPauseMs;
    if (mayReopen && this.#guarded(() => this.#isWorthReopening())) this.#tell('reopen-due');
    this.#tellChange();
  }

  #isWorthReopening(): boolean {
    const { directory } = this.#options;
    const { store, unwritable, isExclusive = false } = this.#opened;
    if (this.#awaitsHealing()) return true;
    if (!this.#diskReserve.hasRoom() || this.#lacksInodes) return false;
    if (unwritable === null) return (isExclusive || this.#canRecoverLost) && !store.extension?.isBusy(store);
    if (accessError(directory) !== null) return false;
    return !isReadError(unwritable) || this.#hasFailedForLong() || readError(directory) === null;
  }

  #tellChange(): void {
    const before = this.#announced;
    this.#announced = JSON.stringify(this.condition());
    if (this.#announced !== before) this.#tell('changed');
  }

  #tell(news: StoreNews): void {
    for (const tell of [...this.#watchers]) tell(news);
  }

  // g[impl healing.daily]
  #check(nowMs: number): void {
    const { directory } = this.#options;
    // Copy the write-ahead log into the database file before checking the pages. The check evicts both files
    // from the operating system's page cache, and that cache may hold the only good copy of the log.
    if (this.#damage === null) this.#checkpoint();
    const found = this.#guarded(() => findDamage(directory));
    if (found !== undefined) this.#damage = found;
    this.#isUnchecked = false;
    this.#failingSinceMs = this.#damage === null ? null : (this.#failingSinceMs ?? nowMs);
    this.#checkedMs = nowMs;
    // A leader keeps running on a damaged database, and the damage may turn out to be a transient read error.
    // So keep checking, with a pause that doubles each time.
    const failingMs = this.#failingSinceMs === null ? checkEveryMs : nowMs - this.#failingSinceMs;
    this.#checkDueMs = nowMs + Math.min(checkEveryMs, failingMs + troubleLookEveryMs);
    if (this.#damage === null) {
      this.#isRowDamaged = false;
      this.#canRecoverLost =
        this.#guarded(() => [...recoveries(this.#opened.store, directory)].length > 0) === true;
      this.#tell('checked');
    }
    dropPageCache(recoveryFileNames.map((name) => join(directory, name)));
    // Repair the recovery file only if its last write succeeded. A failed write is retried anyway. Calling
    // `repair` would also clear `failure` while it runs, so operators would not see the problem in that time.
    if (this.#keeper.failure === null) void this.#keeper.repair();
  }

  #keepsDiskReserve(): boolean {
    return !this.#isClosed && this.#isOnDisk() && this.#keeper.newest?.node.is === 'member';
  }

  #fillDiskReserve(trigger: 'look' | 'write'): void {
    if (!this.#keepsDiskReserve()) return;
    this.#guarded(() => this.#diskReserve.preallocate(this.#opened.store.space, trigger));
    this.#filling = this.#filling
      .then(() => this.#diskReserve.fill())
      .catch((error) => this.#complain(error));
  }

  /**
   * Runs a maintenance step. If the disk fails, it logs a warning and returns undefined. The node can go on,
   * because its next write will run into the same failure, which is then reported to the leader.
   */
  #guarded<Result>(step: () => Result): Result | undefined {
    try {
      return wrapErrors(this.#options.directory, step);
    } catch (error) {
      this.#complain(error);
      return undefined;
    }
  }

  #complain(thrown: unknown): void {
    const error = toStoreError(thrown, this.#options.directory);
    if (!(error instanceof StoreError)) throw error;
    this.#options.warn('the data directory could not be looked after', { detail: error.message });
  }
}
