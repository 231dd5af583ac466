/**
 * Sends the leader what it lacks of one source, in rounds: ask, send, and ask again until nothing is lacking.
 * A lost connection only ends a round. A request must arrive within ten seconds on any line, so requests
 * begin small and grow while they are answered quickly.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { LackingObject } from '../../deploy/files/ports/source-uploads.ts';
import { blocksOfSource, fileBlockBytes } from '../../deploy/rules.ts';
import { OperatorError, operatorLimits, uploadPiecesMax } from '../../node/operator/index.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, exitCodes } from '../exit.ts';
import type { HashedSource } from './hash-source.ts';
import { UploadCache } from './upload-cache.ts';
import { type OutgoingObject, UploadPacker } from './upload-packer.ts';

/** Requests under way at once. All pieces of an object go through one lane, so they arrive in order. */
const lanes = 4;
const requestBytesMin = 2_048;
/** Larger requests outlive the young generation of the heap, and pile up until a full collection. */
const requestBytesMax = 65_536;
/**
 * The largest unpacked size of a batch, counted in requests, so that batches shrink with the requests on a
 * slow line.
 */
const batchRequestsMax = 16;
const quickMs = 1_500;
const slowMs = 3_000;
const fruitlessRoundsMax = 8;

type Asking = Pick<CommandContext, 'request' | 'reconnect' | 'io'>;

/**
 * Resolves with the bytes that were sent, counted before packing. `name` identifies the source across its
 * releases.
 */
export async function uploadSource(
  context: Asking,
  source: HashedSource,
  name: string,
  onProgress: (doneBytes: number, totalBytes: number) => void,
): Promise<number> {
  const totalBytes = blocksOfSource(source.manifest).reduce((sum, { size }) => sum + size, source.pin.size);
  let packer: UploadPacker | undefined;
  let [sentBytes, mostBytes, fruitless] = [0, 0, 0];
  let isLaterRound = false;
  let failure: unknown = null;
  /** Resolves with whether the leader lacked nothing. */
  async function runRound(): Promise<boolean> {
    const { lacking, packing } = await askLacking(context, source, isLaterRound);
    isLaterRound = true;
    if (lacking.length === 0) {
      await packer?.finish();
      return true;
    }
    context.io.keepHeapSmall?.();
    packer ??= new UploadPacker(
      source,
      UploadCache.open(context.io.env, `${packing.grove_id} ${name}`, source.manifest),
      packing.batches === true,
    );
    let doneBytes = heldBytes(source, totalBytes, lacking);
    if (doneBytes > mostBytes) [mostBytes, fruitless] = [doneBytes, 0];
    await sendObjects(lacking, packer, async (pieces, bytes) => {
      await context.request('/grove/sources/put', { source: source.pin, pieces });
      sentBytes += bytes;
      doneBytes += bytes;
      onProgress(doneBytes, totalBytes);
    });
    return false;
  }
  while (fruitless < fruitlessRoundsMax) {
    try {
      if (failure !== null) {
        await pause(1_000 * (fruitless - 1));
        await context.reconnect();
      }
      failure = null;
      if (await runRound()) return sentBytes;
    } catch (error) {
      if (!isLineFault(error) || context.io.signal?.aborted === true) throw error;
      failure = error;
    }
    fruitless += 1;
  }
  throw (
    failure ?? new CtlError(exitCodes.refused, 'internal', 'the leader loses what it is sent: see its log')
  );
}

/** Until the leader has the manifest, it names no other object as lacking. */
function heldBytes({ pin }: HashedSource, totalBytes: number, lacking: readonly LackingObject[]): number {
  const knownBytes = lacking.length === 1 && lacking[0]?.sha256 === pin.sha256 ? pin.size : totalBytes;
  return lacking.reduce(
    (rest, { size, offset, packed, batch }) => rest - size + ((packed ?? batch)?.offset ?? offset),
    knownBytes,
  );
}

function isLineFault(error: unknown): boolean {
  if (error instanceof CtlError) return error.code === 'server_busy';
  return error instanceof OperatorError && ['lost', 'unreachable'].includes(error.failure);
}

async function askLacking({ request }: Asking, { pin }: HashedSource, is_later_round: boolean) {
  const lacking: LackingObject[] = [];
  for (let from = 0; ;) {
    const page = await request('/grove/sources/begin', { source: pin, from, is_later_round });
    lacking.push(...page.lacking);
    if (page.next === null) return { lacking, packing: page.packing };
    from = page.next;
  }
}

type Piece = Omit<OutgoingObject, 'bytes' | 'size'> & { readonly base64: string };

async function sendObjects(
  lacking: readonly LackingObject[],
  packer: UploadPacker,
  send: (pieces: readonly Piece[], bytes: number) => Promise<void>,
): Promise<void> {
  const due = new Map(lacking.map((object) => [object.sha256, object]));
  const failures: unknown[] = [];
  async function runLane(): Promise<void> {
    const buffer = Buffer.alloc(fileBlockBytes);
    let requestBytes = 2 * requestBytesMin;
    const nextObject = () => packer.prepareNext(due, batchRequestsMax * requestBytes, buffer);
    let object = await nextObject();
    while (object !== undefined && failures.length === 0) {
      const { pieces, plainBytes, finished, rest } = await fillRequest(requestBytes, object, nextObject);
      const tookMs = await timed(send(pieces, plainBytes));
      for (const sha256 of finished) packer.delivered.add(sha256);
      object = rest;
      if (tookMs < quickMs) requestBytes = Math.min(requestBytesMax, 2 * requestBytes);
      if (tookMs > slowMs) requestBytes = Math.max(requestBytesMin, requestBytes / 2);
    }
  }
  await Promise.all(Array.from({ length: lanes }, () => runLane().catch((error) => failures.push(error))));
  if (failures.length > 0) throw failures[0];
}

/** Cuts pieces from `first` and the following objects. The next request begins with `rest`. */
async function fillRequest(
  requestBytes: number,
  first: OutgoingObject,
  nextObject: () => Promise<OutgoingObject> | undefined,
) {
  const pieces: Piece[] = [];
  const finished: string[] = [];
  let [room, plainBytes] = [requestBytes, 0];
  let rest: OutgoingObject | undefined = first;
  while (rest !== undefined && room > 0 && pieces.length < uploadPiecesMax) {
    const { bytes, size, ...head }: OutgoingObject = rest;
    const end = Math.min(head.offset + room, bytes.length);
    const plainOffset = (offset: number) => Math.floor((size * offset) / bytes.length);
    pieces.push({ ...head, base64: bytes.toString('base64', head.offset, end) });
    room -= end - head.offset + JSON.stringify(head).length;
    plainBytes += plainOffset(end) - plainOffset(head.offset);
    if (end === bytes.length) finished.push(head.sha256);
    rest = end < bytes.length ? { ...head, bytes, size, offset: end } : await nextObject();
  }
  return { pieces, plainBytes, finished, rest };
}

/** The node refuses a request that missed its deadline as invalid, although the line is at fault. */
async function timed(request: Promise<void>): Promise<number> {
  const startMs = performance.now();
  const tookMs = () => performance.now() - startMs;
  await request.catch((cause) => {
    const isInvalid = cause instanceof CtlError && cause.code === 'invalid_request';
    throw isInvalid && tookMs() >= operatorLimits.requestDeadlineMs
      ? new OperatorError('lost', cause.message, { cause })
      : cause;
  });
  return tookMs();
}
