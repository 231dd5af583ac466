/** Lowercase hexadecimal. Text from outside is matched against its exact length before it is decoded. */
import { assert } from '../assert.ts';

const digits = '0123456789abcdef';
const pairs: readonly string[] = Array.from(
  { length: 256 },
  (_, byte) => digits.charAt(byte >> 4) + digits.charAt(byte & 15),
);
const lowercaseHex = /^[0-9a-f]*$/;

// g[impl read.hex]
/** True for exactly `bytes` bytes as lowercase hex digits. */
export function isHex(text: string, bytes: number): boolean {
  return text.length === bytes * 2 && lowercaseHex.test(text);
}

export function encodeHex(bytes: Uint8Array): string {
  let text = '';
  for (const byte of bytes) text += pairs[byte];
  return text;
}

/** Decodes text that `isHex` accepted. Throws for any other text, since that is a programming error. */
export function decodeHex(text: string): Uint8Array {
  assert(text.length % 2 === 0 && lowercaseHex.test(text), 'decodeHex needs checked hex digits');
  const bytes = new Uint8Array(text.length / 2);
  for (let index = 0; index < bytes.length; index += 1) {
    bytes[index] = hexByteAt(text, index);
  }
  return bytes;
}

/** The byte at this index of text that `isHex` accepted. */
export function hexByteAt(text: string, index: number): number {
  return digitValue(text.charCodeAt(index * 2)) * 16 + digitValue(text.charCodeAt(index * 2 + 1));
}

/** `0` is 0x30 and `a` is 0x61. */
function digitValue(code: number): number {
  return code < 0x61 ? code - 0x30 : code - 0x57;
}
