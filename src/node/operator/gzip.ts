/**
 * Which requests and answers of the operator interface travel as gzip. All others stay plain, because a
 * compressed size can betray a secret.
 */
import { promisify } from 'node:util';
import { constants, gunzipSync, gzip, gzipSync } from 'node:zlib';

/**
 * The methods whose answers are long lists: of members, while a command waits for a rollout, or of hashes, at
 * the start of an upload.
 */
const listingMethods = ['/grove/rollout', '/grove/rollout/change', '/grove/trial', '/grove/sources/begin'];
/**
 * The methods that carry encrypted or compressed bytes as base64. Huffman coding alone undoes the growth from
 * base64, and a search for repeats would find none.
 */
const bulkMethods = ['/grove/sources/put', '/grove/run/pass'];
const bulkCoder = { strategy: constants.Z_HUFFMAN_ONLY };
/** A text of up to this size is not compressed, because it fits into one packet. */
const plainBytesMax = 1_000;
/** The first byte of gzip. No JSON text begins with it. */
const gzipFirstByte = 0x1f;

// i[impl request.gzip]
export function acceptFor(method: string): 'gzip' | undefined {
  return listingMethods.includes(method) || bulkMethods.includes(method) ? 'gzip' : undefined;
}

/** Compresses a large request. Call this only if the node has announced that it reads gzip. */
export function packRequest(method: string, text: Uint8Array): Uint8Array {
  return bulkMethods.includes(method) && text.length > plainBytesMax ? gzipSync(text, bulkCoder) : text;
}

/** Compresses a large answer. Call this only if the request accepts gzip. */
export async function packAnswer(method: string, text: Uint8Array): Promise<Uint8Array> {
  if (text.length <= plainBytesMax) return text;
  return bulkMethods.includes(method) ? gzipSync(text, bulkCoder) : promisify(gzip)(text);
}

/**
 * Decompresses a body in gzip, and returns any other body unchanged. Throws for damaged gzip, and throws a
 * `RangeError` as soon as the text exceeds `bytesMax`.
 */
export function unpackBody(bytes: Uint8Array, bytesMax: number): Uint8Array {
  return bytes[0] === gzipFirstByte ? gunzipSync(bytes, { maxOutputLength: bytesMax }) : bytes;
}
