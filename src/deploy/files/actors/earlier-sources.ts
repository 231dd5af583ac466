/**
 * The sources that this node has held, as bases for deltas and for a rollback. The block store does not know
 * which app a block belongs to, and a hub does not run the apps. So the list is stored in the database.
 * Losing the list only makes the next transfer larger.
 */

import { declareNote } from '../../../node/ports/index.ts';
import type { DeployPorts } from '../../actors/deploy-ports.ts';
import { BaseFinder, type Sketch } from '../rules/block-sketch.ts';
import { basesBetween, predecessorOf } from '../rules/delta-bases.ts';
import { type HeldSource, withUses } from '../rules/held-sources.ts';
import { blocksOfSource, type Manifest, type ObjectRef, readManifest } from '../rules/manifest.ts';
import type { AppSource } from '../rules/source-pins.ts';
import type { SourceHolding } from './holding.ts';
import type { NodeSources } from './node-sources.ts';

/** The sources that this node has had whole. Their objects are the bases of deltas. */
const heldSourcesNote = declareNote<readonly HeldSource[]>('heldSources', []);

/** Beside those that the version names. */
const formerSourcesMax = 64;

interface Pairing {
  /** The new source's manifest at the time of pairing. */
  readonly manifest: Manifest | null;
  readonly basesOf: (sha256: string) => readonly string[] | SearchBases;
}

/** Finds the hashes of a block's bases from its sketch, in short steps. */
export type SearchBases = (sketch: Sketch) => Generator<void, readonly string[]>;

// g[impl transfer.bases]
export class EarlierSources {
  readonly #ports: Pick<DeployPorts, 'store' | 'blocks'>;
  readonly #sources: NodeSources;
  #named: readonly AppSource[] = [];
  /** Null until the note is read. */
  #held: readonly HeldSource[] | null = null;
  /** For the running fetches. */
  readonly #pairings = new Map<SourceHolding, Pairing>();

  constructor(ports: Pick<DeployPorts, 'store' | 'blocks'>, sources: NodeSources) {
    this.#ports = ports;
    this.#sources = sources;
  }

  /** Notes which of the version's sources are whole. Throws when the store fails. */
  review(named: readonly AppSource[]): void {
    const { store } = this.#ports;
    const { holdings } = this.#sources;
    this.#named = named;
    for (const holding of this.#pairings.keys())
      if (holding.progressMs === null) this.#pairings.delete(holding);
    const before = this.#held ?? store.note(heldSourcesNote);
    const whole = named.filter(({ sha256 }) => holdings.get(sha256)?.isWhole);
    this.#held = withUses(before, whole, this.#sources.wanted()).slice(0, named.length + formerSourcesMax);
    if (JSON.stringify(this.#held) !== JSON.stringify(before))
      store.keepNotes(heldSourcesNote.of(this.#held));
  }

  /** The hashes of the objects of each app's previous release. */
  previousObjects(): ReadonlySet<string> {
    const previous = (this.#held ?? []).filter(({ use }) => use === 'previous');
    const objects = previous.flatMap((source) => {
      const manifest = this.#manifestOf(source);
      return manifest === null ? [] : [source, ...blocksOfSource(manifest)];
    });
    return new Set(objects.map(({ sha256 }) => sha256));
  }

  #manifestOf({ sha256 }: ObjectRef): Manifest | null {
    const bytes = this.#sources.read(sha256);
    const read = bytes && readManifest(bytes);
    return read?.ok ? read.value : null;
  }

  /**
   * The hashes of the stored objects that probably resemble the missing object. For a block of a large file,
   * returns a function that searches for them.
   */
  basesOf(holding: SourceHolding, { sha256 }: ObjectRef): readonly string[] | SearchBases {
    const known = this.#pairings.get(holding);
    const { manifest } = holding;
    const pairing = known?.manifest === manifest ? known : { manifest, basesOf: this.#pair(holding) };
    this.#pairings.set(holding, pairing);
    return pairing.basesOf(sha256);
  }

  #pair({ source, manifest }: SourceHolding): Pairing['basesOf'] {
    const isStored = (object: ObjectRef) => this.#ports.blocks.has(object);
    const storedHashes = (bases: readonly ObjectRef[]) => bases.filter(isStored).map(({ sha256 }) => sha256);
    const named = this.#named.find(({ sha256 }) => sha256 === source.sha256);
    const earlier = named && predecessorOf(named, (this.#held ?? []).filter(isStored));
    if (earlier === undefined) return () => [];
    if (manifest === null) return () => storedHashes([earlier]);
    const earlierManifest = this.#manifestOf(earlier);
    if (earlierManifest === null) return () => [];
    const candidatesOf = basesBetween(earlierManifest, manifest);
    const finder = new BaseFinder((sha256) => this.#sources.read(sha256));
    return (sha256) => {
      const candidates = candidatesOf(sha256);
      if (candidates.searchable.length === 0) return storedHashes(candidates.guesses);
      return function* (sketch) {
        return storedHashes(yield* finder.search(sketch, candidates));
      };
    };
  }
}
