/** Reading the file of `grove apply`. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseSettingsFile, writeSettingsFile } from '../../src/settings/index.ts';

describe('the file of grove apply', () => {
  it('that grove export writes gives back every value exactly', async () => {
    const odd = [
      'no',
      '010',
      '!Attention',
      '&co',
      '- a',
      'a: b',
      '#',
      '',
      ' ',
      '\n',
      'a \nb',
      'a\nb',
      'a\nb\n',
      'a\n\n',
      '\0\n\0\0\0\n \n\0\0 and more than forty characters of it',
    ];
    const line = fc.oneof(
      fc.constantFrom(...odd, '\t', '\r', '```', '---', '...', '"'),
      fc.string({ unit: 'binary' }),
    );
    const value = fc.array(line, { maxLength: 5 }).map((lines) => lines.join('\n'));
    await fc.assert(
      fc.property(fc.array(value, { maxLength: 6 }), (values) => {
        const params = [...odd, ...values].map((text, index) => {
          return { name: `param-${index}`, kind: 'multiline' as const, value: text };
        });
        expect(parseSettingsFile(writeSettingsFile(params))).toMatchObject({
          file: { set: params, unset: [] },
          problems: [],
          warnings: [],
        });
      }),
    );
    expect(writeSettingsFile([{ name: 'banner', kind: 'multiline', value: 'one\ntwo\n' }])).toBe(
      'set:\n  banner:\n    kind: multiline\n    value: |\n      one\n      two\n',
    );
    expect(parseSettingsFile(writeSettingsFile([]))).toMatchObject({ file: { set: [] }, problems: [] });
  });

  it('takes plain values and values with a kind', () => {
    const text = `# settings
set:
  greeting: kia ora
  quoted: "7"
  banner:
    kind: multiline
    value: |
      one
      two
unset:
  - old-name
`;
    expect(parseSettingsFile(text)).toEqual({
      file: {
        set: [
          { name: 'greeting', kind: null, value: 'kia ora', line: 3 },
          { name: 'quoted', kind: null, value: '7', line: 4 },
          { name: 'banner', kind: 'multiline', value: 'one\ntwo\n', line: 5 },
        ],
        unset: ['old-name'],
      },
      problems: [],
      warnings: [],
    });
  });

  it('takes groups, own values, and values from files and variables', () => {
    const text = `set:
  site-key: {kind: password, file: site.key, for: [007, true]}
groups:
  north: {members: clinic-1, set: {motto: cold}}
  south: {unset: [motto]}
  emptied:
    members: []
members:
  1.10: {set: {token: {kind: password, env: TOKEN}}}
`;
    expect(parseSettingsFile(text)).toMatchObject({
      problems: [],
      file: {
        set: [{ name: 'site-key', source: { file: 'site.key' }, for: [{ name: '007' }, { name: 'true' }] }],
        groups: [
          { name: 'north', members: [{ name: 'clinic-1' }], set: [{ name: 'motto', value: 'cold' }] },
          { name: 'south', members: null, unset: ['motto'] },
          { name: 'emptied', members: [] },
        ],
        members: [{ name: '1.10', line: 9, set: [{ name: 'token', source: { env: 'TOKEN' } }] }],
      },
    });
  });

  it('may leave either list out, or empty', () => {
    expect(parseSettingsFile('unset: [old-name]').file).toEqual({ set: [], unset: ['old-name'] });
    expect(parseSettingsFile('unset: old-name').file).toEqual({ set: [], unset: ['old-name'] });
    expect(parseSettingsFile('{"set":{},"unset":null}')).toMatchObject({
      file: { set: [], unset: [] },
      problems: [],
    });
  });

  it.each([
    ['', 1, 'file', expect.stringMatching(/^is empty: write set:/)],
    ['- greeting', 1, 'file', expect.stringMatching(/^has no names with values/)],
    ['set: [greeting]', 1, 'set', 'must be a map from names to values'],
    [
      'set:\n  greeting:hello',
      2,
      'set',
      'must be a map from names to values: `greeting:hello` lacks a blank after the colon',
    ],
    ['unset: {greeting: x}', 1, 'unset', 'must be a list of names'],
    ['set:\n  greeting: no', null, 'set.greeting', null],
    ['set:\n  greeting:', 2, 'set.greeting', 'must be text; to take a param away, name it under unset'],
    [
      'set:\n  greeting: [[a]]',
      2,
      'set.greeting',
      'is a list with a list or an alias in it: write each item as one text or as a map',
    ],
    ['set:\n  greeting:\n    kind: text', 2, 'set.greeting', 'has no value'],
    [
      'set:\n  greeting:\n    value: x\n    kind: number',
      4,
      'set.greeting.kind',
      'must be text, multiline, email, app, password or weak-password (it is `number`)',
    ],
    [
      'set:\n  greeting:\n    value: x\n    secret: true',
      4,
      'set.greeting.secret',
      'no such field: a param has kind, value, file, env, for and for_all',
    ],
    [
      'set:\n  greeting: &a x\n  farewell: *a',
      3,
      'set.farewell',
      'must be written out: aliases are not read',
    ],
    ['unset: [one-name, one-name]', 1, 'unset.one-name', 'is named under unset already'],
    ['groups: [north]\nset:', 1, 'groups', 'must be a map from names to their fields'],
    ['groups:\n  north: [clinic-1]', 2, 'groups.north', 'must be a map: a group has members, set and unset'],
    ['members:\n  pi:\n    motto: x', 3, 'members.pi.motto', 'no such field: a member has set and unset'],
    ['set:\n  key: {file: a.key}', 2, 'set.key', expect.stringMatching(/^needs a kind beside file/)],
    ['set:\n  key: {kind: password, file: a, env: A}', 2, 'set.key', 'has file and env: keep one'],
    ['set:\n  key: {kind: password, env: $A}', 2, 'set.key.env', expect.stringContaining('without $')],
    [
      'set:\n  key: {kind: text, value: a, for: pi}',
      2,
      'set.key.for',
      expect.stringContaining('plain value'),
    ],
    [
      'set:\n  key: {kind: password, env: A, for: []}',
      2,
      'set.key.for',
      'must name a member, or be left out',
    ],
  ])('says of %j what is wrong in which line', (text, line, field, problem) => {
    const { problems } = parseSettingsFile(text);
    if (problem === null) expect(problems).toEqual([]);
    else expect(problems).toEqual([{ line, field, problem }]);
  });

  it('refuses secrets, keys given twice and broken YAML with their lines', () => {
    const secret = parseSettingsFile('set:\n  token:\n    kind: password\n    value: x').problems;
    expect(secret).toMatchObject([{ line: 3, field: 'set.token.kind' }]);
    expect(parseSettingsFile('set:\n  one-name: a\n  one-name: b').problems).toMatchObject([{ line: 3 }]);
    expect(parseSettingsFile('set:\n\tgreeting: x').problems).toMatchObject([{ line: 2, field: 'file' }]);
  });

  it('names at most twenty mistakes', () => {
    const text = `unset:\n${Array.from({ length: 50 }, (_, index) => `  - "${index}"`).join('\n')}`;
    expect(parseSettingsFile(text).problems).toHaveLength(20);
  });
});

it('a file that sets more params than a grove can have is refused with that limit', () => {
  const problems = (count: number) => {
    const lines = Array.from({ length: count }, (_, index) => `  key-${index}: {kind: text, value: v}\n`);
    return parseSettingsFile(`set:\n${lines.join('')}`).problems.map(({ problem }) => problem);
  };
  expect(problems(1_024)).toEqual([]);
  expect(problems(1_025)).toEqual(['has 1025 params: a grove has at most 1024 params']);
  expect(problems(11_000)).toEqual(['has more than 32768 fields and items: a grove has at most 1024 params']);
});

it('a settings file and a flat map read scalars and names alike', () => {
  const values = '{ntp_server: 010, TZ: true, db.port: 1.10}';
  for (const text of [values, `set: ${values}`])
    expect(parseSettingsFile(text).file.set).toMatchObject([
      { name: 'ntp-server', value: '010' },
      { name: 'env-tz', value: 'true' },
      { name: 'db-port', value: '1.10' },
    ]);
});

// g[verify capacity.bounds]
it('reads the file of 2,000 sites with five values each', () => {
  const set = ['one', 'two', 'three', 'four', 'five']
    .map((name) => `${name}: {kind: text, value: x}`)
    .join(', ');
  const sites = Array.from({ length: 2_000 }, (_, index) => `  site-${index}: {set: {${set}}}\n`);
  expect(parseSettingsFile(`members:\n${sites.join('')}`).problems).toEqual([]);
});
