/** Operators run copies of a release's recipes. The archive has those of 0.5.0, and the apps of its example repository. */
import { execFileSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { readSignableApp } from '../../src/apps/index.ts';
import { definitionText } from '../../src/apps/rules/definition-change.ts';
import { ctl, temporaryDirectory } from '../cli/ctl.ts';
import { unpackReleased } from '../released/program.ts';

const archive = fileURLToPath(new URL('../released/recipes-5100b3b7.tar.gz', import.meta.url));

it('the recipes of 0.5.0 pass `check`, and keep their signed text, their meaning and their digest', async () => {
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  unpackReleased(`${path}/released`, '5100b3b7');
  const released = createRequire(`${path}/released/dist/src/apps/`);
  const recipes = execFileSync('tar', ['-xvzf', archive, '-C', path], { encoding: 'utf8' })
    .split('\n')
    .filter((name) => name.endsWith('.yaml'));
  expect(recipes).toContain('recipes/upgrade-grove.yaml');

  for (const name of recipes) {
    const file = `${path}/${name}`;
    const earlier = released('./signed-definition.js').readSignableApp(file);
    const today = readSignableApp(file);
    expect(today, name).toEqual(earlier);
    expect(definitionText(today.definition), name).toBe(
      released('./rules/definition-change.js').definitionText(earlier.definition),
    );
    expect(await ctl(['check', file]), name).toMatchObject({ exitCode: 0 });
  }
});
