/** Secrets at rest, on a real key file. */

import { chmodSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { openSecretBox, secretKeyFileName } from '../../../src/node/keys/secret-box/index.ts';
import { secretBoxContract } from '../../contract/secret-box-contract.ts';
import { temporaryDirectory } from './fixture.ts';

secretBoxContract('AES-256-GCM with a key file', () => openSecretBox(temporaryDirectory()));

const place = { app: 'web', param: 'api-token' };

function sealed(directory: string, value = 'hunter2'): string {
  const result = openSecretBox(directory).seal(value, place);
  if (!result.ok) throw new Error(result.reason.message);
  return result.value;
}

describe('the key file', () => {
  it('is made when the first secret is sealed, for the node’s user only, and used again', () => {
    const directory = temporaryDirectory();
    const path = join(directory, secretKeyFileName);
    openSecretBox(directory);
    expect(statSync(path, { throwIfNoEntry: false })).toBeUndefined();
    const text = sealed(directory);
    expect(statSync(path).mode & 0o777).toBe(0o600);
    const key = readFileSync(path);
    expect(openSecretBox(directory).open(text, place)).toEqual({ ok: true, value: 'hunter2' });
    sealed(directory);
    expect(readFileSync(path)).toEqual(key);
  });

  it.each([0o640, 0o604, 0o620])('is refused with mode %o, for sealing and for opening', (mode) => {
    const directory = temporaryDirectory();
    const text = sealed(directory);
    chmodSync(join(directory, secretKeyFileName), mode);
    const refused = {
      ok: false,
      reason: { kind: 'key_exposed', message: expect.stringContaining(`chmod 600 ${directory}`) },
    };
    expect(openSecretBox(directory).open(text, place)).toEqual(refused);
    expect(openSecretBox(directory).seal('x', place)).toEqual(refused);
  });

  it('distinguishes a missing and a different key file, and replaces a damaged one at the next seal', () => {
    const directory = temporaryDirectory();
    const path = join(directory, secretKeyFileName);
    const text = sealed(directory);
    const kind = (): string => {
      const result = openSecretBox(directory).open(text, place);
      return result.ok ? 'opened' : result.reason.kind;
    };
    rmSync(path);
    expect(kind()).toBe('key_missing');
    expect(statSync(path, { throwIfNoEntry: false })).toBeUndefined();
    sealed(directory);
    expect(kind()).toBe('wrong_key');
    writeFileSync(path, 'short');
    expect(kind()).toBe('key_missing');
    expect(openSecretBox(directory).seal('x', place)).toMatchObject({ ok: true });
    expect([kind(), statSync(`${path}.damaged`).size]).toEqual(['wrong_key', 'short'.length]);
  });

  it('refuses to seal when the key file cannot be created', () => {
    const box = openSecretBox(join(temporaryDirectory(), 'missing'));
    expect(box.seal('x', place)).toMatchObject({ ok: false, reason: { kind: 'key_unusable' } });
  });
});

it('opens a text as large as the journal of a large directory', () => {
  const [box, text] = [openSecretBox(temporaryDirectory()), 'x'.repeat(8_000_000)];
  const journal = { app: 'web', param: '.journal' };
  const sealed = box.seal(text, journal);
  const opened = sealed.ok ? box.open(sealed.value, journal) : sealed;
  expect(opened.ok && opened.value === text).toBe(true);
});
