/**
 * Sealed secrets against two other implementations: the vector of RFC 9180, and Python's cryptography
 * package, which opens what this program seals and makes the same bytes from the same keys.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  agreeWith,
  decodeHex,
  encodeHex,
  hpkeOpen,
  hpkeSeal,
  openSecretValue,
  sealSecretValue,
  unwrapKey,
} from '../../src/node/protocol/index.ts';
import { wrapKeyFor } from '../node/protocol/fixtures.ts';
import { agreementOfSeed, createPureSigner } from '../support/pure-signer.ts';

const program = join(import.meta.dirname, 'open-secret.py');
const groveId = '0b0f6c1e-6a3e-4f0e-9f53-1d2c3b4a5968';
const place = { groveId, name: 'smtp-password', kind: 'password' } as const;
const seed = '03'.repeat(32);
const own = { publicKey: createPureSigner(seed).publicKey, agree: agreementOfSeed(decodeHex(seed)) };
const hex = (byte: string) => decodeHex(byte.repeat(32));

function askPython(question: object): { readonly [field: string]: unknown } {
  const asked = { seed, grove_id: groveId, name: place.name, kind: place.kind, ...question };
  // Debian's Python, which has Debian's packages.
  return JSON.parse(
    execFileSync('/usr/bin/python3', [program], { input: JSON.stringify(asked), encoding: 'utf8' }),
  );
}

describe('HPKE', () => {
  // g[verify secret.wrap]
  it('makes and opens the message of RFC 9180, appendix A.2.1', () => {
    const recipient = decodeHex('4310ee97d88cc1f088a5576c77ab0cf5c3ac797f3d95139c6c84b5429c59662a');
    const context = {
      info: decodeHex('4f6465206f6e2061204772656369616e2055726e'),
      aad: decodeHex('436f756e742d30'),
    };
    const message = decodeHex('4265617574792069732074727574682c20747275746820626561757479');
    const ephemeral = decodeHex('f4ec9b33b792c372c1d2c2063507b684ef925b8c75a42dbcbf57d63ccd381600');
    const sealed = hpkeSeal(recipient, message, context, ephemeral);
    expect(encodeHex(sealed ?? hex('00'))).toBe(
      '1afa08d3dec047a643885163f1180476fa7ddb54c6a8029ea33f95796bf2ac4a' +
        '1c5250d8034ec2b784ba2cfd69dbdb8af406cfe3ff938e131f0def8c8b60b4db21993c62ce81883d2dd1b51a28',
    );
    const agree = agreeWith(decodeHex('8057991eef8f1f1af18f4a9491d16a1ce333f695d4db8e38da75975c4478e0fb'));
    expect(hpkeOpen(recipient, sealed ?? hex('00'), context, agree)).toEqual(message);
    expect(hpkeOpen(recipient, sealed ?? hex('00'), { ...context, aad: hex('00') }, agree)).toBeNull();
  });

  // g[verify secret.wrap]
  it('refuses public keys of small order', () => {
    expect(hpkeSeal(hex('00'), hex('01'), { info: hex('02') }, hex('03'))).toBeNull();
    expect(own.agree(hex('00'))).toBeNull();
  });
});

describe('a secret', () => {
  // g[verify secret.wrap] g[verify secret.value]
  it.each(['*', 'smtp-password'])('with a key for %s has the bytes that Python makes of it', (secret) => {
    const value = 'tēnā koe';
    const made = askPython({
      ...{ secret, value, ephemeral: '04'.repeat(32) },
      ...{ key: '05'.repeat(32), salt: '06'.repeat(32) },
    });
    expect(made).toEqual({
      wrapped: wrapKeyFor(own.publicKey, hex('05'), { groveId, secret }, hex('04')),
      sealed: sealSecretValue(value, hex('05'), place, hex('06')),
    });
  });

  // g[verify secret.value]
  it.each(['', 'hunter2', 'x'.repeat(60), 'x'.repeat(61), 'ā'.repeat(2_000)])(
    'is opened by Python: %s',
    (value) => {
      const wrapped = wrapKeyFor(own.publicKey, hex('05'), { groveId, secret: '*' }, hex('07'));
      const sealed = sealSecretValue(value, hex('05'), place, hex('08'));
      const padded = Math.ceil((Buffer.byteLength(value) + 4) / 64) * 64;
      expect(askPython({ secret: '*', wrapped, sealed })).toEqual({ value, padded });
      const key = unwrapKey(wrapped, own, { groveId, secret: '*' });
      expect(key === null ? null : openSecretValue(sealed, key, place)).toBe(value);
    },
  );

  // g[verify secret.wrap] g[verify secret.value]
  it('opens for its recipient, grove, name and kind only', () => {
    const wrapped = wrapKeyFor(own.publicKey, hex('05'), { groveId, secret: '*' }, hex('07'));
    const other = {
      publicKey: createPureSigner('09'.repeat(32)).publicKey,
      agree: agreementOfSeed(hex('09')),
    };
    expect(unwrapKey(wrapped, other, { groveId, secret: '*' })).toBeNull();
    expect(unwrapKey(wrapped, own, { groveId, secret: 'smtp-password' })).toBeNull();
    expect(unwrapKey(wrapped, own, { groveId: groveId.replace('0', '1'), secret: '*' })).toBeNull();
    for (const damaged of ['', 'AA', wrapped.slice(1), `${wrapped.slice(0, -2)}AA`, '?'])
      expect(unwrapKey(damaged, own, { groveId, secret: '*' })).toBeNull();
    const sealed = sealSecretValue('hunter2', hex('05'), place, hex('08'));
    expect(openSecretValue(sealed, hex('06'), place)).toBeNull();
    expect(openSecretValue(sealed, hex('05'), { ...place, name: 'other' })).toBeNull();
    expect(openSecretValue(sealed, hex('05'), { ...place, kind: 'weak-password' })).toBeNull();
    for (const damaged of ['', 'AA', sealed.slice(4), `${sealed.slice(0, -3)}AAA`])
      expect(openSecretValue(damaged, hex('05'), place)).toBeNull();
  });
});
