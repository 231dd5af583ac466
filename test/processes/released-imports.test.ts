/** What programs can import from below dist/ of the releases. The lists in `test/released` were recorded from their builds. */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, it } from 'vitest';
import { declaredNames } from '../../scripts/declared-names.mjs';
import { gone, movedExports, movedModules } from '../../scripts/moved-modules.mjs';
import { longRun } from '../long-run.ts';
import type { Release } from '../released/program.ts';

const dist = fileURLToPath(new URL('../../dist', import.meta.url));
const lister = fileURLToPath(new URL('programs/list-exports.mjs', import.meta.url));
const node = async (...argv: string[]) => (await promisify(execFile)(process.execPath, argv)).stdout;

/** The names of a module's exports are separated by spaces. */
interface Recorded {
  /** Modules that run when they are imported. */
  readonly programs: readonly string[];
  readonly modules: Record<string, string>;
  readonly types?: Record<string, string>;
}

const recorded = (release: Release): Recorded =>
  JSON.parse(readFileSync(new URL(`../released/exports-${release}.json`, import.meta.url), 'utf8'));
const first = recorded('0.1.0');
const released = recorded('0.2.0');

async function exportsOf(modules: readonly string[]): Promise<Record<string, string[] | string>> {
  return JSON.parse(await node(lister, dist, ...modules));
}

/** The recorded names that are not among those found. A text in place of the found names says why a module did not load. */
function lacking(names: Record<string, string>, find: (path: string) => readonly string[] | string) {
  return Object.entries(names).flatMap(([path, wanted]) => {
    const found = find(path);
    if (typeof found === 'string') return [`${path}: ${found}`];
    const missing = wanted.split(' ').filter((name) => name !== '' && !found.includes(name));
    return missing.map((name) => `${path} lacks ${name}`);
  });
}

describe('the modules of the releases', () => {
  const kept = Object.keys(released.modules);
  let today: Record<string, string[] | string> = {};
  beforeAll(async () => {
    today = await exportsOf([...kept, 'src/simulation/index']);
  });

  it('export every value and every type of 0.2.0', () => {
    expect([
      ...lacking(released.modules, (path) => today[path] ?? []),
      ...lacking(released.types ?? {}, (path) => declaredNames(join(dist, path))),
    ]).toEqual([]);
  });

  // 0.3.0 promises the modules of 0.2.0, and its list has their added exports. Later releases add exports only to the package's entries.
  it.each<Release>([
    '0.3.0',
    '0.4.0',
    '0.5.0',
    '0.6.0',
    '0.7.0',
    '0.8.0',
    '0.9.0',
    '0.10.0',
    '0.11.0',
    '0.12.0',
  ])('export what %s promises', (release) => {
    const { modules, types = {} } = recorded(release);
    expect([
      ...lacking(modules, (path) => today[path] ?? []),
      ...lacking(types, (path) => declaredNames(join(dist, path))),
    ]).toEqual([]);
  });

  it('export every value of 0.1.0, but for those that scripts/moved-modules.mjs calls gone', () => {
    const excused = (path: string) =>
      path in gone ? (gone[path]?.exports ?? first.modules[path]?.split(' ') ?? []) : [];
    expect(lacking(first.modules, (path) => [...(today[path] ?? []), ...excused(path)])).toEqual([]);
  });

  it('have their types, and the programs their places', () => {
    const files = [...kept.map((path) => `${path}.d.ts`), ...released.programs.map((path) => `${path}.js`)];
    expect(files.filter((file) => !existsSync(join(dist, file)))).toEqual([]);
  });

  it('are all that the table names, and what it calls gone is gone', () => {
    const named = [movedModules, movedExports, gone].flatMap(Object.keys);
    const known = [...kept, ...Object.keys(first.modules), ...Object.values(movedModules)];
    expect(named.filter((path) => !known.includes(path))).toEqual([]);
    const stillThere = Object.entries(gone).filter(([path, { exports }]) =>
      exports === undefined
        ? existsSync(join(dist, `${path}.js`))
        : exports.some((name) => today[path]?.includes(name)),
    );
    expect(stillThere).toEqual([]);
  });

  it('are marked as deprecated, unlike the exports of `grove-node` itself', () => {
    const commentOf = (path: string, name: string) =>
      new RegExp(`/\\*\\*(?:(?!\\*/)[^])*\\*/(?=\nexport [a-z ]+ ${name}\\b)`).exec(
        readFileSync(join(dist, `${path}.d.ts`), 'utf8'),
      )?.[0];
    expect(commentOf('src/operator/keys', 'openAuthorisedKeys')).toMatch(/Reads both lists.*@deprecated/s);
    expect(commentOf('src/operator/keys', 'OperatorKeyStore')).toContain('@deprecated');
    expect(commentOf('src/daemon/node', 'startNode')).not.toContain('@deprecated');
    expect(readFileSync(join(dist, 'src/protocol/hex.d.ts'), 'utf8')).toContain('@deprecated');
  });

  // Each module needs a process of its own, which together take minutes on a busy machine.
  longRun.it(
    'load whichever comes first, where a forwarded export may close a circle of imports',
    async () => {
      const stayed = Object.entries(movedExports).filter(([path]) => existsSync(join(dist, `../${path}.ts`)));
      for (const path of new Set(stayed.flatMap(([path, places]) => [path, ...Object.keys(places)])))
        expect(await exportsOf([path])).toEqual({ [path]: expect.any(Array) });
    },
    1_200_000,
  );

  it.each(Object.keys(movedModules).filter((path) => movedModules[path]?.startsWith('src/fleet/')))(
    'load as the first import of a program: %s',
    async (path) => {
      expect(await node(join(dist, `${path}.js`))).toBe('');
    },
  );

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
