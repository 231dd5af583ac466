/**
 * Short arrays of bytes, cut from shared blocks. An array with memory of its own costs a call of the system's allocator and
 * work for the garbage collector, which is more than filling it. Never for secrets: `buffer` shows the whole block.
 */

const blockBytes = 16_384;
/** Longer arrays get memory of their own. */
const sharedBytesMax = blockBytes / 4;

const encoder = new TextEncoder();
let block = new ArrayBuffer(0);
let used = 0;

/** Zeroed bytes that no other array overlaps. */
function allocateBytes(length: number): Uint8Array {
  if (length > sharedBytesMax) return new Uint8Array(length);
  if (used + length > block.byteLength) {
    block = new ArrayBuffer(blockBytes);
    used = 0;
  }
  used += length;
  return new Uint8Array(block, used - length, length);
}

/** Concatenates byte arrays into a new array. */
export function joinBytes(pieces: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const piece of pieces) length += piece.length;
  const joined = allocateBytes(length);
  let filled = 0;
  for (const piece of pieces) {
    joined.set(piece, filled);
    filled += piece.length;
  }
  return joined;
}

export function utf8Bytes(text: string): Uint8Array {
  if (text.length > sharedBytesMax) return encoder.encode(text);
  const bytes = allocateBytes(text.length);
  // Only ASCII text fits into as many bytes as it has characters.
  return encoder.encodeInto(text, bytes).read === text.length ? bytes : encoder.encode(text);
}

export function utf8Length(text: string): number {
  return isAscii(text) ? text.length : encoder.encode(text).length;
}

/** Whether the text has more bytes of UTF-8. Short text is not read: a UTF-16 unit takes at most three bytes. */
export function exceedsBytes(text: string, bytesMax: number): boolean {
  return text.length > bytesMax || (text.length * 3 > bytesMax && utf8Length(text) > bytesMax);
}

function isAscii(text: string): boolean {
  return !/[\u0080-\uffff]/.test(text);
}
