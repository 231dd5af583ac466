/**
 * Decides when the record is written.
 *
 * A record that lags lets a damaged member fall back to an older version, and each write wears an SD card. So the first change after
 * a calm time is written at once, and a burst of changes when it has ended. A budget bounds the writes of a grove that never calms
 * down. Only what an operator decided (a join, a removal, a hold, a key) does not wait for the budget.
 *
 * What must always hold: the record is never ahead of the database on the disk, and no write to the disk happens in the turn of the
 * event loop that carries a payload.
 */
import type { Clock } from '../../ports/clock.ts';
import type { StoreLog } from '../log.ts';
import type { NodeStore } from '../open-store.ts';
import { StoreError, toStoreError } from '../store-error.ts';
import { isHealable, recordOf } from './node-record.ts';
import { flushLog, type MachineRecord, readRecords, type StoredRecord, writeRecord } from './record-files.ts';

export interface RecordKeeperParts {
  readonly directory: string;
  readonly databasePath: string;
  readonly clock: Clock;
  readonly warn: StoreLog;
  /** Null while the store is a copy in memory. */
  readonly store: () => NodeStore | null;
  readonly failed: (error: StoreError) => void;
  readonly written: (record: StoredRecord) => void;
}

type Content = Omit<StoredRecord, 'serial'>;

const lookAfterMs = 100;
/** Looks take at most this share of the processor, however many apps a node has. */
const lookShare = 1 / 20;
const quietMs = 1_000;
const calmMs = 30_000;
const burstWritesMax = 30;
const writeEarnedEveryMs = 60_000;
const retryMs = 60_000;

// g[impl healing.seldom]
export class RecordKeeper {
  /** Also while it is being written. */
  newest: StoredRecord | null;
  readonly #parts: RecordKeeperParts;
  #machine: (() => MachineRecord) | null = null;
  /** The JSON of the content that both copies have; empty when that is not known. */
  #onDisk = '';
  #seen = { changes: -1, json: '', sinceMs: 0 };
  #content: Content | null = null;
  #writtenMs = Number.NEGATIVE_INFINITY;
  /** When the budget is whole again. */
  #spentUntilMs = Number.NEGATIVE_INFINITY;
  #pauseMs = lookAfterMs;
  #timer: unknown = null;
  #writing: Promise<void> = Promise.resolve();

  constructor(parts: RecordKeeperParts, found: StoredRecord | null) {
    this.#parts = parts;
    this.newest = found;
  }

  /** Resolves when both copies are current, or could not be written. */
  begin(machine: () => MachineRecord): Promise<void> {
    this.#machine = machine;
    return this.mend();
  }

  /** Writes both copies again unless they are whole, and belong to this database as it is now. */
  mend(): Promise<void> {
    return this.#inTurn(async () => {
      const serial = this.#parts.store()?.notes().recordSerial;
      const [first, second] = readRecords(this.#parts.directory);
      const isSound = first && second && first.serial === serial && second.serial === serial;
      this.#onDisk = isSound ? JSON.stringify({ machine: first.machine, node: first.node }) : '';
      this.#seen.changes = -1;
      if (this.#isOutdated()) await this.#write();
    });
  }

  /** The store was used, and may have changed. */
  touch(delayMs = this.#pauseMs): void {
    if (this.#machine === null || this.#timer !== null) return;
    this.#timer = this.#parts.clock.setTimeout(() => {
      this.#timer = null;
      void this.#inTurn(() => this.#look());
    }, delayMs);
  }

  /** Writes what waits. */
  async close(): Promise<void> {
    await this.#inTurn(async () => {
      if (this.#isOutdated()) await this.#write();
    });
    this.stop();
    await this.#writing;
  }

  stop(): void {
    this.#machine = null;
    this.#parts.clock.clearTimeout(this.#timer);
  }

  async #look(): Promise<void> {
    const { clock } = this.#parts;
    const nowMs = clock.monotonicMs();
    const isOutdated = this.#isOutdated();
    this.#pauseMs = Math.max(lookAfterMs, (clock.monotonicMs() - nowMs) / lookShare);
    if (!isOutdated) return;
    const dueMs = Math.max(
      Math.min(this.#seen.sinceMs + quietMs, this.#writtenMs + calmMs),
      this.#spentUntilMs - burstWritesMax * writeEarnedEveryMs,
    );
    if (nowMs < dueMs && decisionsIn(this.#content) === decisionsIn(this.newest))
      return this.touch(Math.max(this.#pauseMs, Math.min(dueMs - nowMs, quietMs / 4)));
    this.#writtenMs = nowMs;
    this.#spentUntilMs = Math.max(this.#spentUntilMs, nowMs) + writeEarnedEveryMs;
    await this.#write();
  }

  #isOutdated(): boolean {
    const store = this.#parts.store();
    if (store === null || this.#machine === null) return false;
    const changes = store.recording.changes();
    if (changes !== this.#seen.changes) {
      this.#content = { machine: this.#machine(), node: recordOf(store) };
      const json = JSON.stringify(this.#content);
      const sinceMs = json === this.#seen.json ? this.#seen.sinceMs : this.#parts.clock.monotonicMs();
      this.#seen = { changes, json, sinceMs };
    }
    return this.#seen.json !== this.#onDisk;
  }

  async #write(): Promise<void> {
    const { directory, databasePath, written } = this.#parts;
    const store = this.#parts.store();
    if (store === null || this.#content === null) return;
    const { json } = this.#seen;
    const record = { serial: store.recording.raiseSerial(this.newest?.serial ?? 0), ...this.#content };
    this.newest = record;
    await flushLog(databasePath);
    await writeRecord(directory, record);
    this.#onDisk = json;
    written(record);
  }

  #inTurn(step: () => Promise<void>): Promise<void> {
    const { directory, clock, warn, failed } = this.#parts;
    this.#writing = this.#writing.then(step).catch((thrown: unknown) => {
      const error = toStoreError(thrown, directory);
      if (!(error instanceof StoreError)) throw error;
      warn('the record beside the database could not be written', { detail: error.message });
      clock.clearTimeout(this.#timer);
      this.#timer = null;
      this.touch(retryMs);
      failed(error);
    });
    return this.#writing;
  }
}

/** The parts of a record that come from an operator's decision, and without which a healed node would act against it or stay away. */
function decisionsIn(content: Content | null): string {
  const node = content?.node;
  if (!isHealable(node)) return node?.is ?? '';
  const way = node.is === 'member' ? node.way : null;
  const holds = node.apps.flatMap(({ name, hold }) => (hold === null ? [] : [name, hold]));
  const place = way && [way.groveId, way.isRevoked, way.confirmed.line, way.targets.length > 0];
  return JSON.stringify([place, holds, node.operatorKeys]);
}
