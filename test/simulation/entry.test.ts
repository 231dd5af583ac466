/**
 * The public entry of the simulation. `npm run test:npm-package` runs the manual's example from an installed
 * package, with its types.
 */

import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { simulationExample } from '../../scripts/simulation-example.mjs';
import { type Simulation, shrink, simulate, type Watched } from '../../src/simulation/index.ts';

const cwd = new URL('../..', import.meta.url);

it("the manual's example passes with the built package", () => {
  const words = ['--input-type=module', '--test-reporter=tap'];
  expect(String(execFileSync(process.execPath, words, { cwd, input: simulationExample }))).toContain(
    '# pass 1',
  );
});

it("the manual's example of `shrink` prints what its comment says", () => {
  const page = readFileSync(new URL('docs/simulation.md', cwd), 'utf8');
  const [, input, printed] = /^```js\n(import \{ shrink .*?\/\/ (.*?)\n)```/ms.exec(page) ?? [];
  expect(String(execFileSync(process.execPath, ['--input-type=module'], { cwd, input }))).toBe(
    `${printed}\n`,
  );
});

it("the manual's example of `watch` passes, and fails when its values come one by one", () => {
  const page = readFileSync(new URL('docs/simulation.md', cwd), 'utf8');
  const input = /^### Your own rule.*?```js\n(.*?)```/ms.exec(page)?.[1] ?? '';
  const play = (input: string) => spawnSync(process.execPath, ['--input-type=module'], { cwd, input });
  expect(play(input).status).toBe(0);
  expect(String(play(input.replace(", user: 'shop-2'", '')).stderr)).toContain("check: 'watch'");
});

it("`watch` sees each start and each change of a node's own values, and changes nothing", () => {
  const simulation: Simulation = {
    nodes: 3,
    seed: 1,
    plan: [
      { at: 0, do: 'publish', values: { town: 'Gore', host: 'db-1' } },
      { at: 1_000, do: 'publish', name: 'town', value: 'Nelson', on: 2 },
      { at: 2_000, do: 'crash', node: 1 },
      { at: 3_000, do: 'start', node: 1 },
      { at: 4_000, do: 'publish', values: { town: 'Picton' }, on: 0 },
      { at: 5_000, do: 'unset', name: 'town', on: 2 },
    ],
  };
  const seen: Watched[] = [];
  const result = simulate({ ...simulation, watch: (watched) => seen.push(watched) });
  const seenBy = (number: number) =>
    seen.flatMap(({ node, at, seq, params }) =>
      node === number ? `${Math.floor(at / 1_000)} s ${seq} ${params.town}` : [],
    );
  expect(seenBy(1)).toEqual(['0 s 1 undefined', '0 s 2 Gore', '3 s 3 Gore']);
  expect(seenBy(2)).toEqual(['0 s 1 undefined', '0 s 2 Gore', '1 s 3 Nelson', '5 s 5 Gore']);
  expect(result.nodes.map(({ params }) => params.town)).toEqual(['Picton', 'Gore', 'Gore']);
  expect(result).toMatchObject({ violations: [], refused: [] });
  expect(result).toEqual(simulate(simulation));
});

it('a throw of `watch` is a violation that does not end the run, and that `shrink` shrinks', () => {
  const simulation: Simulation = {
    nodes: 4,
    seed: 1,
    behindNat: [1, 3],
    plan: [
      ...Array.from({ length: 8 }, (_, at) => ({ at, do: 'publish', value: `number ${at}` }) as const),
      { at: 1_000, do: 'publish', name: 'town', value: 'Nelson', on: 2 },
    ],
  };
  const always = simulate({ ...simulation, watch: () => expect.fail('never') });
  expect(always.violations).toHaveLength(20);
  expect(always.violations[0]).toMatchObject({ check: 'watch', node: 'n0', detail: 'never' });
  expect(always.versions).toEqual(simulate(simulation).versions);
  const watch = ({ params }: Watched) => expect(params.town).toBeUndefined();
  const plan = simulation.plan.slice(-1);
  expect(shrink({ ...simulation, watch })).toEqual({ nodes: 3, seed: 1, behindNat: [1], plan, watch });
});

it("the manual's rule with a memory is shrunk, and refused if it keeps that memory between runs", () => {
  const page = readFileSync(new URL('docs/simulation.md', cwd), 'utf8');
  const input = /^A rule may remember.*?```js\n(.*?)```/ms.exec(page)?.[1] ?? '';
  const play = (input: string) => spawnSync(process.execPath, ['--input-type=module'], { cwd, input });
  expect(String(play(input).stdout)).toBe(`${/; \/\/ (\d+)$/m.exec(input)?.[1]}\n`);
  const forgetsNothing = input.replace(/key = .*/, 'key = node;');
  expect(String(play(forgetsNothing).stderr)).toContain('whenever its `run` changes');
});

it('`shrink` throws if its result does not fail again', () => {
  const simulation: Simulation = { nodes: 2, seed: 1, plan: [{ at: 0, do: 'publish', value: 'hello' }] };
  const failsThrice = vi.fn(() => failsThrice.mock.calls.length <= 3);
  expect(() => shrink(simulation, failsThrice)).toThrow('failed differently in two runs');
});

it('a violation has its time and its node as the plan counts them', () => {
  const { violations } = simulate({
    nodes: 3,
    seed: 1,
    plan: [{ at: 1_000, do: 'publish', name: 'town', value: 'Nelson', on: 2 }],
    watch: ({ params, at }) => assert(params.town === undefined, `${at}`),
  });
  expect(violations).toMatchObject([{ node: 'n2', planNode: 2, planAt: Number(violations[0]?.detail) }]);
  expect(Math.floor((violations[0]?.planAt ?? 0) / 1_000)).toBe(1);
});

it.each([
  [[], 'new'],
  [[2], 'new'],
  [[1, 2], undefined],
])('with %j behind NAT and the leader off, a node that returns has the value %s', (behindNat, value) => {
  const plan: Simulation['plan'] = [
    { at: 0, do: 'stop', node: 2 },
    { at: 1_000, do: 'publish', name: 'motd', value: 'new' },
    { at: 3_000, do: 'stop', node: 0 },
    { at: 4_000, do: 'start', node: 2 },
    { at: 60_000, do: 'mend' },
  ];
  const { afterPlan, violations } = simulate({ nodes: 3, seed: 7, behindNat, plan });
  expect([afterPlan[2]?.params.motd, violations]).toEqual([value, []]);
});

it('`shrink` takes removed nodes out of a power cut, and leaves a simulation alone that does not fail', () => {
  const simulation: Simulation = {
    nodes: 3,
    seed: 1,
    plan: [
      { at: 0, do: 'power-cut', nodes: [0, 2] },
      { at: 1, do: 'unset', name: 'motd' },
    ],
  };
  const isDown = shrink(simulation, ({ refused }) => refused[0]?.reason === 'n0 is not running');
  expect(isDown).toEqual({
    nodes: 2,
    seed: 1,
    plan: [{ ...simulation.plan[0], nodes: [0] }, simulation.plan[1]],
  });
  expect(shrink(simulation)).toBe(simulation);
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

it('a trace shows the end of each link under its own name, and who sent each event', () => {
  const plan: Simulation['plan'] = [
    { at: 0, do: 'partition', parts: [[2]] },
    { at: 60_000, do: 'crash', node: 1 },
  ];
  const lines = simulate({ nodes: 3, seed: 3, plan }).trace.trimEnd().split('\n');
  const states = lines.map((line) => JSON.parse(line)).filter(({ event }) => event === 'state');
  const last = new Map(states.map(({ node, actor, after }) => [`${node} ${actor}`, after]));
  // Three links, with a peer at each end.
  expect([...last.values()].filter((state) => state === 'linked')).toHaveLength(6);
  expect(states.filter(({ from }) => from === undefined)).toEqual([]);
  expect(states).toContainEqual(expect.objectContaining({ detail: 'link.down', from: 'links' }));
});

it('`grove-sim --open` serves the trace of a result unchanged', async () => {
  const { trace } = simulate({ nodes: 2, seed: 1, plan: [] });
  const file = join(mkdtempSync(join(tmpdir(), 'grove-trace-')), 'run.jsonl');
  writeFileSync(file, trace);
  const child = spawn(process.execPath, ['dist/src/simulation/program/grove-sim.js', '--open', file], {
    cwd,
  });
  onTestFinished(() => {
    child.kill();
    rmSync(dirname(file), { recursive: true });
  });
  const [, url, token] = /(http\S+)\?token=(\S+)/.exec(String(await once(child.stderr, 'data'))) ?? [];
  const answer = await fetch(`${url}api/trace`, { headers: { authorization: `Bearer ${token}` } });
  expect(await answer.text()).toBe(trace);
});

it('lists each refused step by its place in the plan, with the reason', () => {
  const { refused, violations } = simulate({
    nodes: 3,
    seed: 1,
    plan: [
      { at: 9, do: 'publish', name: 'log_level', value: 'debug' },
      { at: 0, do: 'publish', name: 'log-level', value: 'debug' },
      { at: 1_000, do: 'take-over', node: 1 },
      { at: 2_000, do: 'revoke', node: 0 },
      { at: 3_000, do: 'crash', node: 0 },
      { at: 4_000, do: 'unset', name: 'log-level' },
      // A leader that has just started holds a publish back until it hears from its members.
      { at: 5_000, do: 'partition', parts: [[0]] },
      { at: 6_000, do: 'start', node: 0 },
      { at: 7_000, do: 'publish', value: 'held' },
      { at: 8_000, do: 'crash', node: 0 },
    ],
  });
  expect(violations).toEqual([]);
  expect(refused).toEqual([
    { index: 0, reason: expect.stringContaining('log_level is not a name: 3 to 63 letters') },
    { index: 2, reason: expect.stringContaining('standby') },
    { index: 3, reason: expect.stringContaining('leader') },
    { index: 5, reason: 'n0 is not running' },
    { index: 8, reason: 'n0 never answered' },
  ]);
});

it('the nodes that a partition does not list reach only each other', () => {
  const plan: Simulation['plan'] = [
    { at: 0, do: 'partition', parts: [[2]] },
    { at: 1, do: 'publish', name: 'motd', value: 'new' },
  ];
  const { afterPlan } = simulate({ nodes: 3, seed: 1, plan });
  expect(afterPlan.map(({ params }) => params.motd)).toEqual(['new', 'new', undefined]);
});

it('a field that is undefined counts as absent', () => {
  const playWith = (fields: object) =>
    simulate({
      nodes: 2,
      seed: 1,
      plan: [
        { at: 0, do: 'conditions', ...fields },
        { at: 1, do: 'publish', value: 'new' },
      ],
    });
  expect(playWith({ loss: undefined, latencyMs: undefined })).toEqual(playWith({}));
});

it.each([
  [{ plan: [{ at: 0, do: 'unset', name: 'db' }] }, /3 to 63 letters/],
  [{ plan: [{ at: 0, do: 'partition', parts: [[0, 1], [1]] }] }, /only one part/],
  [{ plan: [{ at: 0, do: 'publish', name: 'motd' }] }, /needs either/],
  [{ plan: [{ at: 0, do: 'publish', value: 'a', values: { motd: 'b' } }] }, /needs either/],
  [{ plan: [{ at: 0, do: 'publish', value: 'a', on: 3 }] }, /plan\[0\] names node 3/],
  [{ behindNat: [3] }, /behindNat names node 3/],
  [{ watch: async () => {} }, /not async/],
  [{ nodes: 0 }, /at nodes/],
  [{ seed: 0.5 }, /at seed/],
  [{ plan: [{ at: 0, do: 'explode' }] }, /at plan\[0\]\.do/],
  [{ plan: [{ at: 0, do: 'heal' }] }, /^[^|]*did you mean "mend"\? docs\/simulation\.md[^|]*$/],
  [{ plan: [{ at: 0, do: 'partition', parts: [[0], [3]] }] }, /plan\[0\] names node 3/],
])('refuses %j', (mistake, words) => {
  expect(() => simulate({ nodes: 3, seed: 1, plan: [], ...mistake } as Simulation)).toThrow(words);
});

it('lets a latency slow open links, and ends it with the other faults', () => {
  const { versions, violations } = simulate({
    nodes: 3,
    seed: 1,
    plan: [
      { at: 0, do: 'publish', value: 'quick' },
      { at: 1_000, do: 'conditions', latencyMs: 1_000 },
      { at: 1_000, do: 'publish', value: 'slow' },
      { at: 6_000, do: 'conditions', latencyMs: 60_000 },
      { at: 6_000, do: 'crash', node: 2 },
      { at: 6_000, do: 'revoke', node: 1 },
    ],
  });
  const [quick, slow, healed] = versions.map(
    ({ publishedAt, everywhereAt }) => (everywhereAt ?? Number.NaN) - publishedAt,
  );
  expect(violations).toEqual([]);
  expect(quick).toBeLessThan(200);
  expect(slow).toBeGreaterThan(500);
  expect(healed).toBeGreaterThan(5_000);
  expect(healed).toBeLessThan(30_000);
});

it('starts a node right after its stop, and lists the steps that have nothing to act on', () => {
  const steps = (node: number, ...kinds: ('stop' | 'start' | 'crash')[]) =>
    kinds.map((kind) => ({ at: 0, do: kind, node }));
  const { refused, afterPlan } = simulate({
    nodes: 3,
    seed: 1,
    plan: [
      ...steps(1, 'start', 'stop', 'start'),
      ...steps(2, 'stop', 'start', 'stop', 'stop'),
      { at: 1_000, do: 'publish', name: 'motd', value: 'hi' },
    ],
  });
  expect(afterPlan.map(({ params }) => params.motd)).toEqual(['hi', 'hi', undefined]);
  expect(refused).toEqual([
    { index: 0, reason: 'n1 is running' },
    { index: 6, reason: 'n2 is down' },
  ]);
});

it('says of a version that a takeover has undone that it never reached everybody', () => {
  const { versions } = simulate({
    nodes: 3,
    seed: 1,
    plan: [
      { at: 0, do: 'standby', node: 1 },
      { at: 5_000, do: 'partition', parts: [[0], [1, 2]] },
      { at: 5_100, do: 'publish', value: 'lost' },
      { at: 90_000, do: 'take-over', node: 1 },
      { at: 150_000, do: 'publish', value: 'kept' },
    ],
  });
  const reached = versions.map(({ everywhereAt }) => everywhereAt !== null);
  expect(reached.slice(0, 4)).toEqual([true, false, true, true]);
});
