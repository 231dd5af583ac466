/** What can be shown of docs/recipes without systemd. `npm run test:packages` runs each recipe. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { anchorTemplates, parseDefinitionFile, readSignableApp } from '../../src/apps/index.ts';

const recipes = new URL('../../docs/recipes/', import.meta.url);

function recipe(name: string) {
  const path = fileURLToPath(new URL(name, recipes));
  const text = readFileSync(path, 'utf8');
  const yaml = /```yaml\n(# web.yaml.*?)```/s.exec(text)?.[1] ?? text;
  const parsed = parseDefinitionFile(anchorTemplates(yaml, dirname(path)), 'unsigned');
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return parsed;
}

/** Runs a command in an empty directory, with scripts in place of the programs that would change this machine. */
function runWith(programs: { readonly [name: string]: string }, command: readonly string[] = []) {
  const cwd = mkdtempSync(join(tmpdir(), 'recipe-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const [name, script] of Object.entries({ sleep: '', ...programs }))
    writeFileSync(join(cwd, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const [program = '', ...words] = command;
  return spawnSync(program, words, {
    cwd,
    env: { PATH: `${cwd}:${process.env.PATH}` },
    encoding: 'utf8',
  });
}

describe('the recipes', () => {
  const names = readdirSync(recipes).filter((name) => name.endsWith('.yaml'));

  it.each(names)('%s has no warning and can be signed', (name) => {
    expect(readSignableApp(fileURLToPath(new URL(name, recipes))).warnings).toEqual([]);
  });

  const prepareOf = (name: string) => recipe(name).definition.prepare?.command;
  const installing = ['upgrade-grove-by-address.yaml'];

  it('install packages with a script only where older nodes must read it', () => {
    const apps = [...names, '../example-repository/apps/nginx.yaml', '../tutorial.md'];
    expect(
      apps.filter((name) => /apt(?:-get)? install/.test(JSON.stringify(recipe(name).definition))),
    ).toEqual(installing);
  });

  it.each(installing)('%s waits for each lock, and lets apt remove nothing', (name) => {
    const lockedOnce = (error: string) =>
      `test -e ./"$1.tried" || { : >./"$1.tried"; echo '${error}' >&2; exit 100; }`;
    const programs = {
      dpkg: `test "$1" = --configure || exit 0
        ${lockedOnce('dpkg: error: dpkg frontend lock was locked by another process with pid 7')}; : >configured`,
      'apt-get': `${lockedOnce('E: Could not get lock /var/lib/apt/lists/lock. It is held by process 7')}
        echo "$@"; test "$1" != update || : >updated; test -e configured && test -e updated`,
    };
    const { status, stdout } = runWith(programs, prepareOf(name));
    expect(status).toBe(0);
    expect(stdout).toMatch(/^install .*--no-upgrade/m);
    expect(stdout).not.toMatch(/^install (?!.*--no-remove)/m);
  });

  it.each(installing)('%s needs no working apt where its packages are installed', (name) => {
    const programs = { dpkg: 'shift; for name; do echo "ii  $name"; done', 'apt-get': 'exit 100' };
    expect(runWith(programs, prepareOf(name)).status).toBe(0);
  });

  it.each(installing)('%s has dpkg finish its work although the programs are there', (name) => {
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
  });

  it.each([
    ['a broken line', '000', true],
    ['a busy server', '503', true],
    ['a file that does not exist', '404', false],
  ])('after %s, the download asks for a later try or fails for good', (_what, httpStatus, triesLater) => {
    const programs = {
      curl: `printf ${httpStatus}; exit 22`,
      dpkg: '',
      wanted: 'url=u sha256=s; is_installed() { false; }',
    };
    const command = recipe('upgrade-grove-by-address.yaml').definition.render[0]?.check?.command.map((word) =>
      word.replace('{{file}}', './wanted').replaceAll('/var/lib/', './'),
    );
    const { status } = runWith(programs, command);
    expect([status === 0, status === 75]).toEqual([false, triesLater]);
  });

  it.each([
    ['/', true],
    ['/no-such-path', false],
  ])('back up %s with the result %s, although restic succeeds', (path, succeeds) => {
    const wrapper = recipe('backup.yaml').definition.render[0]?.template?.replace(/\{\{.*\}\}/, '') ?? '';
    const { status } = runWith({ wrapper, restic: '' }, ['wrapper', 'backup', '--exclude=/gone', path, '/']);
    expect(status === 0).toBe(succeeds);
  });

  it('have a diagnose, except the one that older nodes must read', () => {
    expect(names.filter((name) => recipe(name).definition.diagnose === undefined)).toEqual([
      'upgrade-grove-by-address.yaml',
    ]);
  });

  it('undo a bad change, except the list of signers', () => {
    expect(names.filter((name) => recipe(name).definition.confirm === undefined)).toEqual([
      'app-signers.yaml',
    ]);
  });

  it.each(['ssh-keys.yaml', 'app-signers.yaml', 'upgrade-grove.yaml', 'upgrade-grove-by-address.yaml'])(
    '%s takes no value from the leader',
    (name) => {
      expect(recipe(name).definition.params).toEqual([]);
    },
  );
});
