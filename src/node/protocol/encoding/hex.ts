/**
 * Encodes and decodes lowercase hexadecimal. Check text from outside with `isHex`, which requires an exact
 * length, before decoding it.
 */
export { bytesToHex as encodeHex, hexToBytes as decodeHex } from '@noble/hashes/utils.js';

const lowercaseHex = /^[0-9a-f]*$/;

// g[impl read.hex]
/** Whether the text consists of lowercase hex digits that encode exactly `bytes` bytes. */
export function isHex(text: string, bytes: number): boolean;
export function isHex(value: unknown, bytes: number): value is string;
export function isHex(text: unknown, bytes: number): boolean {
  return typeof text === 'string' && text.length === bytes * 2 && lowercaseHex.test(text);
}

/** Decodes the byte at this index of a hex text. The text must have passed `isHex`. */
export function hexByteAt(text: string, index: number): number {
  return Number.parseInt(text.slice(index * 2, index * 2 + 2), 16);
}
