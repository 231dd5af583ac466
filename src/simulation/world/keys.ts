/**
 * The keys of simulated nodes. Signatures are real, but each is verified at most once for the whole world,
 * not once for each node.
 */
import { createHash, createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { createNodeSigner, createVerifier } from '../../node/keys/index.ts';
import type { Signer } from '../../node/ports/index.ts';
import { fingerprintOfKey, signatureDomains } from '../../node/protocol/index.ts';

/** DER of a PKCS#8 Ed25519 key, up to the 32 bytes of its seed (RFC 8410). */
const pkcs8Head = Buffer.from('302e020100300506032b657004220420', 'hex');
const reportDomain = Buffer.from(signatureDomains.report);

/** A signer with a key derived from `name`, the same in every world. */
export function simulatedSigner(name: string, verdicts: SignatureVerdicts): Signer {
  const seed = createHash('sha256').update(`grove simulation ${name}`).digest();
  const privateKey = createPrivateKey({
    key: Buffer.concat([pkcs8Head, seed]),
    format: 'der',
    type: 'pkcs8',
  });
  const publicKey = publicKeyOf(privateKey);
  // The system's library makes key pairs at random, and a run has to be repeatable.
  const { sealing: _sealing, ...signer } = createNodeSigner({
    publicKey,
    fingerprint: fingerprintOfKey(publicKey),
    privateKey,
  });
  return {
    ...signer,
    sign: (message) => {
      const signature = signer.sign(message);
      verdicts.noteSigned(signature, message, publicKey);
      return signature;
    },
    verify: (signature, message, key) => verdicts.verify(signature, message, key),
  };
}

/**
 * Caches the verdict on signed bytes that many nodes share. The signer port promises that such bytes never
 * change.
 */
export class SignatureVerdicts {
  /** Signatures that were really verified. */
  verified = 0;
  readonly #verify = createVerifier();
  readonly #known = new WeakMap<Uint8Array, { signature: string; publicKey: string; isValid: boolean }>();
  /** By key, the newest report that the key signed. */
  readonly #reports = new Map<string, { readonly signature: string; readonly message: Uint8Array }>();

  /**
   * A report that arrives with exactly the bytes and the signature that its key made is valid. Payloads are
   * always verified.
   */
  noteSigned(signature: string, message: Uint8Array, publicKey: string): void {
    if (reportDomain.equals(message.subarray(0, reportDomain.length)))
      this.#reports.set(publicKey, { signature, message });
  }

  verify(signature: string, message: Uint8Array, publicKey: string): boolean {
    const known = this.#known.get(message);
    if (known?.signature === signature && known.publicKey === publicKey) return known.isValid;
    const made = this.#reports.get(publicKey);
    const isAsMade = made?.signature === signature && Buffer.compare(made.message, message) === 0;
    const isValid = isAsMade || this.#verify(signature, message, publicKey);
    if (!isAsMade) this.verified += 1;
    this.#known.set(message, { signature, publicKey, isValid });
    return isValid;
  }
}

function publicKeyOf(privateKey: KeyObject): string {
  const { x = '' } = createPublicKey(privateKey).export({ format: 'jwk' });
  return Buffer.from(x, 'base64url').toString('hex');
}
