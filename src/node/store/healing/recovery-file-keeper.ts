/**
 * Decides when the recovery file is written.
 *
 * If the file lags behind, a member whose database is damaged falls back to an older version. But each write
 * wears an SD card. Falling back does harm only when an app has used the newer version, so an app asks for
 * the file to be written before it runs. Apart from that, the first change after a quiet period is written at
 * once, and a burst of changes is written when it has ended.
 *
 * In a grove that changes all the time, the writes are rate-limited. Urgent changes, called *decisions*, are
 * exempt: joining a grove, being removed, a change to an app's definition or hold, a change to the operators'
 * keys, and the verdict on an app's change.
 *
 * Building the recovery file reads the payload and every app, so it is built only when a write is due or a
 * decision may have been stored.
 *
 * What must always hold: the recovery file is never ahead of the database on the disk, and never behind the
 * files of an app. It is never written in the same turn of the event loop in which a payload is handled.
 */

import type { Clock } from '../../ports/clock.ts';
import { recordSerialNote } from '../../ports/index.ts';
import type { PayloadCommit } from '../../ports/store.ts';
import { backOffMs } from '../../protocol/index.ts';
import type { StoreLog } from '../log.ts';
import type { NodeStore, StoreExtension } from '../node-store.ts';
import { StoreError, toStoreError, withRereads } from '../store-error.ts';
import { recoveryStateOf } from './current-state.ts';
import { withRewoundLog } from './disk-reserve.ts';
import { flushLog, logBytes } from './log-file.ts';
import { type HostState, type RecoveryFile, readRecoveryCopies, writeRecoveryFile } from './recovery-file.ts';
import { hasLocalState } from './recovery-state.ts';

interface KeeperParts {
  readonly directory: string;
  readonly clock: Clock;
  readonly warn: StoreLog;
  readonly hasToken: boolean;
  /** Returns the store, or null while it is only a copy in memory or waits to be healed. */
  readonly store: () => NodeStore | null;
  readonly failed: (error: StoreError) => void;
  readonly written: () => void;
}

type Content = Pick<RecoveryFile, 'machine' | 'node'>;

const lookAfterMs = 100;
/**
 * Comparing the store with the recovery file may take at most this share of the processor's time, however
 * many apps the node has.
 */
const lookShare = 1 / 20;
const quietMs = 1_000;
const calmMs = 30_000;
const burstWritesMax = 30;
const writeEarnedEveryMs = 60_000;
/** The first pause after a failed write. It doubles with each further failure. */
const retryMsMin = 5_000;
const retryMsMax = 60_000;

// g[impl healing.seldom]
export class RecoveryFileKeeper {
  /** The newest recovery file, including one that is still being written. */
  newest: RecoveryFile | null;
  /** Why the last write failed. It is null after a successful write, and during `repair`. */
  failure: string | null = null;
  #retryMs = retryMsMin;
  readonly #parts: KeeperParts;
  #machine: (() => HostState) | null = null;
  /**
   * The JSON of the content that both copies of the recovery file have on the disk. It is empty when that is
   * not known.
   */
  #onDisk = '';
  #seen = { changes: -1, json: '' };
  #content: Content | null = null;
  #writtenMs = Number.NEGATIVE_INFINITY;
  #versionMs = Number.NEGATIVE_INFINITY;
  #mayHaveDecision = false;
  /**
   * Writes of the recovery file are rate-limited, as by a token bucket. This is the time at which the bucket
   * is full again.
   */
  #spentUntilMs = Number.NEGATIVE_INFINITY;
  #pauseMs = lookAfterMs;
  #timer: unknown = null;
  #writing: Promise<void> = Promise.resolve();
  /**
   * A write of the recovery file that an app has asked for, and that has not begun yet. Other apps that ask
   * in the meantime share this write.
   */
  #asked: Promise<void> | null = null;

  constructor(parts: KeeperParts, found: RecoveryFile | null) {
    this.#parts = parts;
    this.newest = found;
  }

  /**
   * Starts keeping the recovery file up to date. Resolves when both copies are current, or could not be
   * written.
   */
  begin(machine: () => HostState): Promise<void> {
    this.#machine = machine;
    return this.repair();
  }

  /**
   * Rewrites both copies of the recovery file, unless they are intact and match the current state of the
   * database.
   */
  repair(): Promise<void> {
    const hasFailed = this.failure !== null;
    this.failure = null;
    return this.#inTurn(async () => {
      const serial = this.#parts.store()?.note(recordSerialNote);
      const copies = readRecoveryCopies(this.#parts.directory);
      const [first] = copies;
      const isSound = first && copies.every((copy) => copy && copy.serial === serial && !copy.isClosed);
      this.#onDisk =
        isSound && !hasFailed ? JSON.stringify({ machine: first.machine, node: first.node }) : '';
      this.#seen.changes = -1;
      this.#mayHaveDecision = false;
      await this.#write();
    });
  }

  // g[impl healing.before-files]
  /** Brings the recovery file up to date before an app runs. See `StoreCare.saveRecoveryFile`. */
  saveRecoveryFile(): Promise<void> | null {
    if (this.#parts.store() === null) return null;
    this.#asked ??= new Promise((resolve) => this.#parts.clock.setTimeout(resolve, 0)).then(() =>
      this.#inTurn(() => {
        this.#asked = null;
        return this.#write();
      }),
    );
    return this.#asked;
  }

  /**
   * Notes that the store was used and may have changed. The store is compared with the recovery file once the
   * rate limit allows the next write.
   */
  touch(): void {
    if (this.#timer !== null) return;
    this.#lookIn(Math.max(this.#pauseMs, this.#dueMs() - this.#parts.clock.monotonicMs()));
  }

  /**
   * Notes that the store may have stored an urgent change, such as a revoked key. The store is then compared
   * with the recovery file without waiting for the rate limit.
   */
  hurry(): void {
    if (!this.#mayHaveDecision) this.#lookIn(this.#pauseMs);
    this.#mayHaveDecision = true;
  }

  /** Notes that the store has committed a version. */
  noteVersion(commit: PayloadCommit): void {
    this.#versionMs = this.#parts.clock.monotonicMs();
    if (this.changesPlace(commit)) this.hurry();
    else this.touch();
  }

  /**
   * Whether a version gives the node another position in the grove than its recovery file records. That is so
   * in three cases: the node becomes or ceases to be the leader, the node is removed or listed again, or the
   * term chain changes.
   */
  changesPlace({ role, revokesUs, version }: PayloadCommit): boolean {
    const node = this.newest?.node;
    if (node === undefined || !('way' in node)) return true;
    const { isRevoked, confirmed } = node.way;
    return (
      (role === 'leader') !== (node.is === 'leader') ||
      isRevoked !== revokesUs ||
      confirmed.line !== version.termChain
    );
  }

  /** Writes any pending change to the recovery file, and stops updating it. */
  async close(): Promise<void> {
    await this.#inTurn(() => this.#write());
    this.#machine = null;
    this.#parts.clock.clearTimeout(this.#timer);
    await this.#writing;
  }

  // g[impl healing.replaced]
  /**
   * Records a clean stop in the recovery file, after a sound database was closed. It does not do so if SQLite
   * has left its write-ahead log behind, as on a full disk, because the writes in that log may still be lost.
   */
  markClosed(): Promise<void> {
    const { directory } = this.#parts;
    return this.#inTurn(async () => {
      if (hasLocalState(this.newest?.node) && logBytes(directory) === null)
        await writeRecoveryFile(directory, { ...this.newest, isClosed: true });
    });
  }

  #lookIn(delayMs: number): void {
    const { clock } = this.#parts;
    if (this.#machine === null) return;
    clock.clearTimeout(this.#timer);
    this.#timer = clock.setTimeout(() => {
      this.#timer = null;
      void this.#inTurn(() => this.#look());
    }, delayMs);
  }

  /**
   * The earliest time at which an ordinary change may be written to the recovery file. Urgent changes (see
   * `decisionsIn`) do not wait for it.
   */
  #dueMs(): number {
    const quietFromMs = Math.max(this.#versionMs, this.#writtenMs) + quietMs;
    return Math.max(
      Math.min(quietFromMs, this.#writtenMs + calmMs),
      this.#spentUntilMs - burstWritesMax * writeEarnedEveryMs,
    );
  }

  async #look(): Promise<void> {
    const { clock } = this.#parts;
    const nowMs = clock.monotonicMs();
    const isDue = nowMs >= this.#dueMs();
    if (!isDue && !this.#mayHaveDecision) return this.touch();
    this.#mayHaveDecision = false;
    const isOutdated = this.#isOutdated();
    this.#pauseMs = Math.max(lookAfterMs, (clock.monotonicMs() - nowMs) / lookShare);
    if (!isOutdated) return;
    const extension = this.#parts.store()?.extension;
    if (!isDue && decisionsIn(this.#content, extension) === decisionsIn(this.newest, extension))
      return this.touch();
    this.#writtenMs = nowMs;
    // Ordinary writes of the recovery file are rate-limited, and each uses up part of the allowance. An
    // urgent write may happen before the limit allows one (`isDue` is false). It uses up nothing, because
    // otherwise a burst of urgent writes could delay the next ordinary write for hours.
    if (isDue) this.#spentUntilMs = Math.max(this.#spentUntilMs, nowMs) + writeEarnedEveryMs;
    await this.#write();
  }

  #isOutdated(): boolean {
    const store = this.#parts.store();
    if (store === null || this.#machine === null) return false;
    const changes = store.recording.changes();
    if (changes !== this.#seen.changes) {
      this.#content = {
        machine: this.#machine(),
        node: withRereads(() => recoveryStateOf(store, this.#parts.hasToken)),
      };
      this.#seen = { changes, json: JSON.stringify(this.#content) };
    }
    return this.#seen.json !== this.#onDisk;
  }

  /** Writes the recovery file, unless both copies are current. */
  async #write(): Promise<void> {
    const { directory, written } = this.#parts;
    const store = this.#parts.store();
    if (!this.#isOutdated() || store === null || this.#content === null) return;
    const { json } = this.#seen;
    const { recording, space } = store;
    const serial = withRewoundLog(space, () => recording.raiseSerial(this.newest?.serial ?? 0));
    const recoveryFile = { serial, ...this.#content };
    const blocks = this.#onDisk === '' ? 'all' : 'changed';
    this.newest = recoveryFile;
    await flushLog(directory);
    await writeRecoveryFile(directory, recoveryFile, blocks);
    this.#onDisk = json;
    this.failure = null;
    this.#retryMs = retryMsMin;
    written();
  }

  #inTurn(step: () => Promise<void>): Promise<void> {
    const { directory, warn, failed } = this.#parts;
    this.#writing = this.#writing.then(step).catch((thrown: unknown) => {
      const error = toStoreError(thrown, directory);
      if (!(error instanceof StoreError)) throw error;
      warn('the record beside the database could not be written', { detail: error.message });
      // g[impl healing.unrecorded]
      this.failure = error.message;
      this.#onDisk = '';
      this.#lookIn(this.#retryMs);
      this.#retryMs = backOffMs(this.#retryMs, 1, retryMsMax);
      failed(error);
    });
    return this.#writing;
  }
}

/**
 * Picks the parts of a recovery file whose changes must be written at once, and returns them as JSON. If
 * these parts were outdated, a node that rebuilt its database could for example accept a revoked key again,
 * or fail to reach its grove.
 */
function decisionsIn(content: Content | null, extension: StoreExtension | undefined): string {
  const node = content?.node;
  if (!hasLocalState(node)) return node?.is ?? '';
  const way = 'way' in node ? node.way : null;
  const place = way && [way.groveId, way.isRevoked, way.confirmed.line, way.targets.length > 0];
  return JSON.stringify([
    node.is,
    place,
    extension?.decisionsIn(node),
    node.operatorKeys,
    node.unconfirmedKeys,
    node.machineId,
  ]);
}
