#!/usr/bin/env node
/**
 * A step of `npm run build`: joins the compiled modules that a node inside a program loads, because Node spends more time on finding and
 * linking hundreds of files than on their code. What the node imports on demand finds them under their own paths.
 * Packages stay outside, so that a program shares them with its node. `join-modules.mjs DIR` changes DIR.
 */
import { existsSync, readFileSync } from 'node:fs';
import { isAbsolute, join, relative, resolve } from 'node:path';
import { rolldown } from 'rolldown';

const [folder] = process.argv.slice(2);
if (folder === undefined) throw new Error('join-modules.mjs DIR: the folder of the compiled sources');
const output = resolve(folder);

/** Each of these files in `joined/` takes these modules and all that they import, unless an earlier file has them. */
const files = {
  rules: ['src/protocol/index', 'machines/index'],
  node: ['src/daemon/index'],
  // The node loads this file later, and only on a machine that has QUIC's binary.
  quic: ['src/transport/quic/quic-carrier'],
};

/** `seedlingd` loads this module before its own bundle, and must not load a second node with it. */
const leftAlone = 'src/heap/index';

/** @type {Map<string, string>} */
const fileOfModule = new Map();
const pathOf = (/** @type {string} */ module) => join(output, `${module}.js`);
const isPackage = (/** @type {string} */ id) => !id.startsWith('.') && !isAbsolute(id);
const common = /** @type {const} */ ({ cwd: output, platform: 'node', treeshake: false });

await findModules();
const joined = await rolldown({
  ...common,
  input: Object.fromEntries([...fileOfModule.keys()].map((id) => [relative(output, id).slice(0, -3), id])),
  // What the node imports on demand, such as the inspector, stays as the compiler wrote it.
  external: (id, importer = '') => isPackage(id) || !fileOfModule.has(resolve(importer, '..', id)),
  makeAbsoluteExternalsRelative: true,
  preserveEntrySignatures: 'allow-extension',
  plugins: [{ name: 'source-maps', load: withSourceMap }],
});
await joined.write({
  dir: output,
  sourcemap: true,
  sourcemapExcludeSources: true,
  // Two modules may have a function of the same name. Stack traces and `.name` keep it.
  keepNames: true,
  // V8 keeps a text with letters outside Latin-1 in twice the memory.
  charset: 'ascii',
  comments: { legal: true, annotation: false, jsdoc: false },
  chunkFileNames: 'joined/[name].js',
  minifyInternalExports: false,
  codeSplitting: {
    includeDependenciesRecursively: false,
    groups: Object.keys(files).map((name) => ({ name, test: (id) => fileOfModule.get(id) === name })),
  },
});
await joined.close();

async function findModules() {
  /** @type {import('rolldown').Plugin} */
  const plugin = {
    name: 'find-modules',
    buildEnd() {
      /** @type {(id: string, file: string) => void} */
      const add = (id, file) => {
        if (isPackage(id) || id === pathOf(leftAlone) || fileOfModule.has(id)) return;
        fileOfModule.set(id, file);
        for (const imported of this.getModuleInfo(id)?.importedIds ?? []) add(imported, file);
      };
      for (const [file, modules] of Object.entries(files))
        for (const module of modules) add(pathOf(module), file);
    },
  };
  const input = Object.values(files).flat().map(pathOf);
  const graph = await rolldown({ ...common, input, external: isPackage, plugins: [plugin] });
  await graph.generate();
  await graph.close();
}

/**
 * With the compiler's map, the joined file's map leads to the lines of the sources.
 *
 * @param {string} id
 */
function withSourceMap(id) {
  if (!existsSync(`${id}.map`)) return null;
  return { code: readFileSync(id, 'utf8'), map: readFileSync(`${id}.map`, 'utf8') };
}
