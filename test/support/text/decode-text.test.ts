/** Files as Windows, Macs, editors and spreadsheets save them. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeText } from '../../../src/support/text/index.ts';

/** The replacement character is a character like any other. */
const text = '# Büro\nGrüß Gott, 5 €, \ufffd\n';

function utf16(content: string, { isBig = false, hasMark = true } = {}): Buffer {
  const bytes = Buffer.from((hasMark ? '\ufeff' : '') + content, 'utf16le');
  return isBig ? bytes.swap16() : bytes;
}

describe('the bytes of a file', () => {
  it.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a mark', Buffer.from(`\ufeff${text}`)],
    ['UTF-16 of Windows', utf16(text)],
    ['UTF-16 with its bytes the other way round', utf16(text, { isBig: true })],
  ])('are read as %s', (_name, bytes) => {
    expect(decodeText(bytes)).toEqual({ ok: true, text });
  });

  it.each([
    ['line 1', Buffer.from('Grüß Gott, Jörg: Schlüssel für das Büro', 'latin1')],
    ['line 1', utf16(text, { hasMark: false })],
    ['line 1', Buffer.from('fffe000061000000', 'hex')],
    ['line 1', Buffer.from('fffe6100d8', 'hex')],
    ['line 2', Buffer.from('c3bcc3b60ac3bc20ff', 'hex')],
    ['line 1', Buffer.from('a\0\0b')],
    ['line 1', Buffer.from('504b0304140000000800a1b2c3d4ff', 'hex')],
  ])('are refused with their first bad line where they are something else: %s', (name, bytes) => {
    expect(decodeText(bytes)).toMatchObject({
      ok: false,
      problem: expect.stringMatching(`${name} .* Save it as UTF-8$`),
    });
  });

  it('have lines that end in LF, also where Windows or an old Mac wrote them', () => {
    expect(decodeText(Buffer.from('a\r\nb\r\n\r\n'))).toEqual({ ok: true, text: 'a\nb\n\n' });
    expect(decodeText(Buffer.from('a\rb\r'))).toEqual({ ok: true, text: 'a\nb\n' });
    expect(decodeText(Buffer.from('a\rb\n'))).toEqual({ ok: true, text: 'a\rb\n' });
  });

  it('give back any text, whichever of the encodings it was saved in', async () => {
    const typed = fc.string({ unit: 'grapheme', minLength: 1 }).filter((one) => !/[\0\r\ufeff]/.test(one));
    const property = fc.property(typed, fc.boolean(), (content, isBig) => {
      expect(decodeText(Buffer.from(content))).toEqual({ ok: true, text: content });
      expect(decodeText(utf16(content, { isBig }))).toEqual({ ok: true, text: content });
    });
    await fc.assert(property, { numRuns: 200, seed: 18 });
  });
});
