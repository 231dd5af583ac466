/** The files in `errors` are the output of the real programs. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import {
  errorExcerpt,
  shortOutput,
  utf8Length,
  withoutRepeats,
} from '../../../../src/node/protocol/index.ts';

const inJournal = (output: string) =>
  [1, 2, 3]
    .map((start) => output.trimEnd().replace(/^/gm, `Jan 01 10:00:0${start} site shop[${start}]: `))
    .join('\n');

// g[verify report.short-output]
it.each([
  ['node-module', "Cannot find module 'expres'"],
  ['node-event', 'Error: listen EACCES'],
  ['python', 'JSONDecodeError: Expecting property name'],
  ['alembic', 'duplicate column name: total'],
  ['ruby', 'cannot load such file -- sinatr'],
  ['active-record', 'duplicate column name: total'],
  ['php', 'no such table: orders'],
  ['go-handler', 'assignment to entry in nil map'],
  ['rust', 'the price list is empty'],
  ['java', 'For input string: "eighty"'],
])('the error of %s outlasts its stack, restarts and later lines', (name, error) => {
  const printed = readFileSync(new URL(`errors/${name}.txt`, import.meta.url), 'utf8');
  const requests = Array.from({ length: 400 }, (_, order) => `GET /orders/${order}`).join('\n');
  for (const output of [printed.repeat(2), inJournal(printed), printed + requests]) {
    const stored = shortOutput(output, 2_048);
    const excerpt = errorExcerpt(stored, 300, 6);
    expect(excerpt).toContain(error);
    expect(excerpt).not.toMatch(/^\s+(at|from|File) |^#\d|\.go:|^net.http|^ +\d+: |:in `/m);
    expect(excerpt.split('\n')).toEqual([...new Set(excerpt.split('\n'))].slice(0, 6));
    expect(utf8Length(stored)).toBeLessThanOrEqual(2_048);
    expect(utf8Length(excerpt)).toBeLessThanOrEqual(300);
  }
});

it('a message of an unknown kind outlasts a repeated line', () => {
  expect(errorExcerpt(`Platte voll\n${'warte\n'.repeat(99)}`, 300)).toBe('Platte voll\nwarte');
});

it('a long error keeps its beginning and whole characters, and leaves room for the last line', () => {
  expect(errorExcerpt(`Error: ${'ä'.repeat(999)}\ngiving up`, 300)).toMatch(/^Error: ä+…ä+\ngiving up$/);
});

it('a log loses the messages that it repeats or that are shown elsewhere, whatever their times', () => {
  const log = ['no table', 'disk low', 'no table', 'disk low'].map(
    (message, second) => `Jan  4 10:00:0${second} shop menu[7]: ${message}`,
  );
  expect(withoutRepeats(log.join('\n'), 'no table')).toBe(log[1]);
});
