/**
 * What the signer needs of a native Ed25519 library. The signer checks the form of keys and signatures before
 * each call.
 */
import type { KeyObject } from 'node:crypto';

type SignWithKey = (message: Uint8Array) => Buffer;

/** Must check RFC 8032's equation without the cofactor, so that all nodes agree about each signature. */
export type VerifyWithKey = (signature: Uint8Array, message: Uint8Array) => boolean;

export interface Ed25519Library {
  signWith(privateKey: KeyObject): SignWithKey;
  /** `publicKey` has 64 hex digits. No signature is valid for a key that is not on the curve. */
  verifyWith(publicKey: string): VerifyWithKey;
}

/** The 32 bytes from which the private key is derived. */
export function seedOf(privateKey: KeyObject): Uint8Array {
  const { d = '' } = privateKey.export({ format: 'jwk' });
  return Buffer.from(d, 'base64url');
}
