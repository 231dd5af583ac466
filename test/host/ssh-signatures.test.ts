/** Signed definitions and lists of signers, with the real ssh-keygen. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { readAppSigners, signAppText, verifySignedApp } from '../../src/deploy/apps/index.ts';
import { parseAppSigners } from '../../src/node/protocol/index.ts';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';

const directory = mkdtempSync(join(tmpdir(), 'signatures-'));
afterAll(() => rmSync(directory, { recursive: true }));
const ours = makeSigningKey(directory, 'ours');
const other = makeSigningKey(directory, 'other', 'ecdsa');
const trusted = parseAppSigners(ours.publicKey).keys;
const text = 'app: shop\nuser: root\n';
const signed = ours.sign(text);

// g[verify signed.signature]
describe('a signed definition', () => {
  it('has the digest of its text alone, and the fingerprint that ssh-keygen prints', async () => {
    for (const { file, publicKey } of [ours, other]) {
      const signer = String(execFileSync('ssh-keygen', ['-l', '-f', file])).split(' ')[1];
      const digest = createHash('sha256').update(text).digest('hex');
      const value = await signAppText(text, file, {});
      expect(await verifySignedApp(value, parseAppSigners(publicKey).keys, {})).toMatchObject({
        ok: true,
        value: { text, digest, signer },
      });
    }
  });

  it.each([
    ['no signature', text, 'bad-signature', 'has no signature'],
    ['a changed text', signed.replace('shop', 'ship'), 'bad-signature', 'does not match'],
    ['text after the signature', `${signed}on_change: [id]\n`, 'bad-signature', 'text after'],
    ['a second signature', ours.sign(signed), 'bad-signature', 'text after'],
    ['half a signature', signed.slice(0, -60), 'bad-signature', 'damaged'],
    ['another namespace', ours.sign(text, 'git'), 'bad-signature', 'another namespace'],
    ['another key', other.sign(text), 'untrusted-key', 'does not trust'],
  ])('is refused with %s', async (_what, value, code, words) => {
    expect(await verifySignedApp(value, trusted, {})).toEqual({
      ok: false,
      reason: { code, message: expect.stringContaining(words) },
    });
  });

  it('is not called bad when ssh-keygen refuses to run for a user that /etc/passwd lacks', async () => {
    const bin = join(directory, 'nameless');
    mkdirSync(bin);
    const asNameless = 'setpriv --reuid=54321 --regid=54321 --clear-groups ssh-keygen "$@"';
    writeFileSync(join(bin, 'ssh-keygen'), `#!/bin/sh\nPATH=/usr/bin:/bin exec ${asNameless}\n`, {
      mode: 0o755,
    });
    expect(await verifySignedApp(signed, trusted, { PATH: bin })).toMatchObject({
      reason: { code: 'cannot-verify', message: expect.stringContaining('add that user to /etc/passwd') },
    });
  });

  it('is refused on a machine without signers, and on one without ssh-keygen', async () => {
    expect(await verifySignedApp(signed, [], {})).toMatchObject({ reason: { code: 'no-signers' } });
    expect(await verifySignedApp(signed, trusted, { PATH: directory })).toMatchObject({
      reason: { code: 'cannot-verify', message: expect.stringContaining('openssh-client') },
    });
  });
});

describe('the list of signers', () => {
  it('is read as Windows saves it, without the lines that have options or half a key', () => {
    const path = join(directory, 'signers');
    expect(readAppSigners(path)).toEqual({ serial: 0, keys: [], problems: [] });
    const lines = [
      '\ufeff# serial 2',
      `ops ${ours.publicKey}`,
      `ops valid-before="20990101" ${other.publicKey}`,
      other.publicKey.slice(0, 60),
    ];
    writeFileSync(path, lines.join('\r\n'));
    expect(readAppSigners(path)).toEqual({
      serial: 2,
      keys: [{ ...trusted[0], name: 'ops' }],
      problems: [
        expect.stringContaining('line 3 has options'),
        expect.stringContaining('line 4 has a key that is damaged'),
      ],
    });
  });
});
