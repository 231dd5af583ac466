/** A property of carried directories. `DIRECTORY_RUNS=500 DIRECTORY_SEED=7` searches further. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type AppDefinition, directoriesAbove } from '../../../src/deploy/apps/rules/index.ts';
import type { ChangeOutcome } from '../../../src/deploy/ports.ts';
import { carriedApp, treeOf } from './carried-fixture.ts';

type Release = { readonly [path: string]: string };

/** With few names, a path is often a file in one release, and a link or a directory in the next. */
const releases = fc
  .dictionary(
    fc.constantFrom('a', 'b', 'a/a', 'a/b', 'b/a', 'a/a/a', 'b/a/run.sh', 'mixed/a', 'data/db', 'data/new'),
    fc.constantFrom('1', '2', '', '-> ../outside', '-> ../../outside', '-> a', '-> b'),
    { minKeys: 1, maxKeys: 6 },
  )
  .map(
    (files): Release =>
      Object.fromEntries(
        Object.entries(files).filter(([path]) => !directoriesAbove(path).some((above) => above in files)),
      ),
  );
const kills = fc.nat(9);
const steps = fc.record({
  files: releases,
  verdict: fc.constantFrom('accept', 'undo', 'none'),
  damage: fc.constantFrom('none', 'edit', 'delete'),
  kills: fc.tuple(kills, kills, kills),
});

function expectedTree(files: Release) {
  const entries = Object.entries(files).flatMap(([path, text]) => [
    [path, text.startsWith('-> ') ? text : `${path.endsWith('.sh') ? 755 : 644} ${text}`],
    ...directoriesAbove(path).map((directory) => [`${directory}/`, '755']),
  ]);
  return Object.fromEntries(entries);
}

// g[verify copies.directory] g[verify copies.emptied] g[verify copies.links] g[verify copies.keep]
// g[verify copies.set-aside]
it('the target equals the release in force after any releases, undos, repairs and kills', {
  timeout: 1_800_000,
}, async () => {
  const property = fc.property(fc.array(steps, { minLength: 4, maxLength: 6 }), async (series) => {
    const { at, site, change, accept, undo, recover, compare, killedAfter, tree, setAside } = carriedApp();
    const write = (path: string, text: string) => {
      rmSync(at(path), { force: true });
      writeFileSync(at(path), text, { mode: 0o644 });
    };
    for (const path of ['../outside/a', 'mixed']) mkdirSync(at(path), { recursive: true, mode: 0o755 });
    for (const path of ['../outside/a/a', '../outside/b', 'mixed/upload']) write(path, '1');
    const outside = treeOf(at('../outside'));
    const ofService: { [path: string]: string } = { 'mixed/upload': '1' };
    const edits = new Map<string, string[]>();
    const edit = (path: string, text: string) => {
      write(path, text);
      if (path in ofService) ofService[path] = text;
      else edits.set(path, [...(edits.get(path) ?? []), text]);
    };
    const seedData = (files: Release) => {
      for (const [path, text] of Object.entries(files))
        if (path.startsWith('data/')) ofService[path] ??= text;
    };
    let good: Release | null = null;
    const appOf = (files: Release) => site(files, { keep: ['data/'] });
    async function reach(
      files: Release | null,
      app: AppDefinition,
      accesses: number,
      task: (app: AppDefinition) => Promise<ChangeOutcome>,
    ) {
      const outcome = await killedAfter(accesses, () => task(app));
      if (outcome === null) expect((await recover(app)).failure).toBeNull();
      expect((outcome ?? (await task(app))).failure).toBeNull();
      expect(tree()).toEqual(expectedTree({ ...files, ...ofService }));
      expect(treeOf(at('../outside'))).toEqual(outside);
      if (files !== null) expect(await compare(app)).toMatchObject({ result: { state: 'same' } });
    }

    for (const [index, { files, verdict, damage, kills }] of series.entries()) {
      const app = appOf(files);
      seedData(files);
      await reach(files, app, kills[0], change);
      const [path = ''] = Object.keys(files);
      if (damage === 'edit') edit(path, `edit ${index}`);
      if (damage === 'delete' && !(path in ofService)) rmSync(at(path));
      if (damage !== 'none') await reach(files, app, kills[1], change);
      if (verdict === 'accept') {
        await accept(app);
        good = files;
      } else if (verdict === 'undo')
        await reach(good, appOf(good ?? files), kills[2], (last) => undo(last, good && {}));
    }
    for (const [path, texts] of edits)
      expect(await setAside(path)).toEqual(expect.arrayContaining([texts[0], texts.at(-1)]));
  });
  const { DIRECTORY_RUNS = 6, DIRECTORY_SEED } = process.env;
  await fc.assert(property, {
    numRuns: Number(DIRECTORY_RUNS),
    ...(DIRECTORY_SEED !== undefined && { seed: Number(DIRECTORY_SEED) }),
    endOnFailure: true,
  });
});
