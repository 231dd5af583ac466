/**
 * Signs versions with `@noble/ed25519`, unless they exceed the default size limit. A signature takes about a
 * millisecond, which is acceptable for a publish. Reports are still signed with the faster native library,
 * because every node signs them all day. Ed25519 is deterministic, so both libraries give the same signature.
 */
import { hash, type KeyObject } from 'node:crypto';
import { hashes, sign } from '@noble/ed25519';
import { memoized, signatureDomains } from '../protocol/index.ts';
import { seedOf } from './ed25519-library.ts';

// Give the library Node's native SHA-512, because signing hashes the payload twice.
hashes.sha512 = (message) => hash('sha512', message, 'buffer');

const versionDomain = Buffer.from(signatureDomains.payload);
const cachedSeedOf = memoized(seedOf);

export function isVersion(message: Uint8Array): boolean {
  return versionDomain.equals(message.subarray(0, versionDomain.length));
}

export function signVersion(message: Uint8Array, privateKey: KeyObject): Buffer {
  return Buffer.from(sign(message, cachedSeedOf(privateKey)));
}
