/**
 * Sends the leader what it lacks of one source, in rounds: ask, send, and ask again until nothing is lacking. A lost connection only
 * ends a round. A request must arrive within ten seconds on any line, so requests begin small and grow while they are answered quickly.
 */
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { OperatorError, operatorLimits, uploadPiecesMax } from '../../operator/index.ts';
import type { LackingObject } from '../../ports/source-uploads.ts';
import { blockBytes, blocksOfSource, encodeManifest } from '../../protocol/index.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, exitCodes } from '../exit.ts';
import { type HashedSource, readInto } from './hash-source.ts';

/** Requests under way at once. All pieces of an object go through one lane, so they arrive in order. */
const lanes = 4;
const requestBytesMin = 2_048;
/** Larger requests outlive the young generation of the heap, and pile up until a full collection. */
const requestBytesMax = 65_536;
const quickMs = 1_500;
const slowMs = 3_000;
/** A piece's hash and offset in a request. */
const pieceHeadBytes = 100;
const fruitlessRoundsMax = 8;

type Asking = Pick<CommandContext, 'request' | 'reconnect' | 'io'>;

// i[impl sources.upload]
/** Resolves with the bytes that were sent. */
export async function uploadSource(
  context: Asking,
  source: HashedSource,
  onProgress: (doneBytes: number, totalBytes: number) => void,
): Promise<number> {
  const totalBytes = blocksOfSource(source.manifest).reduce((sum, { size }) => sum + size, source.pin.size);
  const read = pieceReader(source);
  let [sentBytes, mostBytes, fruitless] = [0, 0, 0];
  let failure: unknown = null;
  while (fruitless < fruitlessRoundsMax) {
    try {
      if (failure !== null) {
        await pause(1_000 * (fruitless - 1));
        await context.reconnect();
      }
      failure = null;
      const lacking = await askLacking(context, source);
      const [first] = lacking;
      if (first === undefined) return sentBytes;
      context.io.keepHeapSmall?.();
      let doneBytes =
        first.sha256 === source.pin.sha256
          ? first.offset
          : lacking.reduce((rest, { size, offset }) => rest - size + offset, totalBytes);
      if (doneBytes > mostBytes) [mostBytes, fruitless] = [doneBytes, 0];
      await sendObjects(lacking, read, async (pieces, bytes) => {
        await context.request('/grove/sources/put', { source: source.pin, pieces });
        sentBytes += bytes;
        doneBytes += bytes;
        onProgress(doneBytes, totalBytes);
      });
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

function isLineFault(error: unknown): boolean {
  if (error instanceof CtlError) return error.code === 'server_busy';
  return error instanceof OperatorError && ['lost', 'unreachable'].includes(error.failure);
}

async function askLacking({ request }: Asking, { pin }: HashedSource): Promise<readonly LackingObject[]> {
  const lacking: LackingObject[] = [];
  for (let from = 0; ; ) {
    const page = await request('/grove/sources/begin', { source: pin, from });
    lacking.push(...page.lacking);
    if (page.next === null) return lacking;
    from = page.next;
  }
}

type Piece = { readonly sha256: string; readonly offset: number; readonly base64: string };
/** Reads as many bytes as `buffer` has, and may use it. */
type ReadPiece = (object: LackingObject, buffer: Buffer) => Buffer;

async function sendObjects(
  lacking: readonly LackingObject[],
  read: ReadPiece,
  send: (pieces: readonly Piece[], bytes: number) => Promise<void>,
): Promise<void> {
  const queue = lacking.toReversed();
  const failures: unknown[] = [];
  async function runLane(): Promise<void> {
    const buffer = Buffer.alloc(requestBytesMax);
    let requestBytes = 2 * requestBytesMin;
    let object = queue.pop();
    while (object !== undefined && failures.length === 0) {
      const pieces: Piece[] = [];
      let bytes = 0;
      const room = () =>
        pieces.length < uploadPiecesMax ? requestBytes - bytes - pieces.length * pieceHeadBytes : 0;
      while (object !== undefined && room() > 0) {
        const { sha256, size, offset }: LackingObject = object;
        const length = Math.min(room(), size - offset);
        pieces.push({
          sha256,
          offset,
          base64: read(object, buffer.subarray(0, length)).toString('base64'),
        });
        bytes += length;
        object = offset + length < size ? { sha256, size, offset: offset + length } : queue.pop();
      }
      const tookMs = await timed(send(pieces, bytes));
      if (tookMs < quickMs) requestBytes = Math.min(requestBytesMax, 2 * requestBytes);
      if (tookMs > slowMs) requestBytes = Math.max(requestBytesMin, requestBytes / 2);
    }
  }
  await Promise.all(Array.from({ length: lanes }, () => runLane().catch((error) => failures.push(error))));
  if (failures.length > 0) throw failures[0];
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

function pieceReader({ pin, manifest, root }: HashedSource): ReadPiece {
  const encoded = Buffer.from(encodeManifest(manifest));
  const places = new Map(
    manifest.files.flatMap(({ path, blocks }) =>
      blocks.map((sha256, index) => [sha256, { path, start: index * blockBytes }] as const),
    ),
  );
  return ({ sha256, offset }, buffer) => {
    if (sha256 === pin.sha256) return encoded.subarray(offset, offset + buffer.length);
    const place = places.get(sha256);
    if (place === undefined)
      throw new OperatorError('bad_answer', 'the leader asks for a block of another source');
    return readInto(buffer, join(root, place.path), place.start + offset);
  };
}
