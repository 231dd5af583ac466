/**
 * The leader's side of an upload. Objects arrive in pieces, because a slow line cannot carry a block within the deadline of a request.
 * The block store is the only lasting state, so any client resumes any upload by asking what is lacking.
 */
import type { LifeNotice } from '../../machines/notices.ts';
import type { LackingObject, SourceUploads, UploadPage, UploadPiece } from '../../src/ports/index.ts';
import { type ObjectRef, refuse } from '../../src/protocol/index.ts';
import type { Refusal, Result } from '../../src/protocol/types.ts';
import type { Needs } from '../node-resources.ts';
import { missingRoom } from './block-room.ts';

type UploadNeeds = Needs<'sources', 'blocks' | 'store'>;

/** At most 128 MiB, which a slow disk reads well within the deadline of an answer. */
const pageObjectsMax = 512;
/** Links and timers run after so many objects were hashed. */
const turnObjectsMax = 16;
const unfinishedMax = 16;
const done = { ok: true, value: null } as const;

// i[impl sources.upload]
export class Uploads implements SourceUploads {
  /** By the hash of the object, the least recently continued first. */
  readonly #unfinished = new Map<string, { readonly bytes: Uint8Array; filledBytes: number }>();
  readonly #needs: UploadNeeds;
  readonly #life: () => LifeNotice;

  constructor(needs: UploadNeeds, life: () => LifeNotice) {
    this.#needs = needs;
    this.#life = life;
  }

  holds(source: ObjectRef): boolean {
    return this.#needs.sources.isStored(source);
  }

  async begin(source: ObjectRef, from: number): Promise<Result<UploadPage, Refusal>> {
    const { sources } = this.#needs;
    // Only the request for the first page scans the block store. Later pages reuse the holding.
    const holding = (from > 0 && sources.holdings.get(source.sha256)) || sources.beginUpload(source);
    if (holding.obstacle?.kind === 'bad-manifest')
      return refuse('requirements_invalid', `the source ${holding.obstacle.detail}`);
    const missingBytes = holding.isWhole ? 0 : missingRoom(this.#needs, this.#life(), holding);
    if (missingBytes > 0) {
      const message = `the leader's disk lacks ${Math.ceil(missingBytes / 1_048_576)} MiB: make room there`;
      return refuse('requirements_invalid', message, { missing_bytes: missingBytes });
    }
    const next = from + pageObjectsMax;
    const page = holding.objects.slice(from, next);
    const lacking: LackingObject[] = [];
    while (page.length > 0) {
      const held: ObjectRef[] = [];
      // After a power cut, a block may have the right size and wrong bytes.
      for (const object of page.splice(0, turnObjectsMax))
        if (sources.read(object.sha256) !== null) held.push(object);
        else lacking.push({ ...object, offset: this.#unfinished.get(object.sha256)?.filledBytes ?? 0 });
      const flushed = await this.#flush(held);
      if (!flushed.ok) return flushed;
    }
    return { ok: true, value: { lacking, next: next < holding.objects.length ? next : null } };
  }

  put(source: ObjectRef, { sha256, offset, bytes }: UploadPiece): Result<null, Refusal> {
    const { sources } = this.#needs;
    const holding = sources.holdings.get(source.sha256);
    const size = holding?.sizeOf(sha256);
    if (size === undefined || !holding?.lacks(sha256)) return done;
    const object = this.#unfinished.get(sha256) ?? { bytes: new Uint8Array(size), filledBytes: 0 };
    if (offset + bytes.length > object.bytes.length)
      return refuse('invalid_request', `a piece goes beyond the end of ${sha256}`);
    if (offset > object.filledBytes) return done;
    object.bytes.set(bytes, offset);
    object.filledBytes = Math.max(object.filledBytes, offset + bytes.length);
    this.#unfinished.delete(sha256);
    if (object.filledBytes === object.bytes.length) return this.#store(sha256, object.bytes);
    for (const oldest of this.#unfinished.keys())
      if (this.#unfinished.size >= unfinishedMax) this.#unfinished.delete(oldest);
    this.#unfinished.set(sha256, object);
    return done;
  }

  keep(source: ObjectRef): Promise<Result<null, Refusal>> {
    return this.#flush(this.#needs.sources.beginUpload(source).objects);
  }

  #store(sha256: string, bytes: Uint8Array): Result<null, Refusal> {
    const refusal = this.#needs.sources.put(sha256, bytes);
    if (refusal === null) return done;
    const message =
      refusal.kind === 'wrong-bytes' ? 'its bytes differ from those that were signed' : refusal.detail;
    return refuse('requirements_invalid', message);
  }

  async #flush(objects: readonly ObjectRef[]): Promise<Result<null, Refusal>> {
    const problem = objects.length === 0 ? null : await this.#needs.ports.blocks.flush(objects);
    return problem === null ? done : refuse('requirements_invalid', problem);
  }
}
