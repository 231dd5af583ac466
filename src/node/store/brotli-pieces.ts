/**
 * Compresses a version as one Brotli stream (RFC 7932) that is made of pieces, so that for the next version
 * only the changed pieces have to be compressed. Any Brotli decoder reads the stream, without needing another
 * row of the database.
 *
 * Each piece is compressed separately at quality 1. At that quality Brotli uses no dictionary and ignores
 * what came before, and a flush ends its output at a whole byte. The compressed pieces could simply be
 * concatenated, except that each begins with four bits of stream header.
 *
 * Removing those bits would shift the piece off its byte boundaries. So we set them to zero, and put a
 * hand-made meta-block in front that ends with exactly these four zero bits. That meta-block holds the first
 * byte of the piece (see `literalBlock`).
 *
 * What must always hold: a piece decodes to the same bytes at any position in a stream.
 */
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { assert } from '../protocol/index.ts';

interface Piece {
  readonly text: Buffer;
  readonly packed: Buffer;
}

/** The largest piece, in bytes. Longer pieces would compress no better. */
const pieceBytesMax = 65_536;
/**
 * A piece shorter than this is not reused in the next version. Its bytes are compressed again, together with
 * any changed bytes next to them, so that small pieces do not pile up.
 */
const pieceBytesMin = pieceBytesMax / 8;
/**
 * Compressed pieces are padded to a multiple of this size, so that a small change in one piece seldom shifts
 * the pieces after it. When SQLite replaces the row, it then has to write only the few pages that changed.
 */
const granuleBytes = 512;
/**
 * The padding is an empty metadata block, and the ending is an empty last meta-block (RFC 7932, section 9.2).
 */
const [padding, ending] = [0x06, Buffer.of(0x03)];

/** The pieces of the version that was compressed last. */
let latest: readonly Piece[] = [];

/**
 * Compresses the bytes, and returns the Brotli stream in parts. `windowBits` is from 18 to 24. The caller
 * must never change the bytes afterwards, because the next call compares its input with them.
 */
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

/**
 * Looks for `text`, a piece of the previous version, in the new version's bytes. Returns its offset, or -1.
 * The search stays near the offset `expected`, so that a version in which everything changed is scanned only
 * once.
 */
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
  // The stored history relies on how Node's encoder behaves, so check that each piece decodes correctly at
  // two different positions.
  const twice = brotliDecompressSync(Buffer.concat([headerOf(22), packed, packed, ending]));
  assert(twice.equals(Buffer.concat([text, text])), 'a compressed piece stands alone');
  return { text, packed };
}

/**
 * The header of the stream: the size of the window (RFC 7932, section 9.1), and an empty metadata block,
 * which ends at a whole byte.
 */
function headerOf(windowBits: number): Buffer {
  return Buffer.of((padding << 4) | ((windowBits - 17) << 1) | 1, 0);
}

/**
 * Builds the first 72 of the 76 bits of a meta-block that holds one byte (RFC 7932, section 9.2). The block
 * begins with 33 bits of defaults. Three prefix codes of one symbol each follow (section 3.4): one for the
 * byte, one for the command 395, and one for a distance. Command 395 inserts one byte. It also has seven
 * extra bits for the length of a copy, which is never made because the block ends first.
 */
function literalBlock(byte: number): Buffer {
  const code = (symbol: number, atBit: number) => BigInt((symbol << 4) | 1) << BigInt(atBit);
  const block = Buffer.alloc(9);
  block.writeBigUInt64LE(code(byte, 33) | code(395, 45) | code(0, 59));
  return block;
}
