/** How the history shows what became of a value. */
import { expect, it } from 'vitest';
import { valueChange } from '../../src/cli/value-change.ts';

const certificate = Array.from({ length: 50 }, (_, line) => `line ${line} of the certificate`);

it('a short value stands on one line, old and new', () => {
  expect(valueChange('greeting', null, 'kia ora')).toEqual(['+ greeting = kia ora']);
  expect(valueChange('greeting', 'kia ora', 'hello')).toEqual(['~ greeting: kia ora → hello']);
  expect(valueChange('greeting', 'hello', null)).toEqual(['- greeting']);
});

it('of a value with many lines only the changed ones are shown, with those around them', () => {
  const renewed = certificate.with(25, 'another line');
  expect(valueChange('ca-bundle', certificate.join('\n'), renewed.join('\n'))).toEqual([
    '~ ca-bundle:',
    '     line 23 of the certificate',
    '     line 24 of the certificate',
    '    -line 25 of the certificate',
    '    +another line',
    '     line 26 of the certificate',
    '     line 27 of the certificate',
  ]);
});

it('of a long line the place is shown where old and new part', () => {
  const long = 'x'.repeat(5_000);
  const [, gone = '', come = ''] = valueChange('allowed', `${long}, ana`, `${long}, ben`);
  expect(gone).toMatch(/^ {4}-…x{20,30}, ana$/);
  expect(come).toMatch(/^ {4}\+…x{20,30}, ben$/);
  expect(Math.max(gone.length, come.length)).toBeLessThan(200);
});

it('a new value of many lines is cut with a hint, and nothing in it reaches the terminal as a command', () => {
  const lines = valueChange('ca-bundle', null, ['\u001b[2J', ...certificate].join('\n'));
  expect(lines[1]).toBe('    +\\u{1b}[2J');
  expect(lines.at(-1)).toMatch(/^ {4}… \d+ more lines: seedling-ctl get ca-bundle$/);
});
