/**
 * The leader's side of an upload. Objects arrive in pieces, because a slow line cannot carry a block within
 * the deadline of a request. The block store is the only lasting state, so any client resumes any upload by
 * asking what is lacking.
 */

import type { LifeNotice } from '../../../../machines/notices.ts';
import { type Refusal, type Result, refuse } from '../../../node/protocol/index.ts';
import type { Needs } from '../../actors/resources.ts';
import type {
  FetchOutcome,
  LackingObject,
  SourceUploads,
  UploadPage,
  UploadPiece,
} from '../ports/source-uploads.ts';
import { namedBatch, storeBatch } from '../rules/batches.ts';
import { type ObjectRef, sumOfSizes } from '../rules/manifest.ts';
import { unpackObject } from '../rules/packed-object.ts';
import { missingRoom } from './block-room.ts';
import type { SourceHolding } from './holding.ts';
import { UnfinishedObjects } from './unfinished-objects.ts';

type UploadNeeds = Needs<'sources' | 'earlierSources', 'blocks' | 'store' | 'compressor'>;

/** By hash, how far an upload has secured each object. */
type Secured = Map<string, 'verified' | 'flushed'>;

/** At most 128 MiB, which a slow disk reads well within the deadline of an answer. */
const pageObjectsMax = 512;
/** Links and timers run after so many objects were hashed, during their flush. */
const turnObjectsMax = 16;
/** Links may still be opening, and a fetch begins a new round with each. */
const noHolderMs = 5_000;
const done = { ok: true, value: null } as const;
/** After this code, the command line of every release asks what is lacking, and goes on from there. */
const startGone = refuse(
  'server_busy',
  'the leader no longer has the start of this piece: ask what it lacks, and send that',
);

export class Uploads implements SourceUploads {
  readonly #unfinished = new UnfinishedObjects();
  /**
   * Lasts from an upload's first round to its last. So an upload verifies each object once, and the next
   * upload finds new damage.
   */
  readonly #secured = new WeakMap<SourceHolding, Secured>();
  readonly #needs: UploadNeeds;
  readonly #life: () => LifeNotice;

  constructor(needs: UploadNeeds, life: () => LifeNotice) {
    this.#needs = needs;
    this.#life = life;
  }

  holds(source: ObjectRef): boolean {
    return this.#needs.sources.isStored(source);
  }

  read({ sha256 }: ObjectRef): Uint8Array | null {
    return this.#needs.sources.read(sha256);
  }

  async begin(source: ObjectRef, from: number, isLaterRound = false): Promise<Result<UploadPage, Refusal>> {
    const { sources } = this.#needs;
    // Only the request for the first page scans the block store. Later pages reuse the holding.
    const holding =
      (from > 0 && sources.holdings.get(source.sha256)) ||
      sources.beginUpload(source, { wasScanned: isLaterRound });
    if (holding.obstacle?.kind === 'bad-manifest')
      return refuse('requirements_invalid', `the source ${holding.obstacle.detail}`);
    const missingBytes = holding.isWhole ? 0 : missingRoom(this.#needs, this.#life(), holding);
    if (missingBytes > 0) {
      const message = `the leader's disk lacks ${Math.ceil(missingBytes / 1_048_576)} MiB: make room there`;
      return refuse('requirements_invalid', message, { missing_bytes: missingBytes });
    }
    const secured: Secured = ((isLaterRound || from > 0) && this.#secured.get(holding)) || new Map();
    this.#secured.set(holding, secured);
    const due = holding.objects
      .slice(from)
      .filter(({ sha256 }) => secured.get(sha256) !== 'flushed' || holding.lacks(sha256));
    const [page, following] = [due.slice(0, pageObjectsMax), due[pageObjectsMax]];
    const lacking = await this.#secure(holding, page, secured);
    if (!lacking.ok) return lacking;
    const next = following === undefined ? null : holding.objects.indexOf(following);
    if (next === null && holding.isWhole) {
      this.#secured.delete(holding);
      this.#unfinished.dropSource(source.sha256);
    }
    return { ok: true, value: { lacking: lacking.value, next } };
  }

  // g[impl transfer.upload-batches] g[impl transfer.upload-pieces]
  async put(source: ObjectRef, piece: UploadPiece, pause = async () => {}): Promise<Result<null, Refusal>> {
    const { sha256, offset, bytes, packed, parts } = piece;
    const holding = this.#needs.sources.resumeUpload(source);
    if (holding === undefined) return startGone;
    if (!holding.lacks(sha256)) return done;
    const index = holding.indexOf(sha256);
    const objects = parts
      ? namedBatch(holding.objects, index, parts)
      : holding.objects.slice(index, index + 1);
    if (objects === null)
      return refuse('invalid_request', `the source has no batch of ${parts} objects from ${sha256} on`);
    const size = sumOfSizes(objects);
    const [length, tag] = [packed?.size ?? size, packed?.tag];
    if (length > size)
      return refuse('invalid_request', `the packed form of ${sha256} is longer than the object`);
    if (offset + bytes.length > length)
      return refuse('invalid_request', `a piece goes beyond the end of ${sha256}`);
    const form = { sha256, length, tag, parts };
    const begun = this.#unfinished.find(source.sha256, form);
    if (offset > (begun?.filledBytes ?? 0)) return startGone;
    const object = begun ?? { ...form, bytes: new Uint8Array(length), filledBytes: 0 };
    object.bytes.set(bytes, offset);
    object.filledBytes = Math.max(object.filledBytes, offset + bytes.length);
    if (object.filledBytes < length) {
      this.#unfinished.keep(source.sha256, object);
      return done;
    }
    this.#unfinished.drop(object);
    return this.#store(holding, objects, { ...piece, bytes: object.bytes }, pause);
  }

  fetch(source: ObjectRef): FetchOutcome {
    const { sources } = this.#needs;
    sources.fetchUnnamed(source, true);
    const { isWhole, obstacle, idleMs } = sources.stateOf(source);
    if (!isWhole && (obstacle === null || idleMs < noHolderMs)) return 'fetching';
    sources.fetchUnnamed(source, false);
    return isWhole ? 'whole' : 'failed';
  }

  keep(source: ObjectRef): Promise<Result<null, Refusal>> {
    return this.#flush(this.#needs.sources.beginUpload(source, { wasScanned: true }).objects);
  }

  /** Verifies and flushes the objects that the store has, and returns the others. */
  async #secure(
    holding: SourceHolding,
    objects: readonly ObjectRef[],
    secured: Secured,
  ): Promise<Result<LackingObject[], Refusal>> {
    // After a power cut, a block may have the right size and wrong bytes.
    const isHeld = ({ sha256 }: ObjectRef) =>
      !holding.lacks(sha256) && (secured.has(sha256) || this.#needs.sources.read(sha256) !== null);
    const lacking: LackingObject[] = [];
    for (let start = 0; start < objects.length; start += turnObjectsMax) {
      const held: ObjectRef[] = [];
      for (const object of objects.slice(start, start + turnObjectsMax))
        if (isHeld(object)) held.push(object);
        else lacking.push(this.#withProgress(holding, object));
      const flushed = await this.#flush(held);
      if (!flushed.ok) return flushed;
      for (const { sha256 } of held) secured.set(sha256, 'flushed');
    }
    return { ok: true, value: lacking };
  }

  #withProgress(holding: SourceHolding, object: ObjectRef): LackingObject {
    const begun = this.#unfinished.formsOf(holding.source.sha256, object.sha256).at(-1);
    const { tag, parts, filledBytes: offset = 0 } = begun ?? {};
    if (parts !== undefined) return { ...object, offset: 0, batch: { parts, tag, offset } };
    return tag === undefined ? { ...object, offset } : { ...object, offset: 0, packed: { tag, offset } };
  }

  async #store(
    holding: SourceHolding,
    objects: readonly ObjectRef[],
    { sha256, bytes, packed }: UploadPiece,
    pause: () => Promise<void>,
  ): Promise<Result<null, Refusal>> {
    const { sources, ports } = this.#needs;
    const read = (base: string) => sources.read(base);
    const unpacked =
      packed &&
      unpackObject(bytes, sumOfSizes(objects), { compressor: ports.compressor, bases: packed.bases, read });
    if (unpacked?.ok === false)
      return unpacked.reason === 'base-lost'
        ? done
        : refuse('invalid_request', `the packed form of ${sha256} is malformed`);
    const steps = storeBatch(objects, unpacked?.value ?? bytes, (hash, plain) => {
      // Writing an object again would lose its flush.
      if (!holding.lacks(hash)) return null;
      const refusal = sources.put(hash, plain);
      if (refusal === null) this.#secured.get(holding)?.set(hash, 'verified');
      return refusal;
    });
    let step = steps.next();
    for (; !step.done; step = steps.next()) await pause();
    const refusal = step.value;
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
