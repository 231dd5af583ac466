/**
 * Operators run copies of a release's recipes. Each archive has those of one release, and the apps of its
 * example repository.
 */
import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readSignableApp } from '../../src/deploy/apps/index.ts';
import { definitionText } from '../../src/deploy/apps/rules/definition-change.ts';
import { ctl, temporaryDirectory } from '../cli/ctl.ts';
import { unpackReleased } from '../released/program.ts';

/** The files that the released recipes carry, and that operators must supply. */
const carried = [
  'amd64/node_exporter',
  'arm64/node_exporter',
  'image.tar',
  'site/index.html',
  'grove-node_amd64.deb',
  'grove-node_arm64.deb',
];

it.each([
  '0.5.0',
  '0.6.0',
  '0.7.0',
  '0.8.0',
  '0.9.0',
  '0.10.0',
  '0.11.0',
  '0.12.0',
  '0.13.0',
  '0.14.0',
  '0.15.0',
  '0.16.0',
] as const)(
  'the recipes of %s pass `check`, and keep their signed text, their meaning and their digest',
  async (release) => {
    const archive = join(import.meta.dirname, `../released/recipes-${release}.tar.gz`);
    const { path, remove } = temporaryDirectory();
    onTestFinished(remove);
    unpackReleased(`${path}/released`);
    const released = createRequire(`${path}/released/dist/src/deploy/apps/`);
    const recipes = execFileSync('tar', ['-xvzf', archive, '-C', path], { encoding: 'utf8' })
      .split('\n')
      .filter((name) => name.endsWith('.yaml'));
    expect(recipes).toContain('recipes/upgrade-grove.yaml');
    for (const name of carried) cpSync(archive, `${path}/recipes/${name}`);

    for (const name of recipes) {
      const file = `${path}/${name}`;
      const earlier = released('./index.js').readSignableApp(file);
      const today = readSignableApp(file);
      expect(today, name).toEqual(earlier);
      expect(definitionText(today.definition), name).toBe(
        released('./rules/definition-change.js').definitionText(earlier.definition),
      );
      expect(await ctl(['check', file]), name).toMatchObject({ exitCode: 0 });
    }
  },
);
