/** The fields of a definition that make a change safe. */
import { expect, it } from 'vitest';
import { appDefinitionSchema, definitionToJson } from '../../../src/deploy/apps/index.ts';
import { boundValueProblem } from '../../../src/deploy/apps/rules/index.ts';

const parse = (fields: object) => appDefinitionSchema.safeParse({ app: 'web', ...fields });
const definitionOf = (fields: object) => appDefinitionSchema.parse({ app: 'web', ...fields });

it('reads the fields of a safe change, and prints them so that they are read alike', () => {
  const definition = definitionOf({
    user: 'root',
    params: [{ name: 'net', pattern: '[0-9./]+' }],
    render: [{ target: '/etc/nftables.conf', template: '', check: ['nft', '-c', '-f', '{{file}}'] }],
    check: ['true'],
    confirm: { command: ['curl'], link: true, for: '30s', within: '1m30s' },
    rest: 0,
    spread: '1.5h',
  });
  expect(definition).toMatchObject({
    confirm: { for_ms: 30_000, within_ms: 90_000 },
    rest_ms: 0,
    spread_ms: 5_400_000,
  });
  expect(appDefinitionSchema.parse(definitionToJson(definition))).toEqual(definition);
  expect(definitionOf({ confirm: true }).confirm).toEqual({
    command: null,
    link: false,
    for_ms: 0,
    within_ms: 60_000,
  });
  expect(definitionOf({ confirm: false })).toStrictEqual(definitionOf({}));
});

it.each([
  [{ rest: 10 }, 'rest', 'must be a time with its unit'],
  [{ spread: '8d' }, 'spread', 'must be at most 7d'],
  [{ confirm: { for: '1m', within: '60s' } }, 'confirm.within', 'must be longer than for'],
  [{ check: ['nft', '{{file}}'] }, 'check', 'cannot name {{file}}'],
  [{ user: '../root' }, 'user', 'is no name of a user'],
  [
    { params: [{ name: 'net', pattern: 'a)|(b', default_value: 'a' }] },
    'params.0.pattern',
    'is no regular expression',
  ],
  [
    { params: [{ name: 'net', pattern: '[', default_value: 'a' }] },
    'params.0.pattern',
    'is no regular expression',
  ],
  [
    { params: [{ name: 'net', pattern: '\\d', default_value: '12' }] },
    'params.0.default_value',
    'does not match',
  ],
])('refuses %j', (fields, path, message) => {
  const issues = parse(fields).error?.issues.map((issue) => [issue.path.join('.'), issue.message]);
  expect(issues).toEqual([[path, expect.stringContaining(message)]]);
});

it('a pattern judges the whole value of the grove', () => {
  const param = { kind: 'multiline', secret: false, pattern: 'on|off' } as const;
  const problem = (value: string) => boundValueProblem(param, { name: 'mode', kind: 'multiline', value });
  expect(['on', 'off', 'only', 'on\nx', 'on\n'].map((value) => problem(value) === null)).toEqual([
    true,
    true,
    false,
    false,
    false,
  ]);
});
