/** Reads the objects of a source, and gives each the form in which it travels to the leader. */
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { brotli } from '../../deploy/files/brotli.ts';
import type { LackingObject, PackedForm } from '../../deploy/files/ports/source-uploads.ts';
import {
  type BaseCandidates,
  BaseFinder,
  basesBetween,
  batchBytesOf,
  blocksOfSource,
  chooseBatch,
  encodeManifest,
  fileBlockBytes,
  namedBatch,
  type ObjectRef,
  packObject,
  sketchOf,
} from '../../deploy/rules.ts';
import { OperatorError } from '../../node/operator/index.ts';
import { type HashedSource, readInto } from './hash-source.ts';
import type { UploadCache } from './upload-cache.ts';

/** `offset` counts in `bytes`, and `size` is that of the plain object or batch. */
export interface OutgoingObject extends ObjectRef {
  readonly bytes: Buffer;
  readonly offset: number;
  readonly packed?: PackedForm;
  /** The number of objects, if this is a batch. `sha256` is then the hash of the first object. */
  readonly parts?: number;
}

export class UploadPacker {
  /**
   * The hashes of completely sent objects. If the leader still asks for such an object, it lacks a base of
   * the delta.
   */
  readonly delivered = new Set<string>();
  readonly #source: HashedSource;
  readonly #cache: UploadCache | null;
  /** In the leader's order. */
  readonly #objects: readonly ObjectRef[];
  readonly #indexes: ReadonlyMap<string, number>;
  readonly #batchBytesMax: number;
  readonly #places: ReadonlyMap<string, { readonly path: string; readonly start: number }>;
  readonly #readBase = (sha256: string) => this.#cache?.read(sha256) ?? null;
  readonly #finder = new BaseFinder(this.#readBase);
  #candidatesOf: ReturnType<typeof basesBetween> | undefined;

  constructor(source: HashedSource, cache: UploadCache | null, takesBatches: boolean) {
    this.#source = source;
    this.#cache = cache;
    this.#objects = [source.pin, ...blocksOfSource(source.manifest)];
    this.#indexes = new Map(this.#objects.map(({ sha256 }, index) => [sha256, index]));
    this.#batchBytesMax = takesBatches ? batchBytesOf(this.#objects) : 0;
    this.#places = new Map(
      source.manifest.files.flatMap(({ path, blocks }) =>
        blocks.map((sha256, index) => [sha256, { path, start: index * fileBlockBytes }] as const),
      ),
    );
  }

  // g[impl transfer.upload-batches]
  /**
   * Takes the first object from `due`, or a batch of up to `batchBytes` that begins with it. Undefined when
   * none is due. The result may use `buffer`, which has room for a block.
   */
  prepareNext(
    due: Map<string, LackingObject>,
    batchBytes: number,
    buffer: Buffer,
  ): Promise<OutgoingObject> | undefined {
    const [first] = due.values();
    if (first === undefined) return undefined;
    const batch = this.#batchFrom(first, due, batchBytes);
    for (const { sha256 } of batch ?? [first]) due.delete(sha256);
    const { sha256, size } = first;
    if (!batch)
      return this.#pack(
        { sha256, size, offset: first.offset, bytes: this.#take(first, buffer) },
        first.packed,
      );
    const begun = first.batch?.parts === batch.length ? first.batch : undefined;
    const offset = begun?.tag === undefined ? (begun?.offset ?? 0) : 0;
    const bytes = Buffer.concat(batch.map((block) => this.#take(block, Buffer.allocUnsafe(block.size))));
    return this.#pack({ sha256, size: bytes.length, offset, bytes, parts: batch.length }, begun);
  }

  /** A batch that the leader has partly received keeps its objects, so that the upload can resume. */
  #batchFrom(first: LackingObject, due: ReadonlyMap<string, LackingObject>, batchBytes: number) {
    const index = this.#indexes.get(first.sha256) ?? 0;
    if (first.batch !== undefined) return namedBatch(this.#objects, index, first.batch.parts);
    const mayJoin = ({ sha256 }: ObjectRef) => {
      const lacking = due.get(sha256);
      if (lacking === undefined || lacking.offset > 0 || lacking.packed || lacking.batch) return false;
      const { guesses, searchable } = this.#candidates(sha256);
      return guesses.length + searchable.length === 0;
    };
    return chooseBatch(this.#objects, index, Math.min(batchBytes, this.#batchBytesMax), mayJoin);
  }

  /** Reads an object, and keeps a block for the next upload. */
  #take(object: ObjectRef, buffer: Buffer): Buffer {
    const bytes = this.#read(object, buffer);
    if (object.sha256 !== this.#source.pin.sha256) this.#cache?.add(object.sha256, bytes);
    return bytes;
  }

  /** `begun`: the packed form whose start the leader has. */
  async #pack(
    plain: OutgoingObject,
    begun: { readonly tag?: number | undefined; readonly offset: number } | undefined,
  ): Promise<OutgoingObject> {
    const isBatch = plain.parts !== undefined;
    // An object that began plain goes on plain.
    if (plain.offset > 0) return plain;
    // One request may take the deltas of many blocks, and the connection must be served meanwhile.
    await nextTurn();
    const bases = (isBatch ? [] : await this.#basesOf(plain)).map((base) => base.sha256);
    const packed = packObject(plain.bytes, { compressor: brotli, bases, read: this.#readBase }, isBatch);
    if (packed === null) return plain;
    const { bytes, tag } = packed;
    return {
      ...plain,
      offset: begun?.tag === tag ? begun.offset : 0,
      bytes: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length),
      packed: { size: bytes.length, tag, bases },
    };
  }

  /** The leader has the whole source. */
  async finish(): Promise<void> {
    const buffer = Buffer.alloc(fileBlockBytes);
    await this.#cache?.finish((block) => this.#read(block, buffer));
  }

  #candidates(sha256: string): BaseCandidates {
    const last = this.#cache?.last;
    const { pin, manifest } = this.#source;
    if (last == null || last.pin.sha256 === pin.sha256 || this.delivered.has(sha256))
      return { guesses: [], searchable: [] };
    if (sha256 === pin.sha256) return { guesses: [last.pin], searchable: [] };
    this.#candidatesOf ??= basesBetween(last.manifest, manifest);
    return this.#candidatesOf(sha256);
  }

  async #basesOf({ sha256, bytes }: OutgoingObject): Promise<readonly ObjectRef[]> {
    const candidates = this.#candidates(sha256);
    if (candidates.searchable.length === 0) return candidates.guesses;
    const search = this.#finder.search(sketchOf(bytes), candidates);
    let step = search.next();
    for (; !step.done; step = search.next()) await nextTurn();
    return step.value;
  }

  #read({ sha256, size }: ObjectRef, buffer: Buffer): Buffer {
    const { pin, manifest, root } = this.#source;
    if (sha256 === pin.sha256) return Buffer.from(encodeManifest(manifest));
    const place = this.#places.get(sha256);
    if (place === undefined)
      throw new OperatorError('bad_answer', 'the leader asks for a block of another source');
    return readInto(buffer.subarray(0, size), join(root, place.path), place.start);
  }
}
