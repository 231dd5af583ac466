/** What can be shown of docs/recipes without systemd. `npm run test:packages` runs each recipe. */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parseDefinitionFile, signedDefinitionProblem } from '../../src/apps/index.ts';

const recipes = new URL('../../docs/recipes/', import.meta.url);

function recipe(name: string) {
  const parsed = parseDefinitionFile(readFileSync(new URL(name, recipes), 'utf8'));
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return parsed;
}

describe('the recipes', () => {
  const names = readdirSync(recipes).filter((name) => name.endsWith('.yaml'));

  it.each(names)('%s has no warning and can be signed', (name) => {
    const { definition, warnings } = recipe(name);
    expect([warnings, signedDefinitionProblem(definition)]).toEqual([[], null]);
  });

  it.each(names.filter((name) => recipe(name).definition.prepare?.command.join().includes('apt-get')))(
    '%s has dpkg finish its work although the programs are there',
    (name) => {
      const [shell = '', option = '', script = ''] = recipe(name).definition.prepare?.command ?? [];
      const programs = 'hash() { :; }; dpkg() { echo dpkg "$@"; }; apt_get() { return 100; }';
      expect(
        spawnSync(shell, [option, `${programs}\n${script.replaceAll('apt-get', 'apt_get')}`], {
          encoding: 'utf8',
        }),
      ).toMatchObject({
        status: 100,
        stdout: expect.stringContaining('dpkg --configure -a'),
      });
    },
  );

  it('undo a bad change, except the list of signers', () => {
    expect(names.filter((name) => recipe(name).definition.confirm === undefined)).toEqual([
      'app-signers.yaml',
    ]);
  });

  it.each(['ssh-keys.yaml', 'app-signers.yaml', 'upgrade-grove.yaml'])(
    '%s takes no value from the leader',
    (name) => {
      expect(recipe(name).definition.params).toEqual([]);
    },
  );
});
