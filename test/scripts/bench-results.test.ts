/** `bench --record` keeps the results of the benches that did not run. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { recordResult } from '../../bench/lib/results.mjs';

const machine = {
  date: '2026-01-01',
  cpu: 'x',
  os: 'Linux',
  node: 'v20',
  cores: 2,
  loadBefore: 0,
  memoryGiB: 1,
  temporaryFiles: { fileSystem: 'ext', flushMs: 1 },
};

it('replaces only the sections of the recorded bench and its parts, and none for a bench that failed', () => {
  const directory = mkdtempSync(join(tmpdir(), 'grove-results-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'latest');
  const record = (name: string, revision: string, data: unknown = {}) =>
    recordResult(path, { name, title: name, machine: { ...machine, revision }, tables: [], notes: [], data });

  record('files', 'first');
  record('node', 'first');
  record('files --part loopback', 'first');
  record('files', 'second');
  record('node', 'second', null);

  expect(readFileSync(`${path}.md`, 'utf8').match(/\w+` at revision \w+/g)).toEqual([
    'files` at revision second',
    'node` at revision first',
  ]);
});
