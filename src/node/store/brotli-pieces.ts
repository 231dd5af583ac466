/**
 * Compresses a version as one Brotli stream (RFC 7932) that is made of pieces, so that the next version
 * compresses only the pieces that changed. Any Brotli decoder reads the stream, and it needs no other row.
 *
 * At quality 1, Brotli encodes its input without a dictionary and without regard to what came before, and a
 * flush ends it at a whole byte. Such output can follow any other once its four bits of header are gone.
 * Shifting it would break its byte boundaries, so those bits become the end of a meta-block of our own, which
 * holds the first byte of the piece.
 *
 * What must always hold: a piece means the same wherever it stands.
 */
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { assert } from '../protocol/index.ts';

interface Piece {
  readonly text: Buffer;
  readonly packed: Buffer;
}

/** Longer pieces compress no better. */
const pieceBytesMax = 65_536;
/** Shorter pieces are not kept, so that they merge with a neighbour that changes. */
const pieceBytesMin = pieceBytesMax / 8;
/**
 * Pieces are padded, so that most changes move no other piece. SQLite then writes only the changed pages of a
 * row that it replaces.
 */
const granuleBytes = 512;
/** A meta-block of no metadata, and the last meta-block (9.2). */
const [padding, ending] = [0x06, Buffer.of(0x03)];

/** The pieces of the version that was compressed last. */
let latest: readonly Piece[] = [];

/** The stream in parts. `windowBits` is from 18 to 24. The bytes must never change. */
export function brotliPieces({ buffer, byteOffset, length }: Uint8Array, windowBits: number): Buffer[] {
  const bytes = Buffer.from(buffer, byteOffset, length);
  const pieces: Piece[] = [];
  let done = 0;
  let skippedBytes = 0;
  for (const { text, packed } of latest) {
    const searched = bytes.subarray(done, done + skippedBytes + text.length + pieceBytesMax);
    const gap = text.length < pieceBytesMin ? -1 : offsetOf(text, searched, skippedBytes);
    skippedBytes = gap === -1 ? skippedBytes + text.length : 0;
    if (gap === -1) continue;
    const kept = { text: searched.subarray(gap, gap + text.length), packed };
    pieces.push(...newPieces(searched.subarray(0, gap)), kept);
    done += gap + text.length;
  }
  latest = [...pieces, ...newPieces(bytes.subarray(done))];
  return [headerOf(windowBits), ...latest.map(({ packed }) => packed), ending];
}

/** Looks only near `expected`, so that a version in which everything changed is searched once. */
function offsetOf(text: Buffer, searched: Buffer, expected: number): number {
  if (text.equals(searched.subarray(expected, expected + text.length))) return expected;
  return searched.indexOf(text, Math.max(0, expected - 2 * pieceBytesMax));
}

function newPieces(bytes: Buffer): Piece[] {
  const count = Math.ceil(bytes.length / pieceBytesMax);
  const cut = (index: number) => Math.floor((index * bytes.length) / count);
  return Array.from({ length: count }, (_, index) => pieceOf(bytes.subarray(cut(index), cut(index + 1))));
}

function pieceOf(text: Buffer): Piece {
  const rest = brotliCompressSync(text.subarray(1), {
    finishFlush: constants.BROTLI_OPERATION_FLUSH,
    params: { [constants.BROTLI_PARAM_QUALITY]: 1 },
  });
  const first = literalBlock(text.readUInt8(0));
  const packed = Buffer.alloc(Math.ceil((first.length + rest.length) / granuleBytes) * granuleBytes, padding);
  rest[0] = rest.readUInt8(0) & 0xf0;
  packed.set(first);
  packed.set(rest, first.length);
  // The history depends on an encoder that comes with Node, so each piece is read back in two places.
  const twice = brotliDecompressSync(Buffer.concat([headerOf(22), packed, packed, ending]));
  assert(twice.equals(Buffer.concat([text, text])), 'a compressed piece stands alone');
  return { text, packed };
}

/** The size of the window (9.1), and a meta-block of no metadata, which ends at a whole byte. */
function headerOf(windowBits: number): Buffer {
  return Buffer.of((padding << 4) | ((windowBits - 17) << 1) | 1, 0);
}

/**
 * The first 72 bits of a meta-block of 76 that holds one byte (9.2). It has 33 bits of defaults, and three
 * prefix codes of one symbol each (3.4): the byte, the command 395, and a distance. That command inserts one
 * byte, and has seven extra bits for a copy that never happens.
 */
function literalBlock(byte: number): Buffer {
  const code = (symbol: number, atBit: number) => BigInt((symbol << 4) | 1) << BigInt(atBit);
  const block = Buffer.alloc(9);
  block.writeBigUInt64LE(code(byte, 33) | code(395, 45) | code(0, 59));
  return block;
}
