/** What can be shown of docs/recipes without systemd. `npm run test:packages` runs each recipe. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { parseDefinitionFile, signedDefinitionProblem } from '../../src/apps/index.ts';
import { makeSigningKey } from './signing-key.ts';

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

describe('the check of a new list of signers', () => {
  const directory = mkdtempSync(join(tmpdir(), 'grove-recipes-'));
  afterAll(() => rmSync(directory, { recursive: true }));
  const [safe, old, fresh] = ['safe', 'old', 'fresh'].map(
    (name) => makeSigningKey(directory, name).publicKey,
  );
  const list = (serial: number | string, first = safe, second = fresh) =>
    `# serial ${serial}\nsafe ${first}\ndaily ${second}\n`;
  const trusted = `grove-app ${old}\ngrove-app ${safe}\n`;

  function check(present: string, offered: string) {
    writeFileSync(join(directory, 'present'), present);
    writeFileSync(join(directory, 'offered'), offered);
    const [program = '', ...words] = (
      recipe('app-signers.yaml').definition.render[0]?.check?.command ?? []
    ).map((word) => word.replace('/etc/seedling/app-signers', 'present').replace('{{file}}', 'offered'));
    return spawnSync(program, words, { cwd: directory, encoding: 'utf8' });
  }

  it.each([
    ['the first list after `apps trust`', trusted, list(7)],
    ['a higher serial number', list(9, safe, old), list(10)],
    ['the same list, to repair the file', list(2) + trusted, list(2)],
  ])('passes %s', (_, present, offered) => {
    expect(check(present, offered)).toMatchObject({ status: 0, stderr: '' });
  });

  it.each([
    ['a lower serial number', list(10), list(9, safe, old), 'lower serial'],
    ['another key and the same serial number', list(2), list(2, safe, old), 'higher serial'],
    ['no serial number', trusted, list('two'), 'has no line'],
    ['a key that is cut short', trusted, list(1, safe, fresh?.slice(0, 40)), 'damaged'],
    ['a key with options', trusted, list(1, safe, `cert-authority ${fresh}`), 'NAME TYPE KEY'],
    ['no key from the safe', list(1), `# serial 2\ndaily ${fresh}\n`, 'lacks the key'],
    ['the daily key in place of the key from the safe', list(1), list(2, fresh), 'lacks the key'],
    ['a key from the safe that the machine never trusted', trusted, list(1, fresh), 'lacks the key'],
  ])('refuses a list with %s', (_, present, offered, reason) => {
    expect(check(present, offered)).toMatchObject({ status: 1, stdout: expect.stringContaining(reason) });
  });
});
