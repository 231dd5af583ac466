/**
 * A signed payload made with OpenSSL and a canonical form written by hand. Every version of this code must
 * read, hash, sign and verify it in the same way.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import {
  canonicalText,
  digestPayload,
  encodeHex,
  encodeMessage,
  isObject,
  parseMessage,
  parseStrictJson,
  signPayload,
  spkiOfKey,
  validatePayload,
  verifyDigest,
} from '../../src/node/protocol/index.ts';
import { createPureSigner } from '../support/pure-signer.ts';

interface Vector {
  readonly seed: string;
  readonly publicKey: string;
  readonly spki: string;
  readonly fingerprint: string;
  /**
   * As another implementation might write it: its own order, spaces, escapes, nanoseconds, fields of its own.
   */
  readonly written: string;
  readonly canonical: string;
  readonly hash: string;
  readonly signature: string;
}

const vector: Vector = JSON.parse(
  readFileSync(new URL('vectors/signed-payload.json', import.meta.url), 'utf8'),
);
const signer = createPureSigner(vector.seed);

function parsed() {
  const result = parseStrictJson(new TextEncoder().encode(vector.written));
  if (!result.ok || !isObject(result.value)) throw new Error('the vector must be readable');
  return result.value;
}

describe('the frozen payload', () => {
  // g[verify payload.fingerprint]
  it('is signed by the key and the fingerprint it names', () => {
    expect(signer.publicKey).toBe(vector.publicKey);
    expect(signer.fingerprint).toBe(vector.fingerprint);
    expect(encodeHex(spkiOfKey(vector.publicKey))).toBe(vector.spki);
  });

  // g[verify payload.canonical] g[verify payload.unknown-fields]
  it('has its canonical form, unknown fields and nanoseconds included', () => {
    expect(canonicalText(parsed())).toBe(vector.canonical);
  });

  // g[verify payload.hash] g[verify payload.signed-bytes]
  it('has the expected hash, and the same signature when it is signed again', () => {
    const { signed, digest } = signPayload(parsed(), signer);
    expect(digest.hash).toBe(vector.hash);
    expect(signed.signature).toBe(vector.signature);
  });

  // g[verify payload.one-validity]
  it('verifies and is valid', () => {
    const digest = digestPayload(parsed());
    expect(verifyDigest(digest, vector.signature, vector.publicKey, signer)).toBe(true);
    const expectation = {
      leaderFingerprint: vector.fingerprint,
      groveId: null,
      canonicalBytes: digest.canonical.length,
    };
    const result = validatePayload(parsed(), expectation);
    expect(result.ok && result.value.members.map(({ label }) => label)).toEqual(['clinic-1', 'Ōtautahi 🐑']);
  });

  // g[verify message.version]
  it('still verifies after it was received and handed on three times', () => {
    let line = new TextEncoder().encode(
      `{"type":"version","payload":${vector.written},"signature":"${vector.signature}","leader_key":"${vector.publicKey}"}`,
    );
    for (let hop = 0; hop < 3; hop += 1) {
      const received = parseMessage(line);
      if (!received.ok || received.value.type !== 'version') throw new Error('refused');
      const { payload, signature } = received.value;
      expect(verifyDigest(digestPayload(payload), signature, vector.publicKey, signer)).toBe(true);
      line = new Uint8Array(encodeMessage(received.value));
    }
    expect(new TextDecoder().decode(line)).toBe(
      `{"type":"version","payload":${vector.canonical},"signature":"${vector.signature}","leader_key":"${vector.publicKey}"}`,
    );
  });
});
