/** The contract of the signer port, for every implementation. */
import { createHmac } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Signer } from '../../src/node/ports/index.ts';
import {
  decodeHex,
  encodeHex,
  pureSealing,
  unwrapKey,
  verifyEd25519,
} from '../../src/node/protocol/index.ts';
import { wrapKeyFor } from '../node/protocol/fixtures.ts';
import { createPureSigner } from '../support/pure-signer.ts';
import { rfc8032, signatureCases } from './ed25519-vectors.ts';

/** `makeSigner` gets an RFC 8032 secret seed of 64 hex digits. */
export function signerContract(name: string, makeSigner: (seed: string) => Signer | Promise<Signer>): void {
  const seed = rfc8032[0]?.seed ?? '';

  describe(`the signer contract, kept by ${name}`, () => {
    it('derives the keys and makes the signatures of RFC 8032', async () => {
      for (const answer of rfc8032) {
        const signer = await makeSigner(answer.seed);
        expect(signer.publicKey).toBe(answer.publicKey);
        expect(signer.sign(decodeHex(answer.message))).toBe(answer.signature);
      }
    });

    it('is named by the SHA-256 of its SubjectPublicKeyInfo', async () => {
      // `openssl pkey -inform DER -in key -pubout -outform DER | sha256sum` over the same key.
      const fingerprint = '06e3fd8fda29bb60ab59557de61edb0aecdb231134be30e75b455f8e1b792fa9';
      expect((await makeSigner(seed)).fingerprint).toBe(fingerprint);
    });

    it('hashes with SHA-256', async () => {
      const signer = await makeSigner(seed);
      expect(signer.sha256(new TextEncoder().encode('abc'))).toBe(
        'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad',
      );
    });

    // g[verify secret.wrap]
    it('opens keys that were wrapped for it, and agrees with no key of small order', async () => {
      const signer = await makeSigner(seed);
      const place = { groveId: '0b0f6c1e-6a3e-4f0e-9f53-1d2c3b4a5968', secret: '*' };
      const key = new Uint8Array(32).fill(5);
      const wrapped = wrapKeyFor(signer.publicKey, key, place, new Uint8Array(32).fill(7));
      expect(unwrapKey(wrapped, signer, place)).toEqual(key);
      expect(signer.agree(new Uint8Array(32))).toBeNull();
    });

    // g[verify secret.wrap]
    it('agrees with other keys and wraps keys like the plain implementation', async () => {
      const signer = await makeSigner(seed);
      const plain = createPureSigner(seed);
      const place = { groveId: '0b0f6c1e-6a3e-4f0e-9f53-1d2c3b4a5968', secret: 'smtp-password' };
      const random = (fill: number) => new Uint8Array(32).fill(fill);
      const { sealing = pureSealing(() => random(9)) } = signer;
      for (const fill of [1, 2, 3]) {
        const other = createPureSigner(encodeHex(random(fill)));
        const { sent, shared } = sealing.agreeOnce(random(fill)) ?? {};
        expect([sent?.length, shared?.length]).toEqual([32, 32]);
        expect(encodeHex(signer.agree(random(fill)) ?? random(0))).toBe(
          encodeHex(plain.agree(random(fill)) ?? random(1)),
        );
        const wrapped = wrapKeyFor(other.publicKey, random(5), place, sealing);
        expect(unwrapKey(wrapped, other, place)).toEqual(random(5));
        const message = random(fill).subarray(fill);
        const hmac = createHmac('sha256', message).update(random(7)).digest('hex');
        expect(encodeHex(sealing.hmacSha256(message, random(7)))).toBe(hmac);
      }
      expect(sealing.agreeOnce(random(0))).toBeNull();
    });

    // g[verify payload.strict-verify] g[verify payload.key-checks]
    it.each(signatureCases())('$title: valid is $valid', async ({ signature, message, publicKey, valid }) => {
      expect((await makeSigner(seed)).verify(signature, message, publicKey)).toBe(valid);
    });

    // g[verify payload.strict-verify]
    it('verifies its own signatures and refuses changed ones', async () => {
      const signer = await makeSigner(seed);
      const property = fc.property(
        fc.uint8Array({ maxLength: 200 }),
        fc.nat(),
        fc.integer({ min: 1, max: 255 }),
        (message, position, change) => {
          const signature = signer.sign(message);
          expect(signer.verify(signature, message, signer.publicKey)).toBe(true);
          const altered = decodeHex(signature + encodeHex(message));
          const at = position % altered.length;
          altered[at] = (altered[at] ?? 0) ^ change;
          const alteredSignature = encodeHex(altered.subarray(0, 64));
          expect(signer.verify(alteredSignature, altered.subarray(64), signer.publicKey)).toBe(false);
        },
      );
      await fc.assert(property, { numRuns: 30 });
    });

    // g[verify payload.strict-verify]
    it('gives the same verdict as the plain implementation on arbitrary bytes', async () => {
      const signer = await makeSigner(seed);
      const known = createPureSigner(seed);
      const hex = (bytes: number) => fc.uint8Array({ minLength: bytes, maxLength: bytes }).map(encodeHex);
      const property = fc.property(
        fc.oneof(hex(64), fc.constant(known.sign(new Uint8Array(1))), fc.string()),
        fc.uint8Array({ maxLength: 2 }),
        fc.oneof(hex(32), fc.constant(known.publicKey), fc.string()),
        (signature, message, key) => {
          expect(signer.verify(signature, message, key)).toBe(verifyEd25519(signature, message, key));
        },
      );
      await fc.assert(property, { numRuns: 100 });
    });
  });
}
