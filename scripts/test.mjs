#!/usr/bin/env node
/**
 * `npm test`: the build, then lint, types and rules at once, then the tests. A failing step does not hide the
 * ones after it, but for the build, without which tests would run old code. The last line printed is
 * `N passed, M failed` (`, K skipped`): vitest's own counts, and one failure for every other step that
 * failed. `--fast` runs only the fast tests, as `npm run test:newest-node` does.
 */
import { execFile, spawnSync } from 'node:child_process';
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
const started = process.hrtime.bigint();

process.exitCode = await main(process.argv.includes('--fast'));

/** @param {boolean} fastOnly */
async function main(fastOnly) {
  let failedSteps = 0;
  let built = true;
  if (!fastOnly) {
    // Some programs of the tests take their types from dist/.
    built = step('build', join(root, 'scripts/build.mjs'), ['--if-stale']) === 0;
    const tsc = program('typescript', 'tsc');
    // Each thread of tsc works out the same types again, so three programs with one thread each end sooner.
    const passed = await Promise.all([
      check('format and lint', program('@biomejs/biome', 'biome'), ['check', '--error-on-warnings', '.']),
      check('types', tsc, ['--singleThreaded', '--noEmit']),
      check('types of the page', tsc, ['--singleThreaded', '-p', 'src/inspector/web']),
      check('types of the tests of the page', tsc, ['--singleThreaded', '-p', 'test/page']),
      check('rules', join(root, 'scripts/spec.mjs'), []),
    ]);
    failedSteps = passed.filter((hasPassed) => !hasPassed).length;
  }
  const tests = built ? runTests(fastOnly) : { passed: 0, failed: 1, skipped: 0 };
  const failed = tests.failed + failedSteps;
  const skipped = tests.skipped > 0 ? `, ${tests.skipped} skipped` : '';
  console.log(`\n${seconds()} s in all`);
  console.log(`${tests.passed} passed, ${failed} failed${skipped}`);
  return failed === 0 ? 0 : 1;
}

/** @param {boolean} fastOnly */
function runTests(fastOnly) {
  const folder = mkdtempSync(join(tmpdir(), 'grove-test-'));
  const report = join(folder, 'report.json');
  const options = [
    'run',
    '--allowOnly=false',
    '--reporter=default',
    '--reporter=json',
    `--outputFile.json=${report}`,
  ];
  try {
    const broken = step('tests', program('vitest', 'vitest'), [
      ...options,
      ...(fastOnly ? ['--project=fast'] : []),
    ]);
    const results = existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')) : null;
    if (results !== null) printSlowest(results.testResults);
    return summarise(results, broken === 0);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Where to look when the run no longer fits into its ten minutes.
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
 * @returns {0 | 1} how many steps failed
 */
function step(title, script, options) {
  console.log(`\n── ${title} (after ${seconds()} s)`);
  const run = spawnSync(process.execPath, [script, ...options], {
    cwd: root,
    stdio: ['ignore', 'inherit', 'inherit'],
    timeout: stepMinutesMax * 60_000,
  });
  if (run.error !== undefined) {
    console.error(`${title}: ${run.error.message}`);
  }
  return run.status === 0 ? 0 : 1;
}

/**
 * Runs a step beside others, and shows its output when it ends.
 * @param {string} title
 * @param {string} script
 * @param {readonly string[]} options
 * @returns {Promise<boolean>} whether it passed
 */
function check(title, script, options) {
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
