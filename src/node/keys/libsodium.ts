/**
 * Ed25519 from libsodium, through the optional package `sodium-native`. Speed matters here, because each node
 * on a payload's route verifies the payload before it forwards it.
 */
import { createRequire } from 'node:module';
import { decodeHex, refuseOlderNode } from '../protocol/index.ts';
import type { Result } from '../protocol/types.ts';
import { type Ed25519Library, seedOf } from './ed25519-library.ts';

interface Sodium {
  crypto_sign_seed_keypair(publicKey: Uint8Array, secretKey: Uint8Array, seed: Uint8Array): void;
  crypto_sign_detached(signature: Uint8Array, message: Uint8Array, secretKey: Uint8Array): void;
  crypto_sign_verify_detached(signature: Uint8Array, message: Uint8Array, publicKey: Uint8Array): boolean;
}

const publicKeyBytes = 32;
const secretKeyBytes = 64;
const signatureBytes = 64;

let loaded: Result<Ed25519Library, string> | null = null;

/**
 * Returns the library, or the reason why this machine cannot load it. Loading is tried only once in each
 * process.
 */
export function loadLibsodium(): Result<Ed25519Library, string> {
  loaded ??= load();
  return loaded;
}

function load(): Result<Ed25519Library, string> {
  refuseOlderNode(process.versions.node);
  try {
    return { ok: true, value: libraryOf(createRequire(import.meta.url)('sodium-native') as Sodium) };
  } catch (error) {
    return { ok: false, reason: String(error).replace(/\n.*/s, '') };
  }
}

function libraryOf(sodium: Sodium): Ed25519Library {
  return {
    signWith: (privateKey) => {
      const secretKey = Buffer.alloc(secretKeyBytes);
      const seed = seedOf(privateKey);
      sodium.crypto_sign_seed_keypair(Buffer.alloc(publicKeyBytes), secretKey, seed);
      // Wipe the seed. It is stored in Node's shared buffer pool, so it could otherwise leak through another
      // buffer.
      seed.fill(0);
      return (message) => {
        const signature = Buffer.allocUnsafe(signatureBytes);
        sodium.crypto_sign_detached(signature, message, secretKey);
        return signature;
      };
    },
    verifyWith: (publicKey) => {
      const key = decodeHex(publicKey);
      return (signature, message) => sodium.crypto_sign_verify_detached(signature, message, key);
    },
  };
}
