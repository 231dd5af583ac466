/** Reads the objects of a source, and gives each the form in which it travels to the leader. */
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { brotli } from '../../deploy/files/brotli.ts';
import type { LackingObject, PackedForm } from '../../deploy/files/ports/source-uploads.ts';
import {
  BaseFinder,
  basesBetween,
  blockBytes,
  encodeManifest,
  type ObjectRef,
  packObject,
  sketchOf,
} from '../../deploy/rules.ts';
import { OperatorError } from '../../operator/index.ts';
import { type HashedSource, readInto } from './hash-source.ts';
import type { UploadCache } from './upload-cache.ts';

/** `offset` counts in `bytes`, and `size` is that of the plain object. */
export interface OutgoingObject extends ObjectRef {
  readonly bytes: Buffer;
  readonly offset: number;
  readonly packed?: PackedForm;
}

export class UploadPacker {
  /** The hashes of completely sent objects. If the leader still asks for such an object, it lacks a base of the delta. */
  readonly delivered = new Set<string>();
  readonly #source: HashedSource;
  readonly #cache: UploadCache | null;
  readonly #places: ReadonlyMap<string, { readonly path: string; readonly start: number }>;
  readonly #readBase = (sha256: string) => this.#cache?.read(sha256) ?? null;
  readonly #finder = new BaseFinder(this.#readBase);
  #candidatesOf: ReturnType<typeof basesBetween> | undefined;

  constructor(source: HashedSource, cache: UploadCache | null) {
    this.#source = source;
    this.#cache = cache;
    this.#places = new Map(
      source.manifest.files.flatMap(({ path, blocks }) =>
        blocks.map((sha256, index) => [sha256, { path, start: index * blockBytes }] as const),
      ),
    );
  }

  /** The result may use `buffer`, which has room for a block. */
  async prepare(object: LackingObject, buffer: Buffer): Promise<OutgoingObject> {
    const { sha256, size, offset, packed: begun } = object;
    const plain = { sha256, size, offset, bytes: this.#read(object, buffer) };
    if (sha256 !== this.#source.pin.sha256) this.#cache?.add(sha256, plain.bytes);
    // An object that began plain goes on plain.
    if (offset > 0) return plain;
    // One request may take the deltas of many blocks, and the connection must be served meanwhile.
    await nextTurn();
    const bases = (await this.#basesOf(plain)).map((base) => base.sha256);
    const packed = packObject(plain.bytes, { compressor: brotli, bases, read: this.#readBase });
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
    const buffer = Buffer.alloc(blockBytes);
    await this.#cache?.finish((block) => this.#read(block, buffer));
  }

  async #basesOf({ sha256, bytes }: OutgoingObject): Promise<readonly ObjectRef[]> {
    const last = this.#cache?.last;
    const { pin, manifest } = this.#source;
    if (last == null || last.pin.sha256 === pin.sha256 || this.delivered.has(sha256)) return [];
    if (sha256 === pin.sha256) return [last.pin];
    this.#candidatesOf ??= basesBetween(last.manifest, manifest);
    const candidates = this.#candidatesOf(sha256);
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
