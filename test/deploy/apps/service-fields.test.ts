/** The fields of a service with its own user and database: `migrate`, and a command's `user`. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  appDefinitionSchema,
  definitionNotes,
  definitionToJson,
  parseDefinitionFile,
} from '../../../src/deploy/apps/index.ts';
import { prepareMark } from '../../../src/deploy/apps/rules/index.ts';
import { ctl } from '../../cli/ctl.ts';
import { temporaryDirectory } from './fixture.ts';

const read = (fields: string, user = 'root') =>
  parseDefinitionFile(`app: shop\nuser: ${user}\n${fields}`, 'unsigned');

function accepted(fields: string) {
  const file = read(fields);
  return file.ok ? file : expect.unreachable(JSON.stringify(file.problems));
}

describe('a definition', () => {
  it.each([
    'migrate: [a]',
    'on_change: {command: [a], user: root}',
    'diagnose: {command: [a], user: shop}',
    'confirm: {command: {command: [a], user: shop}}',
    'params: [{name: user}]\nfollow: {user: migrate}\non_change: [a]',
  ])('with %j is shown as it is read', (fields) => {
    const { definition } = accepted(fields);
    expect(appDefinitionSchema.parse(definitionToJson(definition))).toEqual(definition);
  });

  it('gives migrate ten minutes, and other commands the form that earlier releases stored', () => {
    const { migrate, on_change } = accepted('migrate: [a]\non_change: [a]').definition;
    expect(migrate?.timeout_ms).toBe(600_000);
    expect(on_change).toStrictEqual({ command: ['a'], timeout_ms: 60_000, working_directory: null });
  });

  it("has no user in a file's check, or in a command of an app that is not root's", () => {
    const command = '{command: [a], user: shop}';
    expect(read(`render: [{target: /a, template: a, check: ${command}}]`)).toMatchObject({
      problems: [{ field: 'render[0].check.user' }],
    });
    expect(read(`migrate: ${command}`, 'till')).toMatchObject({ problems: [{ field: 'migrate.user' }] });
  });

  it('runs prepare again when its user changes', () => {
    const markOf = (user: string) =>
      prepareMark(accepted(`prepare: {command: [a], user: ${user}}`).definition);
    expect(markOf('root')).toBe('[["a"],null,"root"]');
    expect(markOf('shop')).not.toBe(markOf('root'));
  });
});

describe('check, for a source that has an owner', () => {
  function check(command: string) {
    const place = temporaryDirectory();
    mkdirSync(join(place, 'shop'));
    writeFileSync(join(place, 'shop/manage.py'), '', { mode: 0o755 });
    symlinkSync('manage.py', join(place, 'shop/manage'));
    symlinkSync('/usr/bin/python3', join(place, 'shop/python'));
    const render = 'render: [{source: shop/, target: /srv/shop/, owner: www-data}]';
    writeFileSync(
      join(place, 'shop.yaml'),
      `app: shop\nuser: root\nconfirm: true\n${render}\nmigrate: ${command}\n`,
    );
    return ctl(['check', join(place, 'shop.yaml')]);
  }

  it.each([
    '{command: [python3, ./manage.py], working_directory: /srv/shop}',
    '[env, A=1, python3, /srv/shop/manage.py]',
    '[/srv/shop/manage]',
    '{command: [/srv/shop/manage.py], user: postgres}',
  ])('refuses %s, and prints a command that passes', async (command) => {
    const { exitCode, stdout, stderr } = await check(command);
    const [, cure = ''] = /`migrate: (.*user: www-data\})`/.exec(stdout + stderr) ?? [];
    expect([exitCode === 0, cure === '', (await check(cure)).exitCode]).toEqual([false, false, 0]);
  });

  it.each([
    '{command: [python3, -m, compileall], working_directory: /srv/shop}',
    '[runuser, -u, www-data, --, python3, /srv/shop/manage.py]',
    '[/srv/shop/python, -V]',
    '[/srv/shop/made-by-prepare]',
  ])('accepts %s', async (command) => {
    expect(await check(command)).toMatchObject({ exitCode: 0 });
  });

  it('notes a migrate without user, until it has the printed user or root', async () => {
    const { exitCode, stderr } = await check('{command: [npm, run, migrate], working_directory: /srv/shop}');
    const cure = '{command: ["npm","run","migrate"], working_directory: "/srv/shop", user: www-data}';
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining(`migrate: ${cure}`)]);
    for (const command of [cure, cure.replace('www-data', 'root')])
      expect(await check(command)).toMatchObject({ exitCode: 0, stderr: '' });
  });

  it.each(['source: shop', 'source: shop, owner: root', 'template: a, owner: www-data'])(
    'has no note on a migrate without user beside {%s}',
    (entry) => {
      const { definition } = accepted(`render: [{target: /srv/shop, ${entry}}]\nmigrate: [a]`);
      expect(definitionNotes(definition)).toEqual([]);
    },
  );
});
