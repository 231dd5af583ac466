/** What the build leaves in dist/, and what a program notices of the library's bundles. */
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { expect, it, onTestFinished } from 'vitest';
import { copyInstallation } from '../../scripts/copy-installation.mjs';
import { temporaryDirectory } from '../cli/ctl.ts';

const root = join(import.meta.dirname, '../..');

async function run(program: string, ...argv: string[]): Promise<string> {
  const flags = ['--enable-source-maps', '--input-type=module', '--eval', program];
  return (await promisify(execFile)(process.execPath, [...flags, ...argv], { cwd: root })).stdout;
}

it('dist/ has no module that the entries of the package do not load', async () => {
  const { bin, exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  // Units and other programs start these by their paths.
  const byPath = ['helper/seedling-helper', 'cli/write-caches', 'simulation/program/worker'];
  const { metafile } = await build({
    entryPoints: [
      ...Object.values<string>(bin),
      exports['.'].default,
      exports['./client'].default,
      exports['./follow'].default,
      exports['./simulation'].default,
      ...byPath.map((path) => `dist/src/${path}.js`),
      'dist/src/cli/bundled/main.cjs',
    ],
    absWorkingDir: root,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    bundle: true,
    splitting: true,
    outdir: 'unwritten',
    outExtension: { '.js': '.mjs' },
    entryNames: '[dir]/[name]-[hash]',
    write: false,
    metafile: true,
    logLevel: 'error',
  });
  const modules = readdirSync(join(root, 'dist'), { recursive: true, withFileTypes: true })
    .map(({ parentPath, name }) => relative(root, join(parentPath, name)))
    .filter((path) => /\.c?js$/.test(path) && !path.startsWith('dist/inspector/'));
  expect(modules.toSorted()).toEqual(Object.keys(metafile.inputs).toSorted());
});

it('a stack trace names the function, and its line in the sources', async () => {
  const stack = await run(`import { startNode } from 'grove-node';
    await startNode({}).catch(({ stack }) => console.log(stack));`);
  const [, file = '', line] = /at readOptions \((.+\.ts):(\d+):/.exec(stack) ?? [];
  expect(file).toBe(join(root, 'src/daemon/read-options.ts'));
  expect(readFileSync(file, 'utf8').split('\n')[Number(line) - 1]).toContain('throw new TypeError');
});

// t[verify carrier.optional]
it('a node inside a program uses QUIC where its package is installed, and starts without it too', async () => {
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  const program = `const { startNode } = await import(process.argv[1] + '/daemon/index.js');
    const node = await startNode({ dataDir: process.argv[2], listen: ['127.0.0.1:0'] });
    console.log(node.endpoint.missing.map(({ carrier }) => carrier).join());
    await node.close();`;
  const bare = copyInstallation(join(path, 'installation'), ['@matrixai']);
  expect(await run(program, join(root, 'dist/src'), join(path, 'data'))).toBe('\n');
  expect(await run(program, bare, join(path, 'data'))).toBe('quic\n');
});
