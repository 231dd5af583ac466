/**
 * Four projects. `fast` has the tests that need no other process; `fast-long` those of them that explore the machines and
 * simulate groves; `processes` starts real `seedlingd` processes from dist/; `browser` looks at their pages in a headless
 * Chromium.
 */
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { youngFlag } from './src/simulation/program/heap.ts';
import { isLongRun } from './test/long-run.ts';

const longTests = ['test/models/**/*.test.ts', 'test/simulation/**/*.test.ts'];
const processTests = 'test/processes/**/*.test.ts';
const browserTests = 'test/browser/**/*.test.ts';
/** The pictures of the manual repeat clicks that other tests judge. */
const pictures =
  isLongRun || process.env.GROVE_SCREENSHOTS !== undefined ? [] : ['test/browser/screenshots.test.ts'];

/** These tests repeat with real processes what cheaper tests prove in parts, so only a long run includes them. */
const repetitions = isLongRun
  ? []
  : [
      // `simulation/apps.test.ts` kills an app's node at every step.
      'test/processes/apps-kill.test.ts',
      // `actors/gossip` has the reports over two hops and the states of members.
      'test/browser/two-hops.test.ts',
      // `members`, `params` and `overview` in `test/browser` have each step of this story, and the keyboard.
      'test/browser/journey.test.ts',
    ];

/** For workers that run nodes themselves. V8 collects and compiles less, because the other workers leave no processor free for that. */
const engineFlags = [
  youngFlag,
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--no-parallel-scavenge',
  '--no-flush-bytecode',
  '--max-inlined-bytecode-size-cumulative=200',
];

/** Projects with long test files start first. The short files at the end keep all workers busy. */
const projectsInOrder = ['processes', 'browser', 'fast-long', 'fast'];

class LongProjectsFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ project }: TestSpecification) => projectsInOrder.indexOf(project.name);
    return (await super.sort(files)).sort((left, right) => rank(left) - rank(right));
  }
}

export default defineConfig({
  test: {
    pool: 'forks',
    setupFiles: ['test/xstate-warnings.ts'],
    // Four for two processors, because many tests wait.
    maxWorkers: 4,
    // Loading the sources takes more than a second of the processor, which nearly every file would need again.
    isolate: false,
    // Only tests that wait for time-outs are concurrent: all of a file wait together.
    maxConcurrency: 20,
    // These end a test that hangs. No test may reach them because the machine is busy.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    teardownTimeout: 10_000,
    // The long time-out is for busy machines. The interval leaves the processor to the nodes that a poll waits for.
    expect: { poll: { timeout: 90_000, interval: 100 } },
    sequence: { sequencer: LongProjectsFirst },
    projects: [
      {
        extends: true,
        test: {
          name: 'fast',
          include: ['test/**/*.test.ts'],
          exclude: [...longTests, processTests, browserTests],
          execArgv: engineFlags,
          setupFiles: ['test/fixed-seed.ts'],
        },
      },
      {
        extends: true,
        test: {
          name: 'fast-long',
          include: longTests,
          execArgv: engineFlags,
        },
      },
      {
        extends: true,
        test: {
          name: 'processes',
          include: [processTests],
          exclude: repetitions,
        },
      },
      {
        extends: true,
        test: {
          name: 'browser',
          include: [browserTests],
          exclude: [...pictures, ...repetitions],
        },
      },
    ],
  },
});
