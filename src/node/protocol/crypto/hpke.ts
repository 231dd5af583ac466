/**
 * HPKE (RFC 9180) for one message in base mode: DHKEM(X25519, HKDF-SHA256), HKDF-SHA256, ChaCha20-Poly1305.
 * The curve, the cipher and the hash come from a library, and this file combines them as the RFC prescribes.
 * A daemon puts a faster library behind `Sealing`.
 */

import { chacha20poly1305 } from '@noble/ciphers/chacha.js';
import { ed25519, x25519 } from '@noble/curves/ed25519.js';
import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { concatBytes, hexToBytes } from '@noble/hashes/utils.js';
import { decodeBase64url, encodeBase64url } from '../encoding/base64.ts';
import { memoized } from '../memoized.ts';

/**
 * Computes the shared secret (Diffie-Hellman) of our own private key and an X25519 public key. Returns null
 * if the public key is of small order.
 */
export type Agree = (publicKey: Uint8Array) => Uint8Array | null;

/** The operations that a crypto library supplies for sealing one message. */
export interface Sealing {
  /**
   * Makes a one-time key pair for this message, and computes the secret that it shares with the recipient's
   * public key. Returns null if that key is of small order.
   */
  agreeOnce(publicKey: Uint8Array): OneTimeAgreement | null;
  hmacSha256(key: Uint8Array, message: Uint8Array): Uint8Array;
}

interface OneTimeAgreement {
  /** The public half of the one-time key pair, which is sent with the message. */
  readonly sent: Uint8Array;
  /** The secret that the one-time private key shares with the recipient's public key. */
  readonly shared: Uint8Array;
}

export const hpkeKeyBytes = 32;
const nonceBytes = 12;
const none = new Uint8Array(0);
const encoder = new TextEncoder();
const version = encoder.encode('HPKE-v1');
/** HPKE's suite ids, which hold the numbers of the KEM, the KDF and the AEAD. */
const kemSuite = concatBytes(encoder.encode('KEM'), Uint8Array.of(0, 0x20));
const suite = concatBytes(encoder.encode('HPKE'), Uint8Array.of(0, 0x20, 0, 1, 0, 3));

interface HpkeContext {
  readonly info: Uint8Array;
  /** Associated data, which is authenticated with the message but not encrypted. */
  readonly aad?: Uint8Array;
}

/** Converts a node's Ed25519 public key, given in hex, to the corresponding X25519 key. */
export function montgomeryOf(publicKey: string): Uint8Array {
  return ed25519.utils.toMontgomery(hexToBytes(publicKey));
}

export function agreeWith(privateKey: Uint8Array): Agree {
  return (publicKey) => {
    try {
      return x25519.getSharedSecret(privateKey, publicKey);
    } catch {
      return null; // A key of small order.
    }
  };
}

const hmacSha256 = (key: Uint8Array, message: Uint8Array) => hmac(sha256, key, message);

/**
 * Implements `Sealing` in plain JavaScript. `ephemeral` must return 32 fresh random bytes for each message.
 */
export function pureSealing(ephemeral: () => Uint8Array): Sealing {
  return {
    agreeOnce: (publicKey) => {
      const privateKey = ephemeral();
      const shared = agreeWith(privateKey)(publicKey);
      return shared === null ? null : { sent: x25519.getPublicKey(privateKey), shared };
    },
    hmacSha256,
  };
}

/**
 * Encrypts a message, and returns the ephemeral public key followed by the ciphertext. Returns null if the
 * recipient's key is of small order. `sealing` is either a crypto library, or 32 fresh random bytes. Given
 * bytes, this uses the plain JavaScript implementation in this file.
 */
export function hpkeSeal(
  recipient: Uint8Array,
  message: Uint8Array,
  { info, aad = none }: HpkeContext,
  sealing: Sealing | Uint8Array,
): Uint8Array | null {
  const library = sealing instanceof Uint8Array ? pureSealing(() => sealing) : sealing;
  const agreement = library.agreeOnce(recipient);
  if (agreement === null) return null;
  const { sent, shared } = agreement;
  const { key, nonce } = schedule(shared, sent, recipient, info, library.hmacSha256);
  return concatBytes(sent, chacha20poly1305(key, nonce, aad).encrypt(message));
}

/**
 * Decrypts a message, or returns null if it was altered or is for another key. `recipient` is the public key
 * that belongs to `agree`.
 */
export function hpkeOpen(
  recipient: Uint8Array,
  sealed: Uint8Array,
  { info, aad = none }: HpkeContext,
  agree: Agree,
  mac: Hmac = hmacSha256,
): Uint8Array | null {
  const sent = sealed.subarray(0, hpkeKeyBytes);
  if (sent.length < hpkeKeyBytes) return null;
  const shared = agree(sent);
  if (shared === null) return null;
  const { key, nonce } = schedule(shared, sent, recipient, info, mac);
  try {
    return chacha20poly1305(key, nonce, aad).decrypt(sealed.subarray(hpkeKeyBytes));
  } catch {
    return null;
  }
}

/**
 * Encrypts a message for the node with this Ed25519 key, and returns it in base64url. Returns null for a key
 * of small order.
 */
export function sealFor(
  publicKey: string,
  message: Uint8Array,
  context: HpkeContext,
  sealing: Sealing | Uint8Array,
): string | null {
  const sealed = hpkeSeal(montgomeryOf(publicKey), message, context, sealing);
  return sealed && encodeBase64url(sealed);
}

export interface Recipient {
  readonly publicKey: string;
  readonly agree: Agree;
  readonly sealing?: Sealing | undefined;
}

/** Converting a key takes half the time of opening a message, and a leader opens one for each member. */
const montgomeryKeyOf = memoized((own: Recipient) => montgomeryOf(own.publicKey));

/** The reverse of `sealFor`. Null when the text was altered or is for another key. */
export function openSealed(text: string, context: HpkeContext, own: Recipient): Uint8Array | null {
  const sealed = decodeBase64url(text);
  if (sealed === null) return null;
  return hpkeOpen(montgomeryKeyOf(own), sealed, context, (key) => own.agree(key), own.sealing?.hmacSha256);
}

type Hmac = Sealing['hmacSha256'];

function schedule(agreed: Uint8Array, sent: Uint8Array, recipient: Uint8Array, info: Uint8Array, mac: Hmac) {
  const kem = labeledKdf(mac, kemSuite);
  const { extract, expand } = labeledKdf(mac, suite);
  const extracted = kem.extract(none, 'eae_prk', agreed);
  const shared = kem.expand(extracted, 'shared_secret', concatBytes(sent, recipient), hpkeKeyBytes);
  const context = concatBytes(
    Uint8Array.of(0),
    extract(none, 'psk_id_hash', none),
    extract(none, 'info_hash', info),
  );
  const secret = extract(shared, 'secret', none);
  return {
    key: expand(secret, 'key', context, hpkeKeyBytes),
    nonce: expand(secret, 'base_nonce', context, nonceBytes),
  };
}

/** `LabeledExtract` and `LabeledExpand` of the RFC, for the suite with this id. */
function labeledKdf(mac: Hmac, id: Uint8Array) {
  return {
    extract: (salt: Uint8Array, label: string, input: Uint8Array) =>
      mac(salt, concatBytes(version, id, encoder.encode(label), input)),
    /** `length` must be at most 32 bytes, because only the first block of HKDF-Expand is computed. */
    expand: (key: Uint8Array, label: string, info: Uint8Array, length: number) => {
      const labeled = concatBytes(Uint8Array.of(0, length), version, id, encoder.encode(label), info);
      return mac(key, concatBytes(labeled, Uint8Array.of(1))).subarray(0, length);
    },
  };
}
