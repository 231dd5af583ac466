/**
 * Builds the bytes that are hashed and signed: a domain, which is a text that names the signature's purpose,
 * then a zero byte, and then the canonical bytes. A signature that was made for one domain is invalid in
 * another.
 */
import { joinBytes, utf8Bytes } from '../encoding/bytes.ts';
import { canonicalBytes } from '../encoding/canonical.ts';
import type { JsonObject, SignedPayload } from '../types.ts';
import { sha256Hex } from './hash.ts';

/**
 * The domains for which a key signs, one for each purpose. Each ends with a zero byte, so that no domain is a
 * prefix of another.
 */
export const signatureDomains = {
  payload: 'bes.grove/sig/v1\0',
  report: 'bes.grove/report/v1\0',
  term: 'bes.grove/term/v1\0',
  recovery: 'bes.grove/recovery/v1\0',
  replaced: 'bes.grove/replaced/v1\0',
  roster: 'bes.grove/roster/v1\0',
  enrolRequest: 'bes.grove/enrol-request/v1\0',
  enrolAnswer: 'bes.grove/enrol-answer/v1\0',
  diagnosis: 'bes.grove/diagnosis/v1\0',
  run: 'bes.grove/run/v1\0',
} as const;
export type SignatureDomain = (typeof signatureDomains)[keyof typeof signatureDomains];

/** The part of the signer port that signing a payload needs. */
export interface PayloadSigner {
  readonly publicKey: string;
  sign(message: Uint8Array): string;
  sha256(message: Uint8Array): string;
}

/** The part of the signer port that verifying a payload needs. */
export interface PayloadVerifier {
  verify(signature: string, message: Uint8Array, publicKey: string): boolean;
  sha256(message: Uint8Array): string;
}

/** A payload's canonical bytes, the bytes that are signed, and their hash. */
export interface PayloadDigest {
  /** The payload as canonical JSON. These bytes are stored, and their length counts as the payload's size. */
  readonly canonical: Uint8Array;
  /** The signature domain followed by the canonical JSON. These bytes are signed and hashed. */
  readonly signedBytes: Uint8Array;
  /** Lowercase hex SHA-256 of the signed bytes. */
  readonly hash: string;
}

const prefixes = new Map<SignatureDomain, Uint8Array>();

/**
 * Maps a payload's canonical bytes to a larger buffer that has the signature domain followed by those bytes.
 * `joinCanonical` fills it, so that hashing and signing need no copy.
 */
const withDomain = new WeakMap<Uint8Array, Uint8Array>();

/**
 * Joins the pieces of a payload's canonical bytes, and returns them. They are placed in a buffer that has the
 * signature domain in front of them, so that hashing and signing them later needs no copy.
 */
export function joinCanonical(pieces: readonly Uint8Array[]): Uint8Array {
  const signed = joinBytes([utf8Bytes(signatureDomains.payload), ...pieces]);
  const canonical = signed.subarray(signatureDomains.payload.length);
  withDomain.set(canonical, signed);
  return canonical;
}

// g[impl payload.signed-bytes]
export function signedBytes(domain: SignatureDomain, canonical: Uint8Array): Uint8Array {
  const prefix = prefixes.get(domain) ?? new TextEncoder().encode(domain);
  prefixes.set(domain, prefix);
  return joinBytes([prefix, canonical]);
}

/**
 * Caches the last digest, because the store asks for the hash of the payload that was just verified or
 * signed. This is safe because canonical bytes are never changed.
 */
let latest: PayloadDigest | null = null;

// g[impl payload.hash]
/** Returns a payload's hash: the SHA-256 of the signature domain followed by the canonical bytes. */
export function payloadHash(
  canonical: Uint8Array,
  sha256: (bytes: Uint8Array) => string = sha256Hex,
): string {
  if (canonical === latest?.canonical) return latest.hash;
  return sha256(signedBytes(signatureDomains.payload, canonical));
}

/**
 * Serialises and hashes a payload once, so that later steps can reuse the result. Unknown fields are
 * included.
 */
export function digestPayload(
  payload: JsonObject,
  sha256: (bytes: Uint8Array) => string = sha256Hex,
): PayloadDigest {
  const canonical = canonicalBytes(payload);
  const bytes = withDomain.get(canonical) ?? signedBytes(signatureDomains.payload, canonical);
  latest = { canonical, signedBytes: bytes, hash: sha256(bytes) };
  return latest;
}

/** Signs canonical bytes for one domain. */
export function signBytes(
  domain: SignatureDomain,
  canonical: Uint8Array,
  signer: Pick<PayloadSigner, 'sign'>,
): string {
  return signer.sign(signedBytes(domain, canonical));
}

/** A payload with its signature, ready to be stored, sent and verified. */
export function signPayload(
  payload: JsonObject,
  signer: PayloadSigner,
): { readonly signed: SignedPayload; readonly digest: PayloadDigest } {
  const digest = digestPayload(payload, (bytes) => signer.sha256(bytes));
  const signature = signer.sign(digest.signedBytes);
  return { signed: { payload, signature, leader_key: signer.publicKey }, digest };
}

/** Whether `publicKey` has signed the digested payload. The caller has to check who owns the key. */
export function verifyDigest(
  digest: PayloadDigest,
  signature: string,
  publicKey: string,
  verifier: PayloadVerifier,
): boolean {
  return verifier.verify(signature, digest.signedBytes, publicKey);
}
