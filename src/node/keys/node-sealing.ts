/**
 * X25519 and HMAC for encrypting the keys of secrets, implemented with `node:crypto`. This is about twenty
 * times faster than the pure JavaScript implementation, and a test checks that both give the same results.
 */
import {
  createHmac,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  type KeyObject,
} from 'node:crypto';
import type { Agree, Sealing } from '../protocol/index.ts';

/**
 * The fixed start of an X25519 private key in PKCS#8 DER format (RFC 8410). The key's 32 bytes come after it.
 */
const pkcs8Head = Buffer.from('302e020100300506032b656e04220420', 'hex');

export const nodeSealing: Sealing = {
  agreeOnce: (recipient) => {
    const { privateKey, publicKey } = generateKeyPairSync('x25519');
    const shared = agree(privateKey, recipient);
    const { x = '' } = publicKey.export({ format: 'jwk' });
    return shared === null ? null : { sent: Buffer.from(x, 'base64url'), shared };
  },
  hmacSha256: (key, message) => createHmac('sha256', key).update(message).digest(),
};

/**
 * Returns a function that performs X25519 key agreement between this 32-byte private key and a public key.
 */
export function nodeAgreement(privateKey: Uint8Array): Agree {
  const key = createPrivateKey({ key: Buffer.concat([pkcs8Head, privateKey]), format: 'der', type: 'pkcs8' });
  return (publicKey) => agree(key, publicKey);
}

function agree(privateKey: KeyObject, recipient: Uint8Array): Uint8Array | null {
  const x = Buffer.from(recipient).toString('base64url');
  const publicKey = createPublicKey({ key: { kty: 'OKP', crv: 'X25519', x }, format: 'jwk' });
  try {
    return diffieHellman({ privateKey, publicKey });
  } catch {
    return null; // OpenSSL throws for a key of small order.
  }
}
