#!/usr/bin/env node
/**
 * `npm test`: the build, then everything else at once. Tests with real nodes wait much of their time. Lint, rules, types, models
 * and simulations only compute, so they run beside those tests and use the processor time that is left.
 *
 * A failing step hides no other, but for the build, without which tests would run old code. The last line printed is
 * `N passed, M failed` (`, K skipped`): vitest's own counts, and one failure for every other step that
 * failed. `--fast` runs only the fast tests, as `npm run test:newest-node` does.
 */
import { execFile, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { summarise } from './test-summary.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const require = createRequire(import.meta.url);
/** Ends a step that hangs. A busy machine must not reach it. */
const stepMinutesMax = 45;
const outputBytesMax = 2 ** 26;
const slowestMax = 15;
const computingProjects = 'fast-long*';
const started = process.hrtime.bigint();

process.exitCode = await main(process.argv.includes('--fast'));

/** @param {boolean} fastOnly */
async function main(fastOnly) {
  // Some programs of the tests take their types from dist/.
  const isBuilt = fastOnly || (await step('build', join(root, 'scripts/build.mjs'), ['--if-stale']));
  const [tests, simulations, checks] = await Promise.all([
    isBuilt ? runTests('tests', [fastOnly ? '--project=fast' : `--project=!${computingProjects}`], step) : [],
    fastOnly
      ? []
      : runTests('models and simulations', [`--project=${computingProjects}`, '--maxWorkers=1'], stepBeside),
    fastOnly ? [] : runChecks(),
  ]);
  const outcomes = [isBuilt ? [] : outcomeOf('build', false), tests, simulations, checks].flat();
  printSlowest(outcomes.flatMap(({ files }) => files));
  /** @param {'passed' | 'failed' | 'skipped'} count */
  const all = (count) => outcomes.reduce((sum, outcome) => sum + outcome[count], 0);
  const failedSteps = outcomes.filter(({ failed }) => failed > 0).map(({ title }) => title);
  if (failedSteps.length > 0) console.log(`\nFailed: ${failedSteps.join('; ')}`);
  console.log(`\n${seconds()} s in all`);
  const skipped = all('skipped') > 0 ? `, ${all('skipped')} skipped` : '';
  console.log(`${all('passed')} passed, ${all('failed')} failed${skipped}`);
  return failedSteps.length === 0 ? 0 : 1;
}

/** One after the other, so that the tests that start beside them have a processor too. */
async function runChecks() {
  const tsc = program('typescript', 'tsc');
  /** @type {readonly [title: string, script: string, options: string[]][]} */
  const checks = [
    ['format and lint', program('@biomejs/biome', 'biome'), ['check', '--error-on-warnings', '.']],
    ['rules', join(root, 'scripts/spec.mjs'), []],
    // Each further thread of tsc would work out the same types again.
    ['types', tsc, ['--singleThreaded', '--noEmit']],
    ['types of the page', tsc, ['--singleThreaded', '-p', 'src/inspector/web']],
    ['types of the tests of the page', tsc, ['--singleThreaded', '-p', 'test/page']],
  ];
  const outcomes = [];
  for (const [title, script, options] of checks)
    outcomes.push(outcomeOf(title, await stepBeside(title, script, options)));
  return outcomes;
}

/**
 * @param {string} title
 * @param {boolean} hasPassed
 */
function outcomeOf(title, hasPassed) {
  return { title, passed: 0, failed: hasPassed ? 0 : 1, skipped: 0, files: [] };
}

/**
 * @param {string} title
 * @param {readonly string[]} options
 * @param {typeof step} run
 */
async function runTests(title, options, run) {
  const folder = mkdtempSync(join(tmpdir(), 'grove-test-'));
  const report = join(folder, 'report.json');
  try {
    const exitedWell = await run(title, program('vitest', 'vitest'), [
      'run',
      '--allowOnly=false',
      '--reporter=default',
      '--reporter=json',
      `--outputFile.json=${report}`,
      ...options,
    ]);
    const results = existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')) : null;
    return { title, ...summarise(results, exitedWell), files: results?.testResults ?? [] };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Prints the slowest test files with their durations.
 * @param {readonly { name: string, startTime: number, endTime: number }[]} files
 */
function printSlowest(files) {
  const times = files.map(({ name, startTime, endTime }) => ({ name, ms: endTime - startTime }));
  console.log('\n── the slowest files');
  for (const { name, ms } of times.sort((left, right) => right.ms - left.ms).slice(0, slowestMax))
    console.log(`${String(Math.round(ms / 1_000)).padStart(4)} s  ${relative(root, name)}`);
}

/**
 * Runs one step with its output shown as it comes.
 * @param {string} title
 * @param {string} script
 * @param {readonly string[]} options
 * @returns {Promise<boolean>} whether it passed
 */
function step(title, script, options) {
  console.log(`\n── ${title} (after ${seconds()} s)`);
  return new Promise((resolve) => {
    spawn(process.execPath, [script, ...options], {
      cwd: root,
      stdio: ['ignore', 'inherit', 'inherit'],
      timeout: stepMinutesMax * 60_000,
    })
      .on('error', (error) => console.error(`${title}: ${error.message}`))
      .on('close', (code, signal) => {
        if (signal !== null) console.error(`${title}: ended by ${signal}`);
        resolve(code === 0);
      });
  });
}

/**
 * Runs a step beside others, and shows its output when it ends.
 * @param {string} title
 * @param {string} script
 * @param {readonly string[]} options
 * @returns {Promise<boolean>} whether it passed
 */
function stepBeside(title, script, options) {
  const limits = { timeout: stepMinutesMax * 60_000, maxBuffer: outputBytesMax };
  return new Promise((resolve) => {
    execFile(process.execPath, [script, ...options], { cwd: root, ...limits }, (error, stdout, stderr) => {
      console.log(`\n── ${title} (ended after ${seconds()} s)`);
      console.log(stdout + (error?.message ?? stderr));
      resolve(error === null);
    });
  });
}

/**
 * The script behind a package's program, run with this very Node rather than the one on the PATH.
 * @param {string} name
 * @param {string} bin
 */
function program(name, bin) {
  const manifest = require.resolve(`${name}/package.json`);
  const entry = require(manifest).bin;
  return join(dirname(manifest), typeof entry === 'string' ? entry : entry[bin]);
}

function seconds() {
  return Math.round(Number(process.hrtime.bigint() - started) / 1e9);
}
