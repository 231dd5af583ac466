/**
 * Wraps a node's key in an X.509 certificate. The QUIC library (quiche) cannot use raw public keys in TLS, so
 * each side presents a self-signed certificate. Only the Ed25519 key in it matters: chain, names and dates
 * are never checked. The certificate is built from one fixed template, so no certificate library is needed.
 */

import { createPublicKey, type KeyObject, sign, X509Certificate } from 'node:crypto';
import { hashOf, orElse } from '../../support/files/index.ts';
import { keyOfSpki } from '../protocol/index.ts';
import type { Result } from '../protocol/types.ts';
import type { ProvenKey } from './wire.ts';

const sequence = 0x30;
const set = 0x31;
const integer = 0x02;
const bitString = 0x03;
const objectIdentifier = 0x06;
const utf8String = 0x0c;
const generalizedTime = 0x18;
const explicitVersion = 0xa0;

/** The object identifiers of Ed25519 (1.3.101.112) and of a common name (2.5.4.3). */
const ed25519Identifier = Uint8Array.of(0x2b, 0x65, 0x70);
const commonNameIdentifier = Uint8Array.of(0x55, 0x04, 0x03);

/**
 * Builds a self-signed certificate for an Ed25519 key, as PEM. `name` is never checked, and only helps a
 * person who reads a packet capture.
 */
export function selfSignedCertificate(privateKey: KeyObject, name: string): string {
  const algorithm = element(sequence, element(objectIdentifier, ed25519Identifier));
  const commonName = element(
    sequence,
    element(objectIdentifier, commonNameIdentifier),
    element(utf8String, Buffer.from(name)),
  );
  const distinguishedName = element(sequence, element(set, commonName));
  const toBeSigned = element(
    sequence,
    element(explicitVersion, element(integer, Uint8Array.of(2))),
    element(integer, Uint8Array.of(1)),
    algorithm,
    distinguishedName,
    element(
      sequence,
      element(generalizedTime, Buffer.from('20000101000000Z')),
      element(generalizedTime, Buffer.from('99991231235959Z')),
    ),
    distinguishedName,
    createPublicKey(privateKey).export({ format: 'der', type: 'spki' }),
  );
  const signature = element(bitString, Uint8Array.of(0), sign(null, toBeSigned, privateKey));
  const base64 = Buffer.from(element(sequence, toBeSigned, algorithm, signature)).toString('base64');
  const lines = base64.match(/.{1,64}/g) ?? [];
  return `-----BEGIN CERTIFICATE-----\n${lines.join('\n')}\n-----END CERTIFICATE-----\n`;
}

// t[impl tls.no-resumption]
/** Returns the peer's key as the TLS handshake proved it, or the reason why the key is refused. */
export function keyOfHandshake(isResumed: boolean, certificate?: Uint8Array): Result<ProvenKey, string> {
  if (isResumed) return { ok: false, reason: 'TLS sessions are not resumed: make a full handshake' };
  if (certificate === undefined) return { ok: false, reason: 'no certificate was presented' };
  return keyOfCertificate(certificate);
}

// t[impl identity.certificate-key]
/** Returns the public key in a peer's certificate, or the reason why that key is refused. */
export function keyOfCertificate(certificate: Uint8Array): Result<ProvenKey, string> {
  const readKey = () => new X509Certificate(certificate).publicKey.export({ format: 'der', type: 'spki' });
  const spki = orElse(readKey, null);
  if (spki === null) return { ok: false, reason: 'the certificate is malformed' };
  const key = keyOfSpki(spki);
  if (!key.ok) return { ok: false, reason: refusals[key.reason] };
  const fingerprint = hashOf(spki);
  return { ok: true, value: { fingerprint, publicKey: key.value } };
}

const refusals = {
  malformed: 'the certificate carries no Ed25519 key',
  non_canonical: 'the certificate carries a non-canonical Ed25519 key',
  small_order: 'the certificate carries an Ed25519 key of small order',
} as const;

/** Encodes one DER element. The contents must be shorter than 64 KiB. */
function element(tag: number, ...contents: readonly Uint8Array[]): Uint8Array {
  const content = Buffer.concat(contents);
  const { length } = content;
  const header =
    length < 0x80
      ? [tag, length]
      : length < 0x100
        ? [tag, 0x81, length]
        : [tag, 0x82, length >> 8, length & 0xff];
  return Buffer.concat([Uint8Array.from(header), content]);
}
