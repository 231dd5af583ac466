/**
 * The store of a running node: a database that keeps its record, watches its disk, and can be exchanged for a healed one.
 *
 * Many parts of a node hold the store, or one of its tables, for as long as they run. So they get functions that pass each call on to
 * the database that is open now. That is also the one place that sees every failure: a full disk is answered with the reserve, and
 * damage is reported to the supervisor, which decides when the database is opened again.
 */
import { join } from 'node:path';
import type { Clock } from '../../ports/clock.ts';
import type { PayloadCommit } from '../../ports/store.ts';
import type { StoreCare, StoreCondition, StoreNews } from '../../ports/store-care.ts';
import { formatTimestamp } from '../../protocol/index.ts';
import { databaseName, findDamage } from '../copy-database.ts';
import type { StoreLog } from '../log.ts';
import type { NodeStore } from '../open-store.ts';
import { StoreError, toStoreError, wrapErrors } from '../store-error.ts';
import { isHealable } from './node-record.ts';
import { causeOf, type Opened, type Opening, openOrHeal, takesWrites, withRoom } from './open-or-heal.ts';
import type { MachineRecord, StoredRecord } from './record-files.ts';
import { RecordKeeper } from './record-keeper.ts';
import { Reserve } from './reserve.ts';

export interface HealingStoreOptions extends Pick<Opening, 'directory' | 'log' | 'verify' | 'isUsed'> {
  readonly clock: Clock;
  readonly warn: StoreLog;
  /** As it was read from the directory. */
  readonly record: StoredRecord | null;
  /** The node joins a grove by itself, so it heals before it has joined too. */
  readonly hasToken?: boolean;
}

/** All pages are read twice a day, so that damage is found within a day. */
const checkEveryMs = 12 * 3_600_000;
/** A failure that may come from damage leads to a check, but not more often than this. */
const checkPauseMs = 10 * 60_000;
const diskLookEveryMs = 5 * 60_000;
const troubleLookEveryMs = 5_000;
/** The pause between two openings doubles from here, because each ends all links. */
const reopenPauseMsMin = 5_000;
const reopenPauseMsMax = 3_600_000;

/** Writes that a node can do without. They would give the reserve away before the version arrives that needs it. */
const dispensable = ['appendEvents', 'keepReports', 'savePeers', 'refuse'];
/** Writes that may store a decision, which the record takes at once. */
const deciding = [
  'leave',
  'savePeers',
  'authorise',
  'revoke',
  'ownMachine',
  'changeApp',
  'changeSafety',
  'finishOperation',
];

export class HealingStore implements StoreCare {
  /** Always the database that is open now. It is closed through `HealingStore.close`. */
  readonly store: NodeStore;
  readonly #options: HealingStoreOptions;
  readonly #reserve: Reserve;
  readonly #keeper: RecordKeeper;
  readonly #watchers = new Set<(news: StoreNews) => void>();
  #opened: Opened;
  #damage: string | null = null;
  #isDiskFull = false;
  #lacksInodes = false;
  #checkedMs = Number.NEGATIVE_INFINITY;
  #checkDueMs: number;
  #reopenedMs = Number.NEGATIVE_INFINITY;
  #reopenPauseMs = 0;
  #timer: unknown = null;
  #filling: Promise<void> = Promise.resolve();
  #isClosed = false;

  /** Throws a `StoreError`. */
  constructor(options: HealingStoreOptions) {
    const { directory, clock, warn, record: found, hasToken = false } = options;
    this.#options = options;
    this.#reserve = new Reserve(directory);
    this.#keeper = new RecordKeeper(
      {
        ...{ directory, databasePath: join(directory, databaseName), clock, warn, hasToken },
        store: () => (this.#isOnDisk() ? this.#opened.store : null),
        failed: (error) => this.#noteFailure(error),
        written: () => this.#fillReserve(),
      },
      found,
    );
    this.#opened = this.#open(null);
    this.#checkDueMs = clock.monotonicMs() + checkEveryMs;
    const passing = this.#passingOn(() => this.#opened.store);
    const { condition, watch, record, reopen } = this;
    const committing = (commit: (version: PayloadCommit) => void) => (version: PayloadCommit) => {
      commit(version);
      this.#keeper.noteVersion(version);
    };
    this.store = {
      ...passing,
      commitPayload: committing(passing.commitPayload),
      commitPayloadUnflushed: committing(passing.commitPayloadUnflushed),
      care: { condition, watch, record, reopen },
    };
    this.#makeRoom();
    this.#look();
  }

  /** Begins to keep the record. Resolves when it is on the disk, or could not be written. */
  keepRecord(machine: () => MachineRecord): Promise<void> {
    return this.#keeper.begin(machine);
  }

  readonly condition = (): StoreCondition => {
    const { unwritable, healed } = this.#opened;
    // SQLite cannot tell a disk without inodes from a read-only one.
    const isFull =
      this.#lacksInodes || (unwritable === null ? this.#isDiskFull : unwritable.code === 'disk_full');
    const disk = isFull ? 'full' : unwritable && 'read-only';
    return { disk, unwritable: unwritable?.message ?? null, damage: this.#damage, healed };
  };

  readonly watch: StoreCare['watch'] = (tell) => {
    this.#watchers.add(tell);
    return () => this.#watchers.delete(tell);
  };

  readonly record: StoreCare['record'] = () => this.#keeper.record();

  readonly reopen = (): void => {
    const nowMs = this.#options.clock.monotonicMs();
    const isAgain = nowMs - this.#reopenedMs < 2 * reopenPauseMsMax;
    this.#reopenPauseMs = isAgain ? Math.min(reopenPauseMsMax, 2 * this.#reopenPauseMs) : reopenPauseMsMin;
    this.#reopenedMs = nowMs;
    const { store, lock } = this.#opened;
    this.#guarded(() => store.close());
    this.#opened = this.#open(lock);
    this.#damage = null;
    void this.#keeper.mend();
    this.#lookSoon();
  };

  /** Writes the record, and closes the database. */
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
    const { clock, warn } = this.#options;
    const at = formatTimestamp(clock.now());
    const record = this.#keeper.newest;
    const opened = openOrHeal({
      ...this.#options,
      record,
      reserve: this.#reserve,
      lock,
      damage: this.#damage,
      at,
    });
    if (opened.healed !== null) warn('the database was made anew from its record', { detail: opened.healed });
    return opened;
  }

  /** An object like the one that `current` gives, whose functions call those of the object that it gives at that time. */
  #passingOn<Part extends object>(current: () => Part): Part {
    const member = (name: string) => Reflect.get(current(), name);
    const entries = Object.entries(current()).map(([name, value]) => {
      if (typeof value === 'function')
        return [
          name,
          (...given: unknown[]) => this.#call(name, () => (member(name) as typeof value)(...given)),
        ];
      const isTable = typeof value === 'object' && value !== null && name !== 'repaired';
      return [name, isTable ? this.#passingOn(() => member(name) as object) : value];
    });
    return Object.fromEntries(entries);
  }

  #call<Result>(name: string, call: () => Result): Result {
    if (deciding.includes(name)) this.#keeper.hurry();
    else this.#keeper.touch();
    try {
      if (dispensable.includes(name)) return call();
      const result = withRoom(this.#reserve, call);
      // The log may have had room for the version, and the disk none for the files of its apps.
      if (name === 'commitPayloadUnflushed') this.#makeRoom();
      return result;
    } catch (error) {
      if (error instanceof StoreError) this.#noteFailure(error);
      throw error;
    }
  }

  #makeRoom(): void {
    if (this.#opened.unwritable !== null || this.#guarded(() => this.#reserve.hasRoom()) !== false) return;
    this.#guarded(() => this.#reserve.giveUp());
    this.#lookSoon();
  }

  // g[impl healing.found]
  #noteFailure(error: StoreError): void {
    if (error.code === 'busy' || this.#opened.unwritable !== null || this.#damage !== null) return;
    if (error.code === 'corrupt') this.#damage = causeOf(error);
    // A damaged page can make SQLite blame the disk.
    else this.#checkDueMs = Math.min(this.#checkDueMs, this.#checkedMs + checkPauseMs);
    this.#lookSoon();
  }

  /** The open database is the one on the disk, and stays so. */
  #isOnDisk(): boolean {
    return this.#opened.unwritable === null && !this.#awaitsHealing();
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
    const { directory, clock } = this.#options;
    const { unwritable } = this.#opened;
    const nowMs = clock.monotonicMs();
    const { disk } = this.condition();
    if (nowMs >= this.#checkDueMs && unwritable === null) this.#check(nowMs);
    this.#isDiskFull = this.#guarded(() => this.#reserve.isDiskFull()) === true;
    this.#lacksInodes = this.#guarded(() => this.#reserve.lacksInodes()) === true;
    this.#fillReserve();
    const isDamaged = this.#awaitsHealing();
    const isInTrouble = isDamaged || this.condition().disk !== null;
    clock.clearTimeout(this.#timer);
    this.#timer = clock.setTimeout(() => this.#look(), isInTrouble ? troubleLookEveryMs : diskLookEveryMs);
    const isWorthIt = unwritable === null ? isDamaged : takesWrites(directory, this.#reserve);
    const isDue = isWorthIt && nowMs >= this.#reopenedMs + this.#reopenPauseMs;
    if (isDue) this.#tell('reopen-due');
    else if (disk !== this.condition().disk) this.#tell('changed');
  }

  #tell(news: StoreNews): void {
    for (const tell of [...this.#watchers]) tell(news);
  }

  // g[impl healing.daily]
  #check(nowMs: number): void {
    this.#checkedMs = nowMs;
    this.#checkDueMs = nowMs + checkEveryMs;
    const found = this.#guarded(() => findDamage(this.#options.directory));
    if (found !== undefined) this.#damage = found;
    if (this.#damage === null) this.#tell('checked');
    void this.#keeper.mend();
  }

  #fillReserve(): void {
    if (this.#isClosed || this.#opened.unwritable !== null || this.#keeper.newest?.node.is !== 'member')
      return;
    this.#filling = this.#filling.then(() => this.#reserve.fill()).catch((error) => this.#complain(error));
  }

  /** Undefined when the disk fails. The node goes on, because its next write reports the failure to the leader. */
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
