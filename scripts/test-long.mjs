#!/usr/bin/env node
/**
 * `npm run test:long`: up to three hours of repeated tests, of which the other suites run a few rounds:
 * hundreds of killed nodes, thousands of random walks through the machines, every simulated scenario with
 * many seeds. Run it before a release, and after changes to storing or spreading payloads. It continues after
 * a failed step. `npm run test:long -- kills` runs the steps with that word in their title, and `--tenth`
 * runs a tenth of each step's seeds and rounds.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';

const root = join(import.meta.dirname, '..');
const vitest = join(dirname(createRequire(import.meta.url).resolve('vitest/package.json')), 'vitest.mjs');
const simulation = join(root, 'dist/src/simulation/program/grove-sim.js');
const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { tenth: { type: 'boolean' } },
});
/** @param {number} count the seeds or rounds of a whole run */
const share = (count) => String(flags.tenth ? Math.ceil(count / 10) : count);
const newSeed = () => String(1 + Math.floor(Math.random() * 1e9));

/**
 * How many seeds of each scenario of changing leaders are played, from 1 on: 10,000 runs in all.
 *
 * @type {{ readonly [scenario: string]: number }}
 */
const leaderSeeds = {
  'leader-dies': 1_500,
  'standbys-at-once': 1_000,
  'grant-taken-back': 1_000,
  'recoveries-at-once': 1_000,
  'leader-both-sides': 700,
  'away-for-three-terms': 600,
  'former-leader-again': 600,
  'takeover-then-recovery': 400,
  'stolen-leader-key': 400,
  'liars-usurp': 200,
  'grove-of-two': 3_000,
};

const fileSeeds = {
  'files-and-faults': 500,
  'files-far-member': 40,
  'files-two-hubs': 40,
  'files-leader-off': 40,
  'files-lying-peer': 40,
  'files-deltas': 40,
};

/**
 * @type {readonly { title: string, script: string, options: readonly string[], env?: Record<string, string>
 *   }[]}
 */
const steps = [
  {
    title: 'kills of a leader at every step of a publish',
    script: vitest,
    options: ['run', 'test/processes/publisher-crash'],
    env: { CRASH_ROUNDS: share(300) },
  },
  {
    title: 'kills of any node at any moment',
    script: vitest,
    options: ['run', 'test/processes/kill.test.ts', 'test/processes/long/apps-kill'],
    env: { KILL_ROUNDS: share(60), APPS_KILL_ROUNDS: share(60), LONG_RUN: '1' },
  },
  {
    title: 'the guarantees from outside, with real nodes, clients and faults',
    script: join(root, 'scripts/test-outside.mjs'),
    options: ['--seed', newSeed(), '--seeds', share(50)],
  },
  {
    title: 'passwords and values through every template helper',
    script: vitest,
    options: [
      'run',
      'test/daemon/secrets-hidden',
      'test/daemon/reasons-hidden',
      'test/host/template-readers',
    ],
    env: { SECRET_RUNS: share(25), TEMPLATE_VALUES: share(5_000) },
  },
  {
    title: 'releases, undos, repairs and kills of a carried directory',
    script: vitest,
    options: ['run', 'test/deploy/apps/carried-directories'],
    env: { DIRECTORY_RUNS: share(300), DIRECTORY_SEED: newSeed() },
  },
  {
    title: 'walks through the models of the machines',
    script: vitest,
    options: ['run', 'test/models', '-t', 'walks by chance'],
    env: { MODEL_WALKS: share(2_000), MODEL_SEED: newSeed() },
  },
  {
    title: 'leaks after a thousand links, connections and commands',
    script: vitest,
    options: [
      'run',
      'test/actors/leaks',
      'test/node/transport/limits',
      'test/deploy/apps/hook-runner',
      '-t',
      'leave',
    ],
    env: { LEAK_ROUNDS: share(1_000) },
  },
  {
    title: 'all tests with their variations and repetitions, and the pictures of the manual',
    script: vitest,
    options: ['run'],
    env: { LONG_RUN: '1', TREE_SEEDS: share(20) },
  },
  {
    title: 'scenarios of simulated groves',
    script: simulation,
    options: ['--scenario', 'all', '--seeds', share(20), '--nodes', '6'],
  },
  {
    title: 'seeds of changes of leaders, secrets, tokens, restores and faults',
    script: simulation,
    options: ['--scenario', 'everything-briefly', '--seeds', share(3_000)],
  },
  {
    title: 'seeds of groups and trials among faults and changes of leaders',
    script: simulation,
    options: ['--scenario', 'groups-and-trials', '--seeds', share(2_000)],
  },
  {
    title: 'seeds of changes of a service that meet a second fault',
    script: simulation,
    options: ['--scenario', 'apps-second-fault', '--seeds', share(2_000)],
  },
  {
    title: 'seeds of changes that are judged by a modelled machine',
    script: simulation,
    options: ['--scenario', 'apps-machine', '--seeds', share(2_000)],
  },
  {
    title: 'seeds of trials with flaky values, restarts and waves',
    script: simulation,
    options: ['--scenario', 'trial-evidence', '--seeds', share(2_000)],
  },
  {
    title: 'seeds of signed apps with faults and changes of leaders',
    script: simulation,
    options: ['--scenario', 'signed-apps', '--seeds', share(2_000)],
  },
  {
    title: 'seeds of members whose store is damaged',
    script: simulation,
    options: ['--scenario', 'damaged-stores', '--seeds', share(2_000)],
  },
  {
    title: 'seeds of windows with trials, restores, healings and restarts',
    script: simulation,
    options: ['--scenario', 'apps-windows', '--seeds', share(100)],
  },
  ...Object.entries(fileSeeds).map(([scenario, seeds]) => ({
    title: `carried files: ${scenario}`,
    script: simulation,
    options: ['--scenario', scenario, '--seeds', share(seeds)],
  })),
  ...Object.entries(leaderSeeds).map(([scenario, seeds]) => ({
    title: `changes of leaders: ${scenario}`,
    script: simulation,
    options: ['--scenario', scenario, '--seeds', share(seeds)],
  })),
];

// Vitest passes over a path that matches nothing, as long as another one matches.
for (const path of steps.flatMap(({ options }) => options).filter((one) => one.startsWith('test/')))
  assert.ok(globSync(`${path}*`, { cwd: root }).length > 0, `no test is at ${path}`);

const [word = ''] = positionals;
const chosen = steps.filter(({ title }) => title.includes(word));
if (chosen.length === 0) {
  console.error(
    `test:long: no step has "${word}" in its title: ${steps.map(({ title }) => title).join('; ')}`,
  );
  process.exit(2);
}
const built = run({ title: 'build', script: join(root, 'scripts/build.mjs'), options: ['--if-stale'] });
const failed = built ? chosen.filter((step) => !run(step)).map(({ title }) => title) : ['build'];
console.log(failed.length === 0 ? '\nall passed' : `\nfailed: ${failed.join('; ')}`);
process.exitCode = failed.length === 0 ? 0 : 1;

/** @param {(typeof steps)[number]} step */
function run({ title, script, options, env = {} }) {
  const settings = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  console.log(`\n── ${[title, ...settings].join('  ')}`);
  const { status, error } = spawnSync(process.execPath, [script, ...options], {
    cwd: root,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  if (error !== undefined) console.error(`${title}: ${error.message}`);
  return status === 0;
}
