/** Helpers for byte arrays, and for encoding text as UTF-8. */

const encoder = new TextEncoder();

export function joinBytes(pieces: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const piece of pieces) length += piece.length;
  const joined = new Uint8Array(length);
  let filled = 0;
  for (const piece of pieces) {
    joined.set(piece, filled);
    filled += piece.length;
  }
  return joined;
}

export function dataViewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

export function utf8Bytes(text: string): Uint8Array {
  return encoder.encode(text);
}

export function utf8Length(text: string): number {
  const isAscii = !/[\u0080-\uffff]/.test(text);
  return isAscii ? text.length : encoder.encode(text).length;
}

/**
 * Whether the text takes more than `bytesMax` bytes in UTF-8. A short text is not encoded to find out,
 * because each UTF-16 code unit takes at most three bytes.
 */
export function exceedsBytes(text: string, bytesMax: number): boolean {
  return text.length > bytesMax || (text.length * 3 > bytesMax && utf8Length(text) > bytesMax);
}
