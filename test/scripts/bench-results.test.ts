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

function emptyRecord() {
  const directory = mkdtempSync(join(tmpdir(), 'grove-results-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'latest');
  const record = (name: string, revision: string, data: unknown = {}) =>
    recordResult(path, { name, title: name, machine: { ...machine, revision }, tables: [], notes: [], data });
  return { path, record };
}

it('replaces only the sections of the recorded bench and its parts, and none for a bench that failed', () => {
  const { path, record } = emptyRecord();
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

it('records the spread of a series in place of its samples, and keeps pairs and rows', () => {
  const { path, record } = emptyRecord();
  record('lines', 'first', { rows: [{ name: 'edge', smallMs: [6, 1, null, 2], cost: [7, 8] }] });

  const smallMs = { count: 3, median: 2, p99: 6, min: 1, max: 6, mean: 3, missing: 1 };
  expect(JSON.parse(readFileSync(`${path}.json`, 'utf8')).sections[0].data).toEqual({
    rows: [{ name: 'edge', smallMs, cost: [7, 8] }],
  });
});
