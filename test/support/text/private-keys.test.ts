/** Real keys in the forms in which files have them, and texts that only have a key's header. */
import { generateKeyPairSync } from 'node:crypto';
import { expect, it } from 'vitest';
import { hasPrivateKey } from '../../../src/support/text/index.ts';

const pem = String(generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }));
const [begin, material, end] = pem.split('\n');
const encrypted = String(
  generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({
    type: 'sec1',
    format: 'pem',
    cipher: 'aes-128-cbc',
    passphrase: 'word',
  }),
);
const putty = 'PuTTY-User-Key-File-2: ssh-rsa\r\nEncryption: none\r\n';

it.each([
  ['PEM', pem],
  ['an encrypted PEM', encrypted],
  ['indented lines with CRLF', encrypted.replaceAll('\n', '\r\n    ')],
  ['one line', encrypted.replaceAll('\n', ' ')],
  ['JSON', JSON.stringify({ pem }).replaceAll('/', '\\/')],
  ['PGP', `-----BEGIN PGP PRIVATE KEY BLOCK-----\nComment: ${'long '.repeat(99)}\n\n${material}\n`],
  ['PuTTY', `${putty}Private-Lines: 1\r\n${material}\r\nPrivate-MAC: 00`],
])('finds a key in %s', (_form, text) => expect(hasPrivateKey(text)).toBe(true));

it.each([
  `$key = ${JSON.stringify(putty)};`,
  `${begin}\nProc-Type: 4,ENCRYPTED\nDEK-Info: %s,%s\n\n%s\n${end}`,
  `${begin}\nYOUR_KEY\n${end}`,
  `${begin}\n${'X'.repeat(64)}\n${end}`,
  `${begin}\n%s\n${end}\nchecksum: ${'aB3'.repeat(20)}`,
])('finds no key in %j', (text) => expect(hasPrivateKey(text)).toBe(false));
