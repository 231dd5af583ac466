/**
 * The sources of a node, as the rest of the node sees them: apps say which they need, uploads add objects, and both read how far a
 * source is. It outlives the actors for files, and keeps their bytes out of events.
 */
import type { BlockStore, Clock, PutRefusal } from '../../src/ports/index.ts';
import { assert, type Manifest, namedSourcesMax, type ObjectRef } from '../../src/protocol/index.ts';
import { type FetchObstacle, Holding } from './holding.ts';
import { Listeners } from './listeners.ts';
import type { Placing } from './placing.ts';

export interface FilesOptions {
  /** Above this size of the block store, blocks that nothing needs are removed. Default: 2 GiB. */
  readonly storeBytesMax?: number | undefined;
  /** Caps the bytes of files in each direction. Default: no cap. */
  readonly bytesPerSecond?: number | undefined;
}

export interface SourceState {
  readonly isWhole: boolean;
  /** Null until the node has it. The sizes count only the manifest then. */
  readonly manifest: Manifest | null;
  readonly totalBytes: number;
  readonly lackingBytes: number;
  readonly obstacle: FetchObstacle | null;
  /** The time since the fetch last made progress; 0 without a fetch. */
  readonly idleMs: number;
}

/** An uploaded source is kept this long for the version that will name it. */
const uploadKeptMs = 7 * 24 * 3_600_000;

export class NodeSources {
  readonly storeBytesMax: number;
  /** By the hash of the source. The keeper drops those that nothing names. */
  readonly holdings = new Map<string, Holding>();
  /** The hashes of the sources that the version in force names. */
  named: ReadonlySet<string> = new Set();
  /** By the hash of the source: until when its upload is kept, by the monotonic clock. */
  readonly uploads = new Map<string, number>();
  /** For each app that waits for files: what it will do with them. */
  readonly placings = new Map<string, Placing>();
  /** Called when the node may need other sources than before. */
  readonly needsChanged = new Listeners();
  /** Called when a source has got its manifest, is a tenth further, whole, no longer whole, or has another obstacle; and every ten minutes of a fetch. */
  readonly progressed = new Listeners();
  readonly #wanted = new Map<string, readonly ObjectRef[]>();
  readonly #blocks: BlockStore;
  readonly #clock: Clock;

  constructor(
    { blocks, clock }: { readonly blocks: BlockStore; readonly clock: Clock },
    options: FilesOptions,
  ) {
    this.#blocks = blocks;
    this.#clock = clock;
    this.storeBytesMax = options.storeBytesMax ?? 2 ** 31;
  }

  /** Replaces the sources that this app needs. They are fetched, and kept until the app no longer needs them. */
  want(app: string, sources: readonly ObjectRef[]): void {
    const hashes = (list: readonly ObjectRef[] = []) => list.map(({ sha256 }) => sha256).join();
    if (hashes(this.#wanted.get(app)) === hashes(sources)) return;
    if (sources.length === 0) this.#wanted.delete(app);
    else this.#wanted.set(app, sources);
    for (const source of sources) this.track(source);
    this.needsChanged.tell();
  }

  /** The hashes of the sources that this node's own apps need. */
  wanted(): ReadonlySet<string> {
    return new Set([...this.#wanted.values()].flat().map(({ sha256 }) => sha256));
  }

  stateOf(source: ObjectRef): SourceState {
    const { isWhole, manifest, totalBytes, lackingBytes, obstacle, progressMs } =
      this.holdings.get(source.sha256) ?? new Holding(source, this.#blocks);
    const idleMs = progressMs === null ? 0 : this.#clock.monotonicMs() - progressMs;
    return { isWhole, manifest, totalBytes, lackingBytes, obstacle, idleMs };
  }

  /** Keeps a source that no version names yet, and returns the objects that it lacks: at first only its manifest. */
  beginUpload(source: ObjectRef): readonly ObjectRef[] {
    this.uploads.delete(source.sha256);
    for (const oldest of this.uploads.keys())
      if (this.uploads.size >= namedSourcesMax) this.uploads.delete(oldest);
    this.uploads.set(source.sha256, this.#clock.monotonicMs() + uploadKeptMs);
    const holding = this.track(source);
    this.#change([holding], () => holding.scan());
    this.needsChanged.tell();
    return holding.objects.filter(({ sha256 }) => holding.lacks(sha256));
  }

  /** Stores an object for all sources that have it. Null: it is stored. */
  put(sha256: string, bytes: Uint8Array): PutRefusal | null {
    const refusal = this.#blocks.put(sha256, bytes);
    if (refusal !== null) return refusal;
    const gaining = [...this.holdings.values()].filter((holding) => holding.lacks(sha256));
    this.#change(gaining, (holding) => {
      holding.noteStored({ sha256, size: bytes.length });
      if (holding.progressMs !== null) holding.progressMs = this.#clock.monotonicMs();
    });
    return null;
  }

  // g[impl blocks.verified]
  /** The verified bytes of an object. Null when it is absent or damaged: the sources that have it are then no longer whole. */
  read(sha256: string): Uint8Array | null {
    const bytes = this.#blocks.read(sha256);
    if (bytes !== null) return bytes;
    const losing = [...this.holdings.values()].filter(
      (holding) => holding.includes(sha256) && !holding.lacks(sha256),
    );
    this.#change(losing, (holding) => holding.scan());
    return null;
  }

  noteObstacle(holding: Holding, obstacle: FetchObstacle | null): void {
    this.#change([holding], () => {
      holding.obstacle = obstacle;
    });
  }

  track(source: ObjectRef): Holding {
    const holding = this.holdings.get(source.sha256) ?? new Holding(source, this.#blocks);
    this.holdings.set(source.sha256, holding);
    return holding;
  }

  /** The holding of a running fetch. */
  fetched(sha256: string): Holding {
    const holding = this.holdings.get(sha256);
    assert(holding !== undefined, 'a fetch ends before its holding is dropped');
    return holding;
  }

  #change(holdings: readonly Holding[], change: (holding: Holding) => void): void {
    const shown = () =>
      holdings.map(({ totalBytes, tenths, obstacle }) => `${totalBytes} ${tenths} ${obstacle?.kind}`).join();
    const needs = () => holdings.map(({ lackingBytes }) => lackingBytes > 0).join();
    const [shownBefore, needsBefore] = [shown(), needs()];
    holdings.forEach(change);
    if (needs() !== needsBefore) this.needsChanged.tell();
    if (shown() !== shownBefore) this.progressed.tell();
  }
}
