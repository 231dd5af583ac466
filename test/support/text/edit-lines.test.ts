/** Changing one line of a user's file. */
import { describe, expect, it } from 'vitest';
import { editLines, linesOf } from '../../../src/support/text/index.ts';

const isGone = (line: string): boolean => line.startsWith('b ');

describe('the lines of a user’s file', () => {
  it.each([
    ['Latin-1', (text: string) => Buffer.from(text, 'latin1')],
    ['UTF-8 with a mark', (text: string) => Buffer.from(`\ufeff${text}`)],
    ['UTF-16', (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['UTF-16 the other way round', (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
  ])('stay byte for byte when one goes and one comes, in %s', (_name, save) => {
    for (const end of ['\n', '\r\n', '\r']) {
      const file = (...lines: readonly string[]) => save(lines.map((line) => line + end).join(''));
      const before = file('# Schlüssel', 'a Jörg', 'b Änne', '', '  c  ');
      const after = file('# Schlüssel', 'a Jörg', '', '  c  ', 'd new');
      expect(Buffer.from(editLines(before, isGone, ['d new']))).toEqual(after);
      expect(Buffer.from(editLines(before, () => false))).toEqual(before);
      expect(Buffer.from(editLines(file('b first', 'a'), isGone))).toEqual(file('a'));
    }
  });

  it('get the missing line end before a new line is appended', () => {
    expect(Buffer.from(editLines(Buffer.from('a'), isGone, ['d'])).toString()).toBe('a\nd\n');
    expect(Buffer.from(editLines(new Uint8Array(), isGone, ['d'])).toString()).toBe('d\n');
    expect(linesOf(Buffer.from('a\r\nb')).map(({ text }) => text)).toEqual(['a', 'b']);
  });
});
