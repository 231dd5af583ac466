/** Ed25519 from OpenSSL. It is always available, because OpenSSL is built into Node. */
import { createPublicKey, type KeyObject, sign, verify } from 'node:crypto';
import { spkiOfKey } from '../protocol/index.ts';
import type { Ed25519Library } from './ed25519-library.ts';

export const openssl: Ed25519Library = {
  signWith: (privateKey) => (message) => sign(null, message, privateKey),
  verifyWith: (publicKey) => {
    const key = parseKey(publicKey);
    return (signature, message) => key !== null && verify(null, message, key, signature);
  },
};

/** Parses a public key. Returns null if OpenSSL finds that it is not a point on the curve. */
function parseKey(publicKey: string): KeyObject | null {
  try {
    return createPublicKey({ key: Buffer.from(spkiOfKey(publicKey)), format: 'der', type: 'spki' });
  } catch {
    return null;
  }
}
