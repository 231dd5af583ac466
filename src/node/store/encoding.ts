/** Converts ids, keys, signatures and payloads to the values of database columns, and back. */
import { hash } from 'node:crypto';
import { brotliDecompressSync } from 'node:zlib';
import { orElse } from '../../support/files/index.ts';
import {
  assert,
  highestLimits,
  isHex,
  isObject,
  isUuid,
  parseStrictJson,
  payloadBytesMax,
  payloadHash,
} from '../protocol/index.ts';
import type { JsonObject, SignedPayload } from '../protocol/types.ts';
import { brotliPieces } from './brotli-pieces.ts';
import { StoreError } from './store-error.ts';

/**
 * How the bytes of a payload are encoded in their column, both for the payload in force and in the history.
 */
export interface PayloadCells {
  put(canonical: Uint8Array): { readonly cell: Uint8Array; readonly hash: string };
  /** Does the slow part of `put` in advance. */
  prepare(canonical: Uint8Array): void;
  /**
   * Decodes the value of a payload column. If the result has `parsed`, the caller need not parse the bytes
   * again.
   */
  get(cell: Uint8Array): {
    readonly canonical: Uint8Array;
    readonly hash: string;
    readonly parsed?: JsonObject;
  };
  /**
   * A cheap SQL condition on the column `payload`, for finding versions that have a trial. If it is false,
   * the payload has no trial. If it is true, the payload may have one.
   */
  readonly mayHaveTrialSql: string;
}

/**
 * The bytes to search for in order to find a payload with a trial. Canonical JSON escapes the quotes inside a
 * string, so these bytes can only be the end of a key. Including the key's opening quote would make the
 * search four times slower.
 */
const trialMark = 'trial":';

export function hasTrialMark({ buffer, byteOffset, length }: Uint8Array): boolean {
  return Buffer.from(buffer, byteOffset, length).includes(trialMark);
}

// g[impl store.compressed]
/**
 * The encoding of payloads in every real database. A payload above the default size limit is compressed,
 * because each version is written three times (twice to the write-ahead log, once to the database file), and
 * each write wears an SD card. Each payload is compressed on its own and not as a delta, so it stays readable
 * when another row is damaged.
 */
export const plainCells: PayloadCells = {
  put: (canonical) => ({
    cell: canonical.length > payloadBytesMax ? compressed(canonical) : canonical,
    hash: nativePayloadHash(canonical),
  }),
  prepare: (canonical) => {
    // `brotliPieces` keeps the pieces of its last input.
    if (canonical.length > payloadBytesMax) compressed(canonical);
  },
  get: (cell) => {
    const canonical = cell[0] === brotliMark ? decompressed(cell) : cell;
    return {
      canonical,
      // The hash is computed on demand, because a search through the history needs only the bytes.
      get hash() {
        return nativePayloadHash(canonical);
      },
    };
  },
  // An uncompressed payload begins with `{`, and is searched for `trialMark`. A compressed payload cannot be
  // searched, so the function `compressed` chooses a Brotli window of 23 bits if the payload has no trial.
  // With that window, the stream's first byte ends in hex `D` (RFC 7932, section 9.1).
  mayHaveTrialSql: `CASE WHEN substr(payload, 1, 1) = x'7b' THEN instr(payload, CAST('${trialMark}' AS BLOB))
    ELSE hex(substr(payload, 1, 2)) NOT LIKE '01_D' END`,
};

/** The first byte of a compressed payload in its column. JSON never begins with this byte. */
const brotliMark = 1;

function compressed(canonical: Uint8Array): Uint8Array {
  // A query must be able to find the versions that have a trial, but SQL cannot search compressed bytes. So
  // record that fact in the stream's first byte, through the size of the Brotli window: 22 bits with a trial,
  // and 23 without. Both windows are larger than the pieces that are compressed, so the choice does not
  // affect the compression.
  const stream = brotliPieces(canonical, hasTrialMark(canonical) ? 22 : 23);
  return Buffer.concat([Uint8Array.of(brotliMark), ...stream]);
}

/**
 * Decompresses a stored payload. If that fails, the bytes are returned as they are. The caller then finds the
 * signature invalid, as with any other damage.
 */
function decompressed(cell: Uint8Array): Uint8Array {
  return orElse(
    () => brotliDecompressSync(cell.subarray(1), { maxOutputLength: highestLimits.payloadBytesMax }),
    cell,
  );
}

/**
 * The columns of a payload that was received but is not in force. Examples are a parked payload, whose date
 * or number is too far ahead, and one of the two payloads of a fork.
 */
export interface SignedColumns {
  readonly payload: Uint8Array;
  readonly signature: Uint8Array;
  readonly leader_key: Uint8Array;
}

export function uuidToBytes(uuid: string): Uint8Array {
  assert(isUuid(uuid), `not a lowercase hyphenated UUID: ${uuid}`);
  return Buffer.from(uuid.replaceAll('-', ''), 'hex');
}

export function bytesToUuid(bytes: Uint8Array): string {
  const hex = bytesToHex(bytes);
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-');
}

/** Converts hex digits to bytes, and asserts that there are exactly `length` bytes. */
export function hexToBytes(hex: string, length: number): Uint8Array {
  assert(isHex(hex, length), `not ${length} bytes in lowercase hex: ${hex}`);
  return Buffer.from(hex, 'hex');
}

export function bytesToHex(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('hex');
}

/** The payload hash, by the platform's SHA-256. */
export function nativePayloadHash(canonical: Uint8Array): string {
  return payloadHash(canonical, (bytes) => hash('sha256', bytes));
}

/**
 * Parses the canonical bytes of a stored payload. They were parsed strictly before they were stored, so this
 * can fail only because of damage.
 */
export function parsePayload(canonical: Uint8Array, path: string): JsonObject {
  return parseJson<JsonObject>(
    Buffer.from(canonical.buffer, canonical.byteOffset, canonical.length).toString('utf8'),
    path,
  );
}

export function parseJson<Shape>(text: string, path: string): Shape {
  try {
    return JSON.parse(text) as Shape;
  } catch (cause) {
    throw damagedRow(path, cause);
  }
}

export function damagedRow(path: string, cause: unknown): StoreError {
  return new StoreError(
    'corrupt',
    `a row of ${path} is damaged: stop the node and restore the file from a backup, or move it aside and join the grove again`,
    { cause, details: { path } },
  );
}

/**
 * Encodes a parked payload or the proof of a fork. The payload is stored as plain JSON, and its canonical
 * form is computed again when it is verified.
 */
export function signedToColumns(signed: SignedPayload): { [column in keyof SignedColumns]: Uint8Array } {
  return {
    payload: Buffer.from(JSON.stringify(signed.payload)),
    signature: hexToBytes(signed.signature, 64),
    leader_key: hexToBytes(signed.leader_key, 32),
  };
}

/** Reads a stored payload as strictly as one from a peer, because a damaged disk may return anything. */
export function columnsToSigned(columns: SignedColumns, path: string): SignedPayload {
  const read = parseStrictJson(columns.payload, highestLimits);
  if (!read.ok || !isObject(read.value)) throw damagedRow(path, read.ok ? undefined : read.reason);
  return {
    payload: read.value,
    signature: bytesToHex(columns.signature),
    leader_key: bytesToHex(columns.leader_key),
  };
}
