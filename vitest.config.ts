/**
 * A test's folder decides its project, and so its command. `npm test` runs `quick`: every folder that is not
 * named below. `npm run test:system` runs the other projects. A folder named `long` is for
 * `npm run test:long` alone.
 */
import { defineConfig, type UserWorkspaceConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { youngFlag } from './src/simulation/program/heap.ts';

const testsIn = (...folders: readonly string[]) => folders.map((folder) => `test/${folder}/**/*.test.ts`);

/** They run in the worker, and need root, other programs, many whole nodes or long waits. */
const hostTests = testsIn(
  'backup',
  'cli',
  'daemon',
  'deploy/*/actors',
  'deploy/helper',
  'host',
  'interop',
  'library',
  'monitoring',
  'node/transport',
  'settings',
  'threats',
);
/** They explore the machines and simulate groves, for minutes. */
const computingTests = testsIn('models', 'simulation');
/** It replaces a module, which needs Vite's module runner. */
const mockingTest = 'test/simulation/leaders.test.ts';
/** They start `seedlingd` from dist/, and look at its page in a headless Chromium. */
const processTests = testsIn('processes', 'browser');
const leftOut = process.env.LONG_RUN === '1' ? [] : testsIn('**/long');

/**
 * For workers that run nodes themselves. V8 collects and compiles less, because the other workers leave no
 * processor free for that.
 */
const engineFlags = [
  youngFlag,
  // Not larger, because each `spawn` copies the worker's page tables.
  '--min-semi-space-size=16',
  '--max-semi-space-size=16',
  '--no-parallel-scavenge',
  '--no-flush-bytecode',
  '--max-inlined-bytecode-size-cumulative=200',
];

/**
 * npm adds `node_modules/.bin` of every directory above the project to the PATH. In a clone below /tmp,
 * anybody can create one of those, so a node would rightly refuse every app of root that names a program
 * without its path.
 */
const pathWithoutNpm = (process.env.PATH ?? '')
  .split(':')
  .filter((directory) => !directory.endsWith('/node_modules/.bin'))
  .join(':');

/** A worker lives only while files of its project follow each other. */
const projectsInOrder = ['processes', 'computing-mocks', 'computing', 'host', 'quick'];
/**
 * In these folders a small file can take half a minute. Started last, it would run while the other workers
 * have nothing to do.
 */
const slowFolders = /\/test\/(?:actors|deploy\/\w+\/actors|daemon|library|monitoring|main-way)\//;

class LongFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ project, moduleId }: TestSpecification) =>
      2 * projectsInOrder.indexOf(project.name) + (slowFolders.test(moduleId) ? 0 : 1);
    return (await super.sort(files)).sort((left, right) => rank(left) - rank(right));
  }
}

function project({
  execArgv = [],
  setupFiles = [],
  exclude = [],
  ...own
}: ProjectOptions): UserWorkspaceConfig {
  return {
    test: {
      exclude: [...exclude, ...leftOut],
      pool: 'forks',
      // Node loads the modules itself. Vite would rewrite them for each project, and turn each use of an
      // import into a call.
      experimental: { viteModuleRunner: false, nodeLoader: false },
      execArgv: [`--import=${new URL('test/support/load-typescript.mjs', import.meta.url)}`, ...execArgv],
      setupFiles: ['test/xstate-warnings.ts', setupFiles].flat(),
      // Node would read these certificates at each start of a program, and no test calls another host.
      env: { NODE_EXTRA_CA_CERTS: '', PATH: pathWithoutNpm },
      // Loading the sources takes two seconds of the processor, which nearly every file would need again.
      isolate: false,
      // Only tests that wait for time-outs are concurrent: all of a file wait together.
      maxConcurrency: 20,
      // These end a test that hangs. No test may reach them because the machine is busy.
      testTimeout: 300_000,
      hookTimeout: 300_000,
      // The long time-out is for busy machines. The interval leaves the processor to the nodes that a poll
      // waits for.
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
        name: 'quick',
        include: ['test/**/*.test.ts'],
        exclude: [...hostTests, ...computingTests, ...processTests],
        execArgv: engineFlags,
        setupFiles: ['test/fixed-seed.ts'],
      }),
      project({
        name: 'host',
        include: hostTests,
        execArgv: engineFlags,
        setupFiles: ['test/fixed-seed.ts'],
      }),
      project({ name: 'computing', include: computingTests, exclude: [mockingTest], execArgv: engineFlags }),
      project({
        name: 'computing-mocks',
        include: [mockingTest],
        execArgv: engineFlags,
        experimental: { viteModuleRunner: true },
      }),
      project({ name: 'processes', include: processTests }),
    ],
  },
});
