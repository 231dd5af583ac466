/**
 * Encrypts the values of secret params, and wraps their keys for members. Wrapping uses the member's Ed25519
 * key, converted to its Montgomery (X25519) form, so members need no second key pair.
 */
import { chacha20poly1305 } from '@noble/ciphers/chacha.js';
import { FpInvertBatch } from '@noble/curves/abstract/modular.js';
import { ed25519 } from '@noble/curves/ed25519.js';
import { hkdf } from '@noble/hashes/hkdf.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { concatBytes } from '@noble/hashes/utils.js';
import { assert } from '../assert.ts';
import { type Agree, hpkeKeyBytes, hpkeOpen, hpkeSeal, type Sealing } from '../crypto/hpke.ts';
import { fingerprintOfKey, publicKeyRefusal } from '../crypto/keys.ts';
import { decodeBase64url, encodeBase64url } from '../encoding/base64.ts';
import { canonicalBytes } from '../encoding/canonical.ts';
import { decodeHex } from '../encoding/hex.ts';
import { membersMax } from '../limits.ts';
import type { ParamKind, WrappedKey } from '../types.ts';

/**
 * The grove key is the key that all members share. It is stored among the secrets under this name, which no
 * param can have.
 */
export const groveKeyName = '*';

const encoder = new TextEncoder();
const wrapDomain = encoder.encode('bes.grove/secret/v1\0');
const valueDomain = encoder.encode('bes.grove/secret-value/v1\0');
const saltBytes = 32;
const lengthBytes = 4;
/** Padding to a multiple of 64 bytes hides the exact length of a value. */
const paddedBytes = 64;
/**
 * A constant nonce is safe here. Each value is encrypted with its own key, which is derived with a fresh
 * random salt.
 */
const nonce = new Uint8Array(12);

export const valueKeyBytes = 32;
/**
 * The length of a wrapped key in base64url. It consists of the ephemeral public key, the encrypted key and
 * the authentication tag.
 */
export const wrappedKeyCharacters = Math.ceil(((hpkeKeyBytes + valueKeyBytes + 16) * 4) / 3);

/** The grove and the secret that a wrapped key is bound to. */
export interface KeyPlace {
  readonly groveId: string;
  /** The name of the secret, or `groveKeyName`. */
  readonly secret: string;
}

/** Derives the X25519 private key from an Ed25519 seed. */
export function agreementSecret(seed: Uint8Array): Uint8Array {
  return ed25519.utils.toMontgomerySecret(seed);
}

interface Recipient {
  readonly fp: string;
  /** The recipient's raw Ed25519 public key, in hex. */
  readonly publicKey: string;
}

// g[impl secret.wrap]
/**
 * Wraps one key for several members, and returns the results in the order of `recipients`. `sealing` is
 * either the crypto library to use, or 32 fresh random bytes.
 */
export function wrapKeys(
  key: Uint8Array,
  recipients: readonly Recipient[],
  place: KeyPlace,
  sealing: Sealing | Uint8Array,
): readonly WrappedKey[] {
  const publicKeys = montgomery(recipients.map(({ publicKey }) => publicKey));
  return recipients.map(({ fp }, index) => {
    const sealed = hpkeSeal(publicKeys[index] as Uint8Array, key, { info: contextOf(fp, place) }, sealing);
    assert(sealed !== null, 'no key of a member has a small order');
    return { fp, key: encodeBase64url(sealed) };
  });
}

/**
 * Decrypts a key that was wrapped for this node. Returns null if it was wrapped for another member or another
 * secret.
 */
export function unwrapKey(
  wrapped: string,
  own: { readonly publicKey: string; readonly agree: Agree; readonly sealing?: Sealing | undefined },
  place: KeyPlace,
): Uint8Array | null {
  const sealed = decodeBase64url(wrapped);
  if (sealed === null) return null;
  const info = contextOf(fingerprintOfKey(own.publicKey), place);
  const [publicKey = sealed] = montgomery([own.publicKey]);
  const key = hpkeOpen(publicKey, sealed, { info }, own.agree, own.sealing?.hmacSha256);
  return key?.length === valueKeyBytes ? key : null;
}

function contextOf(recipient: string, { groveId, secret }: KeyPlace): Uint8Array {
  const context = { grove_id: groveId, recipient, secret };
  return concatBytes(wrapDomain, canonicalBytes(context));
}

/**
 * Caches the Montgomery (X25519) form of each Ed25519 public key. The same public keys are needed many times,
 * because every site's secret is also wrapped for the leader and each standby.
 */
const converted = new Map<string, Uint8Array>();

function montgomery(publicKeys: readonly string[]): readonly Uint8Array[] {
  if (converted.size > membersMax) converted.clear();
  const missing = publicKeys.filter((publicKey) => !converted.has(publicKey));
  for (const [index, key] of convertKeys(missing).entries()) converted.set(missing[index] ?? '', key);
  return publicKeys.map((publicKey) => converted.get(publicKey) as Uint8Array);
}

/**
 * Converts Ed25519 keys to Montgomery form, u = (1 + y) / (1 - y). All keys share one batched inversion,
 * because an inversion takes longer than the rest of wrapping a key.
 */
function convertKeys(publicKeys: readonly string[]): readonly Uint8Array[] {
  if (publicKeys.length === 0) return [];
  const { Fp } = ed25519.Point;
  const points = publicKeys.map((publicKey) => {
    assert(publicKeyRefusal(publicKey) === null, 'the keys of members were checked');
    const bytes = decodeHex(publicKey);
    // An Ed25519 public key is the y coordinate, with the sign of x in its highest bit. Clear that bit to get
    // y.
    bytes[31] = (bytes[31] ?? 0) & 0x7f;
    return Fp.fromBytes(bytes);
  });
  const inverses = FpInvertBatch(
    Fp,
    points.map((y) => Fp.sub(Fp.ONE, y)),
    true,
  );
  return points.map((y, index) => Fp.toBytes(Fp.mul(Fp.add(Fp.ONE, y), inverses[index] ?? Fp.ZERO)));
}

/** The data that is authenticated together with a secret's value. */
interface ValuePlace {
  readonly groveId: string;
  readonly name: string;
  readonly kind: ParamKind;
}

// g[impl secret.value]
/** Encrypts a secret's value. `salt` must be 32 fresh random bytes. */
export function sealSecretValue(value: string, key: Uint8Array, place: ValuePlace, salt: Uint8Array): string {
  assert(salt.length === saltBytes, 'a salt has 32 bytes');
  const text = encoder.encode(value);
  const length = Math.ceil((lengthBytes + text.length) / paddedBytes) * paddedBytes;
  const padded = new Uint8Array(length);
  new DataView(padded.buffer).setUint32(0, text.length);
  padded.set(text, lengthBytes);
  return encodeBase64url(concatBytes(salt, cipherOf(key, salt, place).encrypt(padded)));
}

/**
 * Decrypts a secret's value. Returns null if it was sealed with another key or for another grove, name or
 * kind, or if it was altered.
 */
export function openSecretValue(sealed: string, key: Uint8Array, place: ValuePlace): string | null {
  const bytes = decodeBase64url(sealed);
  if (bytes === null || bytes.length < saltBytes) return null;
  try {
    const padded = cipherOf(key, bytes.subarray(0, saltBytes), place).decrypt(bytes.subarray(saltBytes));
    const length = new DataView(padded.buffer, padded.byteOffset).getUint32(0);
    if (length > padded.length - lengthBytes) return null;
    return new TextDecoder('utf-8', { fatal: true }).decode(
      padded.subarray(lengthBytes, lengthBytes + length),
    );
  } catch {
    return null; // The tag or the text is wrong.
  }
}

function cipherOf(key: Uint8Array, salt: Uint8Array, { groveId, name, kind }: ValuePlace) {
  const valueKey = hkdf(sha256, key, salt, valueDomain, valueKeyBytes);
  const aad = concatBytes(valueDomain, canonicalBytes({ grove_id: groveId, name, kind }));
  return chacha20poly1305(valueKey, nonce, aad);
}
