/**
 * Signs and verifies for the daemon and for the simulation, with libsodium or OpenSSL.
 *
 * The two libraries do not refuse the same invalid keys. So the protocol's own checks of keys and signatures
 * run first, which makes all nodes reach the same result whichever library they use. A test compares both
 * libraries with the pure JavaScript implementation.
 */
import { hash, type KeyObject } from 'node:crypto';
import type { Signer } from '../ports/signer.ts';
import {
  type Agree,
  agreementSecret,
  payloadBytesMax,
  publicKeyRefusal,
  signatureRefusal,
} from '../protocol/index.ts';
import { type Ed25519Library, seedOf, type VerifyWithKey } from './ed25519-library.ts';
import { loadLibsodium } from './libsodium.ts';
import { nodeAgreement, nodeSealing } from './node-sealing.ts';
import { openssl } from './openssl.ts';
import { isVersion, signVersion } from './sign-version.ts';

/** The key pair of a node. */
interface KeyPair {
  /** The raw public key, 64 lowercase hex digits. */
  readonly publicKey: string;
  /** Lowercase hex SHA-256 of the public key's SubjectPublicKeyInfo DER. */
  readonly fingerprint: string;
  readonly privateKey: KeyObject;
}

/**
 * The size of the cache of parsed public keys. It is large enough to verify the reports of all members of a
 * large grove without parsing a key twice.
 */
const parsedKeysMax = 2_048;

/**
 * Whether a message is larger than the default size limit of a payload. Such messages are always signed and
 * verified with OpenSSL. Most of the work on them is hashing, and OpenSSL hashes fastest and does not copy
 * the message.
 */
const isLong = (message: Uint8Array) => message.length > payloadBytesMax;

/**
 * Returns a function that verifies a signature against any public key. It caches the keys that it has parsed.
 */
export function createVerifier(library = fastestLibrary()): Signer['verify'] {
  const parsedKeys = new Map<string, VerifyWithKey | null>();

  // t[impl identity.strict-verify]
  const parsedKey = (publicKey: string): VerifyWithKey | null => {
    const known = parsedKeys.get(publicKey);
    if (known !== undefined) return known;
    const parsed = publicKeyRefusal(publicKey) === null ? verifierOf(publicKey, library) : null;
    const oldest = parsedKeys.keys().next();
    if (parsedKeys.size >= parsedKeysMax && oldest.done !== true) parsedKeys.delete(oldest.value);
    parsedKeys.set(publicKey, parsed);
    return parsed;
  };

  return (signature, message, publicKey) => {
    if (signatureRefusal(signature) !== null) return false;
    return parsedKey(publicKey)?.(Buffer.from(signature, 'hex'), message) ?? false;
  };
}

function verifierOf(publicKey: string, library: Ed25519Library): VerifyWithKey {
  const ofShort = library.verifyWith(publicKey);
  let ofLong: VerifyWithKey | undefined;
  return (signature, message) => {
    if (!isLong(message)) return ofShort(signature, message);
    ofLong ??= openssl.verifyWith(publicKey);
    return ofLong(signature, message);
  };
}

export function createNodeSigner(identity: KeyPair, library = fastestLibrary()): Signer {
  const sign = library.signWith(identity.privateKey);
  const signShort = (message: Uint8Array) =>
    isVersion(message) ? signVersion(message, identity.privateKey) : sign(message);
  let agree: Agree | null = null;
  return {
    publicKey: identity.publicKey,
    fingerprint: identity.fingerprint,
    sign: (message) =>
      (isLong(message) ? openssl.signWith(identity.privateKey) : signShort)(message).toString('hex'),
    verify: createVerifier(library),
    agree: (publicKey) => {
      agree ??= nodeAgreement(agreementSecret(seedOf(identity.privateKey)));
      return agree(publicKey);
    },
    sealing: nodeSealing,
    sha256: (message) => hash('sha256', message),
  };
}

function fastestLibrary(): Ed25519Library {
  const libsodium = loadLibsodium();
  return libsodium.ok ? libsodium.value : openssl;
}
