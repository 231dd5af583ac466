/**
 * Changes of the keys file count at once, also while other files of the data directory are written all the
 * time.
 */
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { AuthorisedKeys, keysFileName } from '../../../src/node/operator/keys.ts';
import { narrowedMs, otherChangesMax } from '../../../src/node/operator/keys-watch.ts';
import { backgroundTimers } from '../../../src/node/operator/timers.ts';

const fingerprint = 'a'.repeat(64);
const line = `${fingerprint} ana\n`;
const write = (path: string, text: string) => writeFileSync(path, text, { mode: 0o600 });

/**
 * Resolves when the directory is no longer watched. `meanwhile` runs before the node has heard of the other
 * files.
 */
async function openBusy(text: string | null, meanwhile: (path: string) => void = () => {}) {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'grove-keys-'));
  const path = join(dataDirectory, keysFileName);
  if (text !== null) write(path, text);
  let narrowed: (widen: () => void) => void = () => {};
  const narrowing = new Promise<() => void>((resolve) => {
    narrowed = resolve;
  });
  const keys = new AuthorisedKeys({
    dataDirectory,
    store: {
      list: () => [],
      authorise: () => {},
      revoke: () => false,
      unconfirmed: () => [],
      setUnconfirmed: () => {},
      makings: () => [],
      setMakings: () => {},
    },
    localFingerprint: null,
    report: (problem) => expect.fail(problem),
    settleMs: 1,
    timers: {
      ...backgroundTimers,
      setTimeout: (callback, delayMs) => {
        if (delayMs === narrowedMs) narrowed(callback);
        return backgroundTimers.setTimeout(callback, delayMs);
      },
    },
  });
  onTestFinished(() => {
    keys.close();
    rmSync(dataDirectory, { recursive: true });
  });
  const reread = new Promise<void>((resolve) => keys.onFileChange(resolve));
  for (let count = 0; count < otherChangesMax; count += 1) write(join(dataDirectory, `${count}`), '');
  meanwhile(path);
  return { keys, path, reread, widen: await narrowing };
}

function replace(path: string): void {
  write(`${path}.new`, '');
  renameSync(`${path}.new`, path);
}

// i[verify keys.file]
it.each([
  ['emptied', (path: string) => write(path, '')],
  ['replaced by renaming', replace],
  ['deleted', (path: string) => rmSync(path)],
])('a key goes when the file of a busy node is %s', async (_title, change) => {
  const after = await openBusy(line);
  expect(after.keys.find(fingerprint)?.label).toBe('ana');
  change(after.path);
  const during = await openBusy(line, change);
  await Promise.all([after.reread, during.reread]);
  expect([after.keys.list(), during.keys.list()]).toEqual([[], []]);
});

it('a key in a new file of a busy node works at its first use, and goes with the file', async () => {
  const { keys, path, reread } = await openBusy(null);
  write(path, line);
  expect(keys.find(fingerprint)?.label).toBe('ana');
  rmSync(path);
  await reread;
  expect(keys.find(fingerprint)).toBeNull();
});

it('a new file of a busy node is read within a minute when no key is used', async () => {
  const { path, reread, widen } = await openBusy(null);
  write(path, line);
  widen();
  await expect(reread).resolves.toBeUndefined();
});
