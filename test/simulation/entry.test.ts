/** The public entry of the simulation. `npm run test:npm-package` runs the manual's example from an installed package, with its types. */
import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { simulationExample } from '../../scripts/simulation-example.mjs';
import { type Simulation, simulate } from '../../src/simulation/index.ts';

it("the manual's example passes with the built package", () => {
  const cwd = new URL('../..', import.meta.url);
  const words = ['--input-type=module', '--test-reporter=tap'];
  expect(String(execFileSync(process.execPath, words, { cwd, input: simulationExample }))).toContain(
    '# pass 1',
  );
});

it('a seed gives one result of plain data, with the text of a trace file', () => {
  const plan: Simulation['plan'] = [
    { at: 0, do: 'power-cut', nodes: [2] },
    { at: 1, do: 'publish', name: 'motd', value: 'new' },
  ];
  const result = simulate({ nodes: 3, seed: 1, plan });
  expect(result.afterPlan.map(({ params }) => params.motd)).toEqual(['new', 'new', undefined]);
  expect(JSON.parse(JSON.stringify(result))).toStrictEqual(simulate({ nodes: 3, seed: 1, plan }));
  expect(simulate({ nodes: 3, seed: 2, plan }).trace).not.toBe(result.trace);
  const [head, ...records] = result.trace
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(head).toMatchObject({ format: 'grove-trace/1', records: records.length });
  expect(records).toContainEqual(expect.objectContaining({ node: 'n2', event: 'state' }));
});

it.each([
  [{ nodes: 0 }, /at nodes/],
  [{ seed: 0.5 }, /at seed/],
  [{ plan: [{ at: 0, do: 'explode' }] }, /at plan\[0\]\.do/],
  [{ plan: [{ at: 0, do: 'partition', parts: [[0], [3]] }] }, /plan\[0\] names node 3/],
])('refuses %j', (mistake, words) => {
  expect(() => simulate({ nodes: 3, seed: 1, plan: [], ...mistake } as Simulation)).toThrow(words);
});
