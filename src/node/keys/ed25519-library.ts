/**
 * The interface between the signer and a native Ed25519 library. The signer checks that keys and signatures
 * are well-formed before it calls the library.
 */
import type { KeyObject } from 'node:crypto';

type SignWithKey = (message: Uint8Array) => Buffer;

/**
 * Verifies a signature. RFC 8032 allows two verification equations, one with the cofactor and one without,
 * and they disagree on some signatures. An implementation must use the equation without the cofactor, so that
 * all nodes accept the same signatures.
 */
export type VerifyWithKey = (signature: Uint8Array, message: Uint8Array) => boolean;

export interface Ed25519Library {
  signWith(privateKey: KeyObject): SignWithKey;
  /**
   * Returns the verifier for a public key of 64 hex digits. If the key is not on the curve, the verifier
   * rejects every signature.
   */
  verifyWith(publicKey: string): VerifyWithKey;
}

/** The 32 bytes from which the private key is derived. */
export function seedOf(privateKey: KeyObject): Uint8Array {
  const { d = '' } = privateKey.export({ format: 'jwk' });
  return Buffer.from(d, 'base64url');
}
