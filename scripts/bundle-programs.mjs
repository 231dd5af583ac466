#!/usr/bin/env node
/**
 * A step of `npm run build`: replaces the compiled modules that the programs begin with by bundles of the same exports.
 * Loading some files instead of hundreds saves most of the processor time of a short command. All other compiled files stay, for
 * programs that import them. `bundle-programs.mjs DIR` changes DIR.
 */
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';

const root = fileURLToPath(new URL('..', import.meta.url));
const [folder] = process.argv.slice(2);
if (folder === undefined) throw new Error('bundle-programs.mjs DIR: the folder of the compiled sources');
const output = resolve(folder);

/** Packages with compiled code, and those that load files of their own while they run. */
const notBundled = ['better-sqlite3', 'koffi', /^@matrixai\/quic/, 'pino-pretty', 'prom-client'];

/**
 * Modules that begin a program, and groups of modules that the bundler puts into one file, together with all modules they import.
 * Many small files load slowly, and so does a large file of which a command needs little. V8 uses more memory for each function
 * that it optimises in a large file, so the parts of a node, which runs for years, have files of their own. `test` sees a module's path
 * from the folder of the project.
 *
 * `shared` are packages that a program which embeds a node loads as well, for example to inspect the actors.
 *
 * @type {readonly { readonly entries: readonly string[], readonly shared?: readonly string[],
 *   readonly groups: readonly { readonly name: string, readonly test: RegExp }[] }[]}
 */
const programs = [
  {
    entries: ['src/cli/program'],
    groups: [
      { name: 'program', test: /^src\/cli\/program\.ts$/ },
      { name: 'commands', test: /^src\/cli\/commands\// },
      { name: 'connection', test: /^src\/cli\/connect\.ts$/ },
    ],
  },
  {
    entries: ['src/daemon/program/run-daemon', 'src/daemon/node'],
    shared: ['xstate'],
    groups: [
      { name: 'zod', test: /^node_modules\/zod\// },
      { name: 'noble', test: /^node_modules\/@noble\// },
      { name: 'protocol', test: /^src\/(?:protocol|apps\/rules|text|files)\// },
      { name: 'machines', test: /^machines\// },
      { name: 'actors', test: /^actors\// },
      { name: 'transport', test: /^src\/transport\/(?!quic\/)/ },
      { name: 'store', test: /^src\/store\// },
      { name: 'operator', test: /^src\/operator\// },
      { name: 'node', test: /^src\/daemon\/node\.ts$/ },
      { name: 'daemon', test: /^src\/daemon\/program\/run-daemon\.ts$/ },
    ],
  },
  // These find other files beside themselves, so they stay whole.
  { entries: ['src/simulation/program/grove-sim'], groups: [] },
  { entries: ['src/simulation/program/worker'], groups: [] },
  { entries: ['src/demo/main'], groups: [] },
];

for (const program of programs) await bundle(program);

/** @param {(typeof programs)[number]} program */
async function bundle({ entries, shared = [], groups }) {
  const bundled = await rolldown({
    cwd: root,
    platform: 'node',
    input: Object.fromEntries(entries.map((entry) => [entry, join(root, `${entry}.ts`)])),
    external: [...notBundled, ...shared],
    // Our modules do nothing when they load, so an index.ts brings no more than what is used of it.
    treeshake: { moduleSideEffects: [{ test: /^(?!.*\/node_modules\/)/, sideEffects: false }] },
  });
  await bundled.write({
    dir: output,
    format: 'esm',
    sourcemap: true,
    sourcemapExcludeSources: true,
    // V8 keeps a text with letters outside Latin-1 in twice the memory.
    charset: 'ascii',
    comments: { legal: true, annotation: false, jsdoc: false },
    entryFileNames: '[name].js',
    // The same names in each build: a running node loads some of these files later, perhaps from a newer build.
    chunkFileNames: `${dirname(entries[0] ?? '')}/bundled/[name].js`,
    minifyInternalExports: false,
    codeSplitting: {
      groups: groups.map(({ name, test }, index) => ({
        name,
        test: (id) => test.test(relative(root, id)),
        priority: groups.length - index,
      })),
    },
  });
  await bundled.close();
}
