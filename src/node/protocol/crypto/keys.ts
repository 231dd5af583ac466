/**
 * Helpers for Ed25519 public keys: their SubjectPublicKeyInfo encoding, and the fingerprint that identifies a
 * node. This file also has the checks that refuse bad keys and signatures before they reach any crypto
 * library.
 */

import { assert } from '../assert.ts';
import { joinBytes } from '../encoding/bytes.ts';
import { decodeHex, encodeHex, isHex } from '../encoding/hex.ts';
import type { Result } from '../types.ts';
import { sha256Hex } from './hash.ts';

type KeyRefusal = 'malformed' | 'non_canonical' | 'small_order';
export type SignatureRefusal = 'malformed' | 'unreduced' | 'small_order';

/** The fixed bytes that come before the 32 bytes of the key in an Ed25519 SubjectPublicKeyInfo. */
const spkiPrefix = decodeHex('302a300506032b6570032100');
const spkiBytes = 44;

/**
 * The field's prime, 2^255 - 19, and the order of the base point. Both are little-endian, like the numbers in
 * keys and signatures.
 */
const fieldPrime = 'edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f';
const groupOrder = 'edd3f55c1a631258d69cf7a2def9de1400000000000000000000000000000010';

/**
 * The curve points whose order divides eight, with either sign of x. If such a point were accepted as a
 * public key, anybody could forge its signatures. A test derives this list from the curve.
 */
const smallOrderPoints: ReadonlySet<string> = new Set([
  '0100000000000000000000000000000000000000000000000000000000000000',
  '0100000000000000000000000000000000000000000000000000000000000080',
  'ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f',
  'ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff',
  '0000000000000000000000000000000000000000000000000000000000000000',
  '0000000000000000000000000000000000000000000000000000000000000080',
  '26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05',
  '26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc85',
  'c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a',
  'c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac03fa',
]);

// g[impl payload.key-checks]
/** Says why a raw public key in hex must be refused, or returns null if the key may be used. */
export function publicKeyRefusal(publicKey: string): KeyRefusal | null {
  if (!isHex(publicKey, 32)) return 'malformed';
  if (smallOrderPoints.has(publicKey)) return 'small_order';
  return pointIsCanonical(publicKey) ? null : 'non_canonical';
}

/** Whether a field of a message holds a public key that may be used. */
export function isPublicKey(value: unknown): value is string {
  return typeof value === 'string' && publicKeyRefusal(value) === null;
}

/**
 * Says why a signature in hex must be refused, whatever the message is. It is refused if it is not 64 bytes
 * long, if its S is not reduced, or if its R is of small order. Only an attacker who wants verifiers to
 * disagree would choose such an R. Returns null if the signature has to be verified normally.
 */
export function signatureRefusal(signature: string): SignatureRefusal | null {
  if (!isHex(signature, 64)) return 'malformed';
  if (smallOrderPoints.has(signature.slice(0, 64))) return 'small_order';
  return isBelow(signature.slice(64), groupOrder) ? null : 'unreduced';
}

/** The 44 bytes of SubjectPublicKeyInfo DER of a raw key (64 hex digits). */
export function spkiOfKey(publicKey: string): Uint8Array {
  assert(isHex(publicKey, 32), 'a public key is 64 hex digits');
  return joinBytes([spkiPrefix, decodeHex(publicKey)]);
}

/** The raw key (64 hex digits) in a SubjectPublicKeyInfo, if it is an Ed25519 key we accept. */
export function keyOfSpki(spki: Uint8Array): Result<string, KeyRefusal> {
  const prefixMatches = spkiPrefix.every((byte, index) => spki[index] === byte);
  if (spki.length !== spkiBytes || !prefixMatches) return { ok: false, reason: 'malformed' };
  const publicKey = encodeHex(spki.subarray(spkiPrefix.length));
  const reason = publicKeyRefusal(publicKey);
  return reason === null ? { ok: true, value: publicKey } : { ok: false, reason };
}

// g[impl payload.fingerprint]
/**
 * Returns a key's fingerprint, which identifies the node that holds the key. It is the SHA-256 of the key's
 * SubjectPublicKeyInfo, in lowercase hex.
 */
export function fingerprintOfKey(publicKey: string): string {
  return sha256Hex(spkiOfKey(publicKey));
}

/**
 * Shortens a fingerprint to its first eight digits, which is enough to tell nodes apart in messages for
 * people.
 */
export function shortFingerprint(fingerprint: string): string {
  return fingerprint.slice(0, 8);
}

/**
 * Whether a curve point is encoded canonically. Its y coordinate, which is the encoding without the sign bit
 * of x, must be below the field's prime.
 */
function pointIsCanonical(encoded: string): boolean {
  const hasHighestTop = encoded.endsWith('7f') || encoded.endsWith('ff');
  return !hasHighestTop || isBelow(`${encoded.slice(0, -2)}7f`, fieldPrime);
}

/**
 * Whether `left` is less than `right`. Both are little-endian numbers of 32 bytes in lowercase hex. The
 * digits can be compared by character code, because those codes are in the same order as their values.
 */
function isBelow(left: string, right: string): boolean {
  for (let index = 62; index >= 0; index -= 2) {
    const difference =
      left.charCodeAt(index) - right.charCodeAt(index) ||
      left.charCodeAt(index + 1) - right.charCodeAt(index + 1);
    if (difference !== 0) return difference < 0;
  }
  return false;
}
