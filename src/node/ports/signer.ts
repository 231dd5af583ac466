/**
 * The port for Ed25519 signatures, and for the key agreement that encrypts the keys of secrets. Every
 * implementation follows RFC 8032 strictly: it never accepts small-order or non-canonical keys, or signatures
 * with an unreduced S.
 */
import type { Sealing } from '../protocol/crypto/hpke.ts';

export interface Signer {
  /** The node's own raw Ed25519 public key, 64 lowercase hex digits. */
  readonly publicKey: string;
  /** Lowercase hex SHA-256 of the node's SubjectPublicKeyInfo DER. */
  readonly fingerprint: string;
  /**
   * Signs `message` with the node's own key; returns 128 lowercase hex digits. Throws only if the key is
   * unusable.
   */
  sign(message: Uint8Array): string;
  /**
   * Whether `signature` (128 hex digits) is a valid signature of `message` by `publicKey` (64 hex digits).
   * Never throws.
   */
  verify(signature: string, message: Uint8Array, publicKey: string): boolean;
  /**
   * Computes the X25519 shared secret with a public key, using the Montgomery form of the node's own key.
   * Null for a key of small order. Only HPKE uses it, to open secrets and forwarded enrolments, so the result
   * never leaves the node.
   */
  agree(publicKey: Uint8Array): Uint8Array | null;
  /**
   * A fast library for encrypting the key of a secret for each of its readers. If it is absent, a pure
   * JavaScript implementation produces the same format.
   */
  readonly sealing?: Sealing;
  /** Lowercase hex SHA-256. */
  sha256(message: Uint8Array): string;
}
