/**
 * `fast` has the tests that need no other process; `fast-long` those of them that explore the machines and simulate groves, and
 * `fast-long-mocks` the one of these that replaces a module; `processes` starts real `seedlingd` processes from dist/, and looks
 * at their pages in a headless Chromium. Each project costs the start of four workers.
 */
import { defineConfig, type UserWorkspaceConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { youngFlag } from './src/simulation/program/heap.ts';
import { isLongRun } from './test/long-run.ts';

const longTests = ['test/models/**/*.test.ts', 'test/simulation/**/*.test.ts'];
const mockingTest = 'test/simulation/leaders.test.ts';
const processTests = ['test/processes/**/*.test.ts', 'test/browser/**/*.test.ts'];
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
  // A larger young generation is no faster on Node 20, and each `spawn` copies the worker's page tables.
  '--min-semi-space-size=16',
  '--max-semi-space-size=16',
  '--no-parallel-scavenge',
  '--no-flush-bytecode',
  '--max-inlined-bytecode-size-cumulative=200',
];

/** A worker lives only while files of its project follow each other. */
const projectsInOrder = ['processes', 'fast-long-mocks', 'fast-long', 'fast'];
/** In these folders a small file can take half a minute. Started last, it would run while the other workers have nothing to do. */
const slowFolders = /\/test\/(?:actors|backup|daemon|helper|threats|transport)\//;

class LongFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ project, moduleId }: TestSpecification) =>
      2 * projectsInOrder.indexOf(project.name) + (slowFolders.test(moduleId) ? 0 : 1);
    return (await super.sort(files)).sort((left, right) => rank(left) - rank(right));
  }
}

/** The projects do not extend the root, because `--maxWorkers` would then have no effect on them. */
function project({ execArgv = [], setupFiles = [], ...own }: ProjectOptions): UserWorkspaceConfig {
  return {
    test: {
      pool: 'forks',
      // Node loads the modules itself. Vite would rewrite them for each project, and turn each use of an import into a call.
      experimental: { viteModuleRunner: false, nodeLoader: false },
      execArgv: [`--import=${new URL('test/support/load-typescript.mjs', import.meta.url)}`, ...execArgv],
      setupFiles: ['test/xstate-warnings.ts', setupFiles].flat(),
      // Node would read these certificates at each start of a program, and no test calls another host.
      env: { NODE_EXTRA_CA_CERTS: '' },
      // Loading the sources takes two seconds of the processor, which nearly every file would need again.
      isolate: false,
      // Only tests that wait for time-outs are concurrent: all of a file wait together.
      maxConcurrency: 20,
      // These end a test that hangs. No test may reach them because the machine is busy.
      testTimeout: 300_000,
      hookTimeout: 300_000,
      // The long time-out is for busy machines. The interval leaves the processor to the nodes that a poll waits for.
      expect: { poll: { timeout: 90_000, interval: 100 } },
      ...own,
    },
  };
}
type ProjectOptions = NonNullable<UserWorkspaceConfig['test']>;

export default defineConfig({
  test: {
    // Four for two processors, because many tests wait.
    maxWorkers: 4,
    teardownTimeout: 10_000,
    sequence: { sequencer: LongFilesFirst },
    projects: [
      project({
        name: 'fast',
        include: ['test/**/*.test.ts'],
        exclude: [...longTests, ...processTests],
        execArgv: engineFlags,
        setupFiles: ['test/fixed-seed.ts'],
      }),
      project({ name: 'fast-long', include: longTests, exclude: [mockingTest], execArgv: engineFlags }),
      project({
        name: 'fast-long-mocks',
        include: [mockingTest],
        execArgv: engineFlags,
        experimental: { viteModuleRunner: true },
      }),
      project({ name: 'processes', include: processTests, exclude: [...pictures, ...repetitions] }),
    ],
  },
});
