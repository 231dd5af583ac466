/** The fields of a service with its own user and database: `migrate`, and a command's `user`. */
import { describe, expect, it } from 'vitest';
import { appDefinitionSchema, definitionToJson, parseDefinitionFile } from '../../src/apps/index.ts';
import { prepareMark } from '../../src/apps/rules/index.ts';

const read = (fields: string, user = 'root') =>
  parseDefinitionFile(`app: shop\nuser: ${user}\n${fields}`, 'unsigned');

function accepted(fields: string) {
  const file = read(fields);
  return file.ok ? file : expect.unreachable(JSON.stringify(file.problems));
}

describe('a definition', () => {
  // i[verify signing.newer-definition]
  it.each([
    ['migrate: [a]', 'migrate'],
    ['on_change: {command: [a], user: root}', 'user in a command'],
    ['diagnose: {command: [a], user: shop}', 'user in a command'],
    ['confirm: {command: {command: [a], user: shop}}', 'user in a command'],
    ['params: [{name: user}]\nfollow: {user: migrate}\non_change: [a]', undefined],
  ])('with %j is shown as it is read, and has the new field %s', (fields, field) => {
    const { definition, migratingField } = accepted(fields);
    expect(migratingField).toBe(field);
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
