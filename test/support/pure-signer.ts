/**
 * A node's signer in plain JavaScript. It opens secrets too, which takes more code than signing: the page
 * does without.
 */

import { signerOfSeed } from '../../src/node/protocol/crypto/ed25519.ts';
import { type Agree, agreeWith } from '../../src/node/protocol/crypto/hpke.ts';
import { decodeHex } from '../../src/node/protocol/encoding/hex.ts';
import { agreementSecret } from '../../src/node/protocol/secrets/secret-values.ts';

export function agreementOfSeed(seed: Uint8Array): Agree {
  return agreeWith(agreementSecret(seed));
}

/** Fits the signer port. */
export interface PureSigner extends ReturnType<typeof signerOfSeed> {
  agree(publicKey: Uint8Array): Uint8Array | null;
}

/** `seed`: an RFC 8032 secret seed (64 hex digits). */
export function createPureSigner(seed: string): PureSigner {
  return { ...signerOfSeed(seed), agree: agreementOfSeed(decodeHex(seed)) };
}
