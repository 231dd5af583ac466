/** What a program notices of the files in dist/joined, into which the build joins the modules of a node. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { expect, it, onTestFinished } from 'vitest';
import { copyInstallation } from '../../scripts/copy-installation.mjs';
import { temporaryDirectory } from '../cli/ctl.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

async function run(program: string, ...argv: string[]): Promise<string> {
  const flags = ['--enable-source-maps', '--input-type=module', '--eval', program];
  return (await promisify(execFile)(process.execPath, [...flags, ...argv], { cwd: root })).stdout;
}

/** The files of the package that importing this one loads at once. */
async function loadedBy(path: string): Promise<string[]> {
  const options = { absWorkingDir: root, platform: 'node', format: 'esm', packages: 'external' } as const;
  const { metafile } = await build({
    ...options,
    entryPoints: [path],
    bundle: true,
    write: false,
    metafile: true,
  });
  const loaded = new Set([path]);
  for (const file of loaded)
    for (const { path, kind, external } of metafile.inputs[file]?.imports ?? [])
      if (kind === 'import-statement' && !external) loaded.add(path);
  return [...loaded];
}

it('the entry loads a few files, and the daemon none of the joined ones', async () => {
  expect((await loadedBy('dist/src/daemon/index.js')).length).toBeLessThan(10);
  expect((await loadedBy('dist/src/daemon/seedlingd.js')).join()).not.toContain('joined');
});

it('a stack trace names the function, and its line in the sources', async () => {
  const stack = await run(`import { startNode } from 'grove-node';
    await startNode({}).catch(({ stack }) => console.log(stack));`);
  const [, file = '', line] = /at readOptions \((.+\.ts):(\d+):/.exec(stack) ?? [];
  expect(file).toBe(join(root, 'src/daemon/library/read-options.ts'));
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
