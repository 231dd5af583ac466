/**
 * Compresses the requests and answers of a few methods of the operator interface with gzip. All other methods
 * stay uncompressed, because the size of compressed data can leak a secret in it.
 */
import { promisify } from 'node:util';
import { constants, gunzipSync, gzip, gzipSync } from 'node:zlib';

/**
 * The methods whose answers are long lists. The first three list members, and are called while a command
 * waits for a rollout. `/grove/sources/begin` lists hashes at the start of an upload.
 */
const listingMethods = ['/grove/rollout', '/grove/rollout/change', '/grove/trial', '/grove/sources/begin'];
/**
 * The methods that carry encrypted or compressed bytes as base64. Such bytes have no repeated sequences to
 * search for, so gzip uses only Huffman coding. That is enough to win back the size that base64 adds.
 */
const bulkMethods = ['/grove/sources/put', '/grove/run/pass'];
const bulkCoder = { strategy: constants.Z_HUFFMAN_ONLY };
/** A text of up to this size is not compressed, because it fits into one packet. */
const plainBytesMax = 1_000;
/**
 * The first byte of all gzip data. No JSON text begins with this byte, so it shows whether a body is
 * compressed.
 */
const gzipFirstByte = 0x1f;

// i[impl request.gzip]
export function acceptFor(method: string): 'gzip' | undefined {
  return listingMethods.includes(method) || bulkMethods.includes(method) ? 'gzip' : undefined;
}

/** Compresses a large request. Call this only if the node has announced that it reads gzip. */
export function packRequest(method: string, text: Uint8Array): Uint8Array {
  return bulkMethods.includes(method) && text.length > plainBytesMax ? gzipSync(text, bulkCoder) : text;
}

/** Compresses a large answer. Call this only if the client's request said that it accepts gzip. */
export async function packAnswer(method: string, text: Uint8Array): Promise<Uint8Array> {
  if (text.length <= plainBytesMax) return text;
  return bulkMethods.includes(method) ? gzipSync(text, bulkCoder) : promisify(gzip)(text);
}

/**
 * Decompresses a gzip body, and returns any other body unchanged. Throws if the gzip data is damaged. Throws
 * a `RangeError` as soon as the decompressed text exceeds `bytesMax`.
 */
export function unpackBody(bytes: Uint8Array, bytesMax: number): Uint8Array {
  return bytes[0] === gzipFirstByte ? gunzipSync(bytes, { maxOutputLength: bytesMax }) : bytes;
}
