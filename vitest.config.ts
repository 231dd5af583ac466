/**
 * Five projects. `fast` has the tests that need no other process; `fast-long` those of them that explore the machines and
 * simulate groves; `processes` starts real `seedlingd` processes from dist/; `browser` looks at their pages in a headless
 * Chromium, and `browser-measured` counts what it draws in a second.
 */
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { youngFlag } from './src/simulation/program/heap.ts';
import { isLongRun } from './test/long-run.ts';

const longTests = ['test/models/**/*.test.ts', 'test/simulation/**/*.test.ts'];
const processTests = 'test/processes/**/*.test.ts';
const browserTests = 'test/browser/**/*.test.ts';
const measuredTests = 'test/browser/load.test.ts';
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

/** Values of `groupOrder`. The projects of the second group start when those of the first have ended. */
const [together, alone] = [0, 1];

/** Projects with long test files start first. The short files at the end keep all workers busy. */
const projectsInOrder = ['processes', 'browser', 'fast-long', 'fast', 'browser-measured'];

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
    testTimeout: 180_000,
    hookTimeout: 180_000,
    teardownTimeout: 10_000,
    // The long time-out is for busy machines. The interval leaves the processor to the nodes that a poll waits for.
    expect: { poll: { timeout: 40_000, interval: 100 } },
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
          sequence: { groupOrder: together },
        },
      },
      {
        extends: true,
        test: {
          name: 'fast-long',
          include: longTests,
          execArgv: engineFlags,
          sequence: { groupOrder: together },
        },
      },
      {
        extends: true,
        test: {
          name: 'processes',
          include: [processTests],
          exclude: repetitions,
          sequence: { groupOrder: together },
        },
      },
      {
        extends: true,
        test: {
          name: 'browser',
          include: [browserTests],
          exclude: [measuredTests, ...pictures, ...repetitions],
          sequence: { groupOrder: together },
        },
      },
      {
        extends: true,
        test: {
          name: 'browser-measured',
          include: [measuredTests],
          // Runs alone, because its measurements depend on the processor's load.
          fileParallelism: false,
          sequence: { groupOrder: alone },
        },
      },
    ],
  },
});
