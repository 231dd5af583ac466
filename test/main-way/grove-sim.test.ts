/** The program `grove-sim`, as a person or a script calls it. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const program = join(import.meta.dirname, '../../dist/src/simulation/program/grove-sim.js');

interface Run {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

function sim(...argv: string[]): Promise<Run> {
  return new Promise((resolve) => {
    execFile(process.execPath, [program, ...argv], { maxBuffer: 2 ** 26 }, (error, stdout, stderr) => {
      resolve({ exitCode: typeof error?.code === 'number' ? error.code : 0, stdout, stderr });
    });
  });
}

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'grove-sim-test-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

describe('a run', () => {
  it('is the same twice, reaches everybody, and prints one JSON object and nothing else', async () => {
    const argv = ['--nodes', '5', '--seed', '7', '--publishes', '3', '--json'];
    const [one, other] = [await sim(...argv), await sim(...argv)];
    expect([one.exitCode, one.stderr]).toEqual([0, '']);
    const result = JSON.parse(one.stdout);
    expect(result).toMatchObject({ nodes: 5, seed: 7, reached_all: true, violations: [] });
    expect(result.publishes).toHaveLength(3);
    expect(JSON.parse(other.stdout).trace_hash).toBe(result.trace_hash);
  });

  it('leaves the files that were asked for', async () => {
    const [trace, mermaid, plot] = ['trace.jsonl', 'publish.mmd', 'spread.svg'].map((name) =>
      join(folder, name),
    );
    const files = ['--trace', `${trace}`, '--states', '--mermaid', `${mermaid}`, '--plot', `${plot}`];
    const { exitCode, stdout } = await sim('--nodes', '4', '--publishes', '1', ...files);
    expect(exitCode).toBe(0);
    const [head = '', ...records] = readFileSync(`${trace}`, 'utf8').trimEnd().split('\n');
    const reported = JSON.parse(head);
    expect(reported).toMatchObject({ format: 'grove-trace/1', nodes: 4, records: records.length });
    expect(stdout).toContain(reported.trace_hash);
    expect(readFileSync(`${mermaid}`, 'utf8')).toMatch(/^sequenceDiagram\n {2}participant n0\n/);
    expect(readFileSync(`${plot}`, 'utf8')).toMatch(/^<svg /);
  });

  it('plays the actions of a file', async () => {
    const plan = join(folder, 'plan.json');
    writeFileSync(
      plan,
      JSON.stringify([
        { at: 0, do: 'publish', value: 'x' },
        { at: 9, do: 'crash', node: 1 },
      ]),
    );
    const { exitCode, stdout } = await sim('--nodes', '3', '--plan', plan, '--json');
    expect(exitCode).toBe(0);
    expect(JSON.parse(stdout).publishes).toHaveLength(1);
  });
});

describe('a run with a violation', () => {
  it('prints a smaller plan, and the command that fails in the same way with it', async () => {
    const file = join(folder, 'failing.json');
    // With the strict window, the member refuses a version that is older than five minutes.
    const plan = [
      { at: 0, do: 'strict-window', node: 1, on: true },
      { at: 0, do: 'stop', node: 1 },
      { at: 1, do: 'break-links', share: 1 },
      { at: 9_000, do: 'publish', value: 'x' },
      { at: 400_000, do: 'mend' },
    ];
    writeFileSync(file, JSON.stringify(plan));
    const { stdout } = await sim('--nodes', '2', '--seed', '4', '--latency', '7', '--plan', file);
    const [, words = '', saved = ''] = /run: grove-sim (.*?)\n(.*)\nThe last events/s.exec(stdout) ?? [];
    expect(JSON.parse(saved)).toHaveLength(4);
    expect(words).toContain('--seed 4 --latency 7');

    writeFileSync(file, saved);
    const again = await sim(...words.replace('FILE', file).split(' '), '--no-shrink', '--json');
    expect(again.exitCode).toBe(1);
    expect(JSON.parse(again.stdout).violations).toMatchObject([{ check: 'everybody-current', node: 'n1' }]);
  });
});

describe('many runs', () => {
  it('plays the scenarios in turn, with one seed each', async () => {
    const { exitCode, stdout } = await sim('--seeds', '3', '--nodes', '4', '--json');
    const { runs, failed, scenarios } = JSON.parse(stdout);
    expect([exitCode, runs, failed, scenarios.length]).toEqual([0, 3, 0, 3]);
  });

  it('of several sizes are a table', async () => {
    const { exitCode, stdout } = await sim('--growth', '3,6', '--publishes', '2');
    expect(exitCode).toBe(0);
    expect(stdout).toMatch(/^ +nodes +median +worst +allowed/m);
    expect(stdout).toMatch(/^ +6 /m);
  });
});

describe('wrong use', () => {
  it('an unknown option exits with 2 and advice', async () => {
    const { exitCode, stdout, stderr } = await sim('--weather', 'rain');
    expect([exitCode, stdout]).toEqual([2, '']);
    expect(stderr).toContain("unknown option '--weather'");
  });

  it('is not to ask for help, or for the list of scenarios', async () => {
    expect(await sim('--help')).toMatchObject({ exitCode: 0, stderr: '' });
    const { exitCode, stdout } = await sim('--scenarios', '--json');
    expect(exitCode).toBe(0);
    expect(JSON.parse(stdout)).toContainEqual(expect.objectContaining({ name: 'everything' }));
  });
});
