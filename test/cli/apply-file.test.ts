/** Reading the file of `grove apply`. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseApplyFile, writeApplyFile } from '../../src/cli/apply-file.ts';

describe('the file of grove apply', () => {
  // i[verify ctl.export]
  it('that grove export writes gives back every value exactly', () => {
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
    fc.assert(
      fc.property(fc.array(value, { maxLength: 6 }), (values) => {
        const params = [...odd, ...values].map((text, index) => {
          return { name: `param-${index}`, kind: 'multiline' as const, value: text };
        });
        expect(parseApplyFile(writeApplyFile(params))).toMatchObject({
          file: { set: params, unset: [] },
          problems: [],
          warnings: [],
        });
      }),
    );
    expect(writeApplyFile([{ name: 'banner', kind: 'multiline', value: 'one\ntwo\n' }])).toBe(
      'set:\n  banner:\n    kind: multiline\n    value: |\n      one\n      two\n',
    );
    expect(parseApplyFile(writeApplyFile([]))).toMatchObject({ file: { set: [] }, problems: [] });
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
    expect(parseApplyFile(text)).toEqual({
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

  it('may leave either list out, or empty', () => {
    expect(parseApplyFile('unset: [old-name]').file).toEqual({ set: [], unset: ['old-name'] });
    expect(parseApplyFile('unset: old-name').file).toEqual({ set: [], unset: ['old-name'] });
    expect(parseApplyFile('{"set":{},"unset":null}')).toMatchObject({
      file: { set: [], unset: [] },
      problems: [],
    });
  });

  // i[verify ctl.apply-file]
  it.each([
    ['', 1, 'file', 'must have set: or unset: at its top'],
    ['- greeting', 1, 'file', 'must have set: or unset: at its top'],
    ['set: [greeting]', 1, 'set', 'must be a map from names to values'],
    [
      'set:\n  greeting:hello',
      2,
      'set',
      'must be a map from names to values: `greeting:hello` lacks a blank after the colon',
    ],
    ['unset: {greeting: x}', 1, 'unset', 'must be a list of names'],
    ['set:\n  greeting: no', null, 'set.greeting', null],
    ['set:\n  greeting: true', 2, 'set.greeting', 'must be text: put it in quotes, "true"'],
    ['set:\n  greeting: 010', 2, 'set.greeting', 'must be text: put it in quotes, "010"'],
    ['set:\n  greeting:', 2, 'set.greeting', 'must be text; to take a param away, name it under unset'],
    ['set:\n  greeting: [a]', 2, 'set.greeting', 'must be text; to take a param away, name it under unset'],
    ['set:\n  greeting:\n    kind: text', 2, 'set.greeting', 'has no value'],
    [
      'set:\n  greeting:\n    value: x\n    kind: number',
      4,
      'set.greeting.kind',
      'must be text, multiline or email (it is `number`)',
    ],
    [
      'set:\n  greeting:\n    value: x\n    secret: true',
      4,
      'set.greeting.secret',
      'no such field: a param has kind and value',
    ],
    [
      'set:\n  greeting: &a x\n  farewell: *a',
      3,
      'set.farewell',
      'must be written out: aliases are not read',
    ],
    ['unset: [one-name, one-name]', 1, 'unset.one-name', 'is named under unset already'],
  ])('says of %j what is wrong in which line', (text, line, field, problem) => {
    const { problems } = parseApplyFile(text);
    if (problem === null) expect(problems).toEqual([]);
    else expect(problems).toEqual([{ line, field, problem }]);
  });

  // i[verify ctl.apply-file]
  it('refuses secrets, keys given twice and broken YAML with their lines', () => {
    const secret = parseApplyFile('set:\n  token:\n    kind: password\n    value: x').problems;
    expect(secret).toMatchObject([{ line: 3, field: 'set.token.kind' }]);
    expect(parseApplyFile('set:\n  one-name: a\n  one-name: b').problems).toMatchObject([{ line: 3 }]);
    expect(parseApplyFile('set:\n\tgreeting: x').problems).toMatchObject([{ line: 2, field: 'file' }]);
  });

  it('names at most twenty mistakes', () => {
    const text = `unset:\n${Array.from({ length: 50 }, (_, index) => `  - "${index}"`).join('\n')}`;
    expect(parseApplyFile(text).problems).toHaveLength(20);
  });
});

// i[verify text.yaml-entries]
it('a file that sets more params than a grove can have is refused with that limit', () => {
  const problems = (count: number) => {
    const lines = Array.from({ length: count }, (_, index) => `  key-${index}: {kind: text, value: v}\n`);
    return parseApplyFile(`set:\n${lines.join('')}`).problems.map(({ problem }) => problem);
  };
  expect(problems(1_024)).toEqual([]);
  expect(problems(1_025)).toEqual(['has 1025 params: a grove has at most 1024 params']);
  expect(problems(6_000)).toEqual(['has more than 16384 fields and items: a grove has at most 1024 params']);
});
