/** What programs imported from below dist/ of version 0.1.0. `programs/list-exports.mjs` recorded the list from a build of it. */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, it } from 'vitest';
import { gone, movedExports, movedModules } from '../../scripts/moved-modules.mjs';

const dist = fileURLToPath(new URL('../../dist', import.meta.url));
const lister = fileURLToPath(new URL('programs/list-exports.mjs', import.meta.url));
const node = async (...argv: string[]) => (await promisify(execFile)(process.execPath, argv)).stdout;

/** `programs` run when they are imported. The names of a module's exports are separated by spaces. */
const released: { programs: string[]; modules: Record<string, string> } = JSON.parse(
  readFileSync(new URL('../released/exports-ea6f906.json', import.meta.url), 'utf8'),
);

async function exportsOf(modules: readonly string[]): Promise<Record<string, string[] | string>> {
  return JSON.parse(await node(lister, dist, ...modules));
}

const isGone = (path: string) => path in gone && gone[path]?.exports === undefined;

describe('the modules of the release', () => {
  const kept = Object.keys(released.modules).filter((path) => !isGone(path));
  let today: Record<string, string[] | string> = {};
  beforeAll(async () => {
    today = await exportsOf(kept);
  });

  it('have all their exports, but for those that scripts/moved-modules.mjs calls gone', () => {
    const missing = kept.flatMap((path) => {
      const found = today[path] ?? [];
      if (typeof found === 'string') return [`${path}: ${found}`];
      const known = ['', ...found, ...(gone[path]?.exports ?? [])];
      const names = released.modules[path]?.split(' ') ?? [];
      return names.filter((name) => !known.includes(name)).map((name) => `${path} lacks ${name}`);
    });
    expect(missing).toEqual([]);
  });

  it('have their types, and the programs their places', () => {
    const files = [...kept.map((path) => `${path}.d.ts`), ...released.programs.map((path) => `${path}.js`)];
    expect(files.filter((file) => !existsSync(join(dist, file)))).toEqual([]);
  });

  it('are all that the table names, and what it calls gone is gone', () => {
    const named = [movedModules, movedExports, gone].flatMap(Object.keys);
    expect(named.filter((path) => !(path in released.modules))).toEqual([]);
    const stillThere = Object.entries(gone).filter(([path, { exports }]) =>
      exports === undefined
        ? existsSync(join(dist, `${path}.js`))
        : exports.some((name) => today[path]?.includes(name)),
    );
    expect(stillThere).toEqual([]);
  });

  it('load whichever comes first, where a forwarded export may close a circle of imports', async () => {
    const stayed = Object.entries(movedExports).filter(([path]) => existsSync(join(dist, `../${path}.ts`)));
    for (const path of new Set(stayed.flatMap(([path, places]) => [path, ...Object.keys(places)])))
      expect(await exportsOf([path])).toEqual({ [path]: expect.any(Array) });
  });

  it('share their classes with a node', async () => {
    const program = `
      import { mkdtempSync, rmSync } from 'node:fs';
      import { tmpdir } from 'node:os';
      const { startNode } = await import(process.argv[1] + '/src/daemon/node.js');
      const { StoreError } = await import(process.argv[1] + '/src/store/index.js');
      const options = { dataDir: mkdtempSync(tmpdir() + '/grove-imports-'), listen: ['127.0.0.1:0'] };
      const first = await startNode(options);
      console.log(await startNode(options).catch((error) => error instanceof StoreError));
      await first.close();
      rmSync(options.dataDir, { recursive: true });`;
    expect(await node('--input-type=module', '--eval', program, dist)).toBe('true\n');
  });
});
