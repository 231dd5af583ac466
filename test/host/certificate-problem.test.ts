/** Files that are no certificate with its key. */
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { expect, it } from 'vitest';
import { certificateProblem } from '../../src/inspector/certificate.ts';
import { selfSignedCertificate } from '../../src/node/transport/certificate.ts';

const pair = () => generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
const pem = (key: KeyObject) => key.export({ format: 'pem', type: 'pkcs8' }).toString();
const own = pair();
const key = pem(own);
const certificate = selfSignedCertificate(own, 'page').toString();
const locked = own
  .export({ format: 'pem', type: 'pkcs8', cipher: 'aes-128-cbc', passphrase: 'pohutukawa' })
  .toString();

it.each([
  ['the right ones', certificate, key, null],
  ['one file with both', key + certificate, key + certificate, null],
  ['the files exchanged', key, certificate, /exchange the two/],
  [
    'the key of another certificate',
    certificate,
    pem(pair()),
    /belongs to another certificate than c\.pem: name the certificate.s own key with --inspect-tls-key/,
  ],
  ['a locked key', certificate, locked, /locked with a passphrase: .*openssl pkey/],
  ['half a key', certificate, key.slice(0, 100), /k\.pem is cut off or was changed/],
  ['a certificate with blanks before its lines', certificate.replace(/^/gm, '  '), key, /c\.pem is cut off/],
  [
    'two certificates',
    certificate,
    certificate,
    /k\.pem holds no private key: name the certificate.s own key with --inspect-tls-key/,
  ],
])('a certificate with its key is asked for by its cause: %s', (_name, cert, secret, problem) => {
  const found = certificateProblem({ path: 'c.pem', text: cert }, { path: 'k.pem', text: secret });
  if (problem === null) expect(found).toBeNull();
  else expect(found).toMatch(problem);
});
