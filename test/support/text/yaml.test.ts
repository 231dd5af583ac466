/**
 * YAML files written by people: input that YAML would silently change is reported with its line and a remedy.
 */
import { describe, expect, it } from 'vitest';
import { describeProblems, YamlFile, YamlValues } from '../../../src/support/text/yaml/index.ts';

const problemOf = (text: string): string => describeProblems(new YamlFile(text, 1_000).problems, 'a.yaml');
const readValue = (text: string): unknown => new YamlValues(new YamlFile(text, 1_000)).value;

describe('a file in YAML', () => {
  it.each([
    ['a: !Attention the office', 'a.yaml:1:4: file has a text that begins with !, which YAML takes for'],
    ['a: [find, !, -name]', 'a.yaml:1:11: file has a text that begins with !'],
    ['a: &co is open', 'a.yaml:1:4: file has a text that begins with &'],
    ['a: @home', 'a.yaml:1:4: file has a text that begins with @'],
    [
      'a: [::]:7891',
      'a.yaml:1:8: file has `:7891` where a new line was expected: put the whole text in quotes',
    ],
    ['a: one: two', 'a.yaml:1:4: file has a second colon on a line, after `one: two`'],
    ['a:\n  - b\n\t- c', 'a.yaml:3:1: file has a tab at the beginning of a line: use spaces'],
    ['a: "one', 'a.yaml:1:8: file has a quote that is not closed'],
    ['a: [one', 'a.yaml:1:8: file has a bracket that is not closed'],
    ['a: "\\d"', 'a.yaml:1:5: file has `\\d` between double quotes'],
    ['a:b\nc: d', 'a.yaml:1:1: file has `a:b` where a name, a colon and a space were expected'],
    ['a:\n\u00a0\u00a0b: c', 'a.yaml:2:1: file has a no-break space at the beginning of a line'],
    ['a:\u00a0b\nc: d', 'a.yaml:1:1: file has a no-break space after `a`'],
    [
      'a: {{text}}',
      'a.yaml:1:4: file has {{text}} without quotes, which YAML takes for a list or a map: write "{{text}}"',
    ],
    ['a: {{{text}}}', 'a.yaml:1:4: file has {{{text}}} without quotes'],
    ['a: [{b: {{text}}, c: d}]', 'a.yaml:1:9: file has {{text}} without quotes'],
    ['a: [[::]:7891]', 'a.yaml:1:5: file has [::]:7891 without quotes'],
    ['{\\rtf1\\ansi a: b}', 'a.yaml:1: file is RTF and no plain text: save it as plain text'],
    ['<!DOCTYPE html>\n<html>', 'a.yaml:1: file is HTML and no plain text'],
    ['a: 1\na: 2', 'a.yaml:2:1: file has `a` twice: keep one'],
    ['a: 1\n---\nb: 2', 'a.yaml:3:1: file has a second document after ---: keep one'],
    ['{\n  // a comment\n  "a": 1\n}', 'a.yaml:2:'],
  ])('is refused in our words: %j', (text, expected) => {
    const problem = problemOf(text);
    expect(problem.startsWith(expected) ? expected : problem).toBe(expected);
    expect(problem).not.toContain('\n');
  });

  it.each([
    ['a: Room #5', '1:9', 'Room #5', 'is read as "Room" and a comment'],
    ['a:\n  - one\n  - #general', '3:5', '#general', 'is read as empty and a comment'],
    ['a: [x, two\n words #3\n]', '2:8', 'two words #3', 'is read as "two words" and a comment'],
  ])('is read with a warning where a # may belong to the text: %j', (text, place, whole, reading) => {
    const { problems, warnings } = new YamlFile(text, 1_000);
    expect(problems).toEqual([]);
    expect(describeProblems(warnings, 'a.yaml')).toBe(
      `a.yaml:${place}: file has \`${whole}\` without quotes, which ${reading}. For the whole text write "${whole}"; for a comment put a blank after the #`,
    );
  });

  it('is read with a warning where a word processor made its quotes curly', () => {
    const { warnings } = new YamlFile('a: “kia ora”\nb: "“kia ora”"\nc: she said “kia ora”\n', 1_000);
    expect(describeProblems(warnings, 'a.yaml')).toBe(
      'a.yaml:1:4: file has `“kia ora”`, whose curly quotes are read as part of the text. For kia ora alone write "kia ora"; to keep them write "“kia ora”"',
    );
  });

  it('is read although millions of characters follow a curly quote', () => {
    expect(new YamlFile(`a: “${'a'.repeat(9_000_000)}`, 1_000).warnings).toEqual([]);
  });

  it('is read with a warning where ~ may mean the home directory', () => {
    const { warnings } = new YamlFile('a: ~\nb: ~/x\nc:\nd: null\ne: "~"\n', 1_000);
    expect(describeProblems(warnings, 'a.yaml')).toMatch(
      /^a\.yaml:1:4: file has `~`, which is read as nothing\. [^\n]*$/,
    );
  });

  it('may have comments: after values other than text, in quotes, and with a blank after the #', () => {
    const text =
      '#!/x\na: Room # 5\nb: "Room #5"\nc: 5 #five\nd: #list\n  - x\ne: x ## y\nf: |\n  Room #5\ng: C#\n';
    expect(new YamlFile(text, 1_000).warnings).toEqual([]);
  });

  it('may end in ---, begin with a byte order mark, and be fenced as in a chat', () => {
    expect(readValue('\ufeffa: b\n---\n')).toEqual({ a: 'b' });
    expect(readValue('---\na: b\n...\n')).toEqual({ a: 'b' });
    expect(readValue('```yaml\na: b\n```\n')).toEqual({ a: 'b' });
    expect(readValue('a: "!b"\nc: !!str 010\nd: &e f\ng: x')).toBeNull();
    expect(readValue('a: "!b"\nc: !!str 010')).toEqual({ a: '!b', c: '010' });
  });

  it('has aliases expanded only on request, within bounds', () => {
    const read = (text: string) => {
      const file = new YamlFile(text, 100_000);
      const { value } = new YamlValues(file, { followsAliases: true });
      return file.problems[0]?.problem ?? value;
    };
    expect(read('a: &x [1]\nb: *x')).toEqual({ a: [1], b: [1] });
    expect(read('a: &x [*x]')).toMatch(/leads nowhere/);
    expect(read('a: *x')).toMatch(/leads nowhere/);
    const doubled = Array.from(
      { length: 40 },
      (_, index) => `a${index + 1}: &a${index + 1} [*a${index}, *a${index}]`,
    );
    expect(read(`a0: &a0 [x]\n${doubled.join('\n')}`)).toMatch(/more than 1024 values/);
  });
});

describe('a long file', () => {
  const problems = (text: string) => describeProblems(new YamlFile(text, 2 ** 20).problems, 'a.yaml');
  const fields = (count: number) => Array.from({ length: count }, (_, index) => `k${index}: v`);

  it.each([
    ['fields', fields(65_000).join('\n'), '16384 fields and items'],
    ['fields between braces', `{${fields(20_000).join(', ')}}`, '16384 fields and items'],
    ['items', '-\n'.repeat(20_000), '16384 fields and items'],
    ['documents', '---\n'.repeat(20_000), '16384 fields and items'],
    ['empty lines', '\n'.repeat(500_000), '196608 words, blanks and line ends'],
  ])('of %s is refused with the limit', (_what, text, limit) => {
    expect(problems(text)).toBe(`a.yaml:1: file has more than ${limit}`);
  });

  it('with a mistake in every word keeps no stack for them, and leaves other errors theirs', () => {
    const errors = new YamlFile(`[${'"a" '.repeat(100)}]`, 2 ** 20).document?.errors ?? [];
    expect([errors.length, errors.filter(({ stack }) => stack?.includes('\n')).length]).toEqual([99, 0]);
    expect(new Error('other').stack).toContain('\n');
  });

  it('within the limit is searched for a name that it has twice, at any depth', () => {
    expect(problems(`a:\n- {${fields(9_000).join(', ')},\n   k7: w}`)).toBe(
      'a.yaml:3:4: file has `k7` twice: keep one',
    );
  });
});
