/**
 * Signs versions with the pure JavaScript library `@noble/ed25519`. A signature takes about a millisecond,
 * which is acceptable when a version is published.
 *
 * Two kinds of message are signed with a faster native library instead: versions above the default size
 * limit, and reports, which every node signs all day. Ed25519 is deterministic, so all libraries give the
 * same signature.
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
