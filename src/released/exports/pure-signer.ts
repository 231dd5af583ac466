/** A node's signer in plain JavaScript. It opens secrets too, which takes more code than signing: the page does without. */

import { type SeedSigner, signerOfSeed } from '../../protocol/crypto/ed25519.ts';
import { decodeHex } from '../../protocol/encoding/hex.ts';
import { agreementOfSeed } from './secret-values.ts';

/** Fits the signer port. */
export interface PureSigner extends SeedSigner {
  agree(publicKey: Uint8Array): Uint8Array | null;
}

/** `seed`: an RFC 8032 secret seed (64 hex digits). */
export function createPureSigner(seed: string): PureSigner {
  return { ...signerOfSeed(seed), agree: agreementOfSeed(decodeHex(seed)) };
}
