/** What people read when a file cannot be opened. */
import { mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { fileReason, isDiskFull, writeReason } from '../../../src/support/files/index.ts';

it.each([
  ['nowhere', 'r', 'there is no such file'],
  ['.', 'w', 'it is a directory'],
  ['.', 'wx', 'something of that name is there already'],
  ['x'.repeat(300), 'r', 'its name is too long'],
])('why a file cannot be opened is said without codes: %s %s', (name, flags, reason) => {
  const directory = mkdtempSync(join(tmpdir(), 'reason-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  try {
    openSync(join(directory, name), flags);
    expect.unreachable('it opened');
  } catch (error) {
    expect(fileReason(error)).toBe(reason);
  }
});

it('a new file whose directory is missing is reported as a missing directory', () => {
  const directory = mkdtempSync(join(tmpdir(), 'reason-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  try {
    openSync(join(directory, 'nowhere', 'file'), 'w');
    expect.unreachable('it opened');
  } catch (error) {
    expect(writeReason(error)).toBe('there is no such directory');
  }
});

it.runIf(process.platform === 'linux')('a full disk is still named when the closing fails too', () => {
  const write = () => writeFileSync('/dev/full', 'text');
  try {
    using opened = new DisposableStack();
    opened.defer(write);
    write();
  } catch (error) {
    expect(error).toBeInstanceOf(SuppressedError);
    expect([isDiskFull(error), fileReason(error)]).toEqual([true, 'the disk is full']);
  }
  expect.assertions(2);
});
