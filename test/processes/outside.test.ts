/**
 * One short run of the test from outside, which test/outside has. `npm run test:long` plays many seeds with
 * all kinds of faults.
 */
import { execFile } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import type { History } from '../outside/history.ts';

const command = join(import.meta.dirname, '../../scripts/test-outside.mjs');
/** Above the deadlines of a run together, so that a stuck grove is named by the checker. */
const timeoutMs = 600_000;

function outside(...words: readonly string[]): Promise<{ hasPassed: boolean; output: string }> {
  return new Promise((resolve) =>
    execFile(process.execPath, [command, ...words], (error, stdout, stderr) =>
      resolve({ hasPassed: error === null, output: stdout + stderr }),
    ),
  );
}

it(
  'five real nodes keep the guarantees among clients and faults, and the history can be judged again',
  async () => {
    const played = await outside(
      '--seed=1',
      '--seconds=15',
      '--faults=kill,pause,partition,take-over',
      '--keep',
    );
    expect(played.hasPassed, played.output).toBe(true);
    expect(played.output).toMatch(/in all: \d+ writes, [1-9]\d* ok, .* [1-9]\d* faults/);

    const [, file = ''] = /--check (\S+)/.exec(played.output) ?? [];
    const history: History = JSON.parse(readFileSync(file, 'utf8'));
    const entries = history.entries.map((entry) =>
      entry.kind === 'request' && entry.isLast ? { ...entry, outcome: 'refused' } : entry,
    );
    writeFileSync(file, JSON.stringify({ ...history, entries }));
    expect(await outside('--check', file)).toEqual({
      hasPassed: false,
      output: expect.stringContaining('BREACH: a refused change was published'),
    });
    rmSync(dirname(file), { recursive: true });
  },
  timeoutMs,
);
