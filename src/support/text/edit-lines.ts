/** Changes single lines of a user's file and keeps all other bytes, in any encoding. */
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { utf16fromString } from '@exodus/bytes/utf16.js';

interface FileLine {
  /**
   * Without line end and byte order mark. Where it is not UTF-8, the bytes beyond ASCII are replacement
   * characters.
   */
  readonly text: string;
  /** The raw bytes of the line, including the line end. */
  readonly bytes: Uint8Array;
}

/** CR, where nothing in the file is an LF: Macs wrote such lines long ago. */
function lineEndOf(bytes: Uint8Array): number {
  return !bytes.includes(10) && bytes.includes(13) ? 13 : 10;
}

/** Splits a file into lines. After a trailing line end follows one empty line. */
export function linesOf(bytes: Uint8Array): readonly FileLine[] {
  const form: Form = { encoding: getBOMEncoding(bytes) ?? 'utf-8', lineEnd: lineEndOf(bytes) };
  const lines: FileLine[] = [];
  let start = 0;
  while (start <= bytes.length) {
    const end = endOfLine(bytes, start, form);
    const line = bytes.subarray(start, end);
    lines.push({ text: textOf(line, form).replace(/\r?\n$|\r$/, ''), bytes: line });
    if (end === bytes.length && !endsLine(line, form)) break;
    start = end;
  }
  return lines;
}

/** The file without the lines that `isGone` names, and with `added` at its end, written as the file is. */
export function editLines(
  bytes: Uint8Array,
  isGone: (text: string) => boolean,
  added: readonly string[] = [],
): Uint8Array {
  const form: Form = { encoding: getBOMEncoding(bytes) ?? 'utf-8', lineEnd: lineEndOf(bytes) };
  const lines = linesOf(bytes);
  const kept = lines.flatMap(({ text, bytes: line }, index) => {
    if (!isGone(text)) return [line];
    // The mark stands before the first line and belongs to the file.
    return index === 0 ? [line.subarray(0, markLength(line))] : [];
  });
  const isWindows = lines.some(({ bytes: line }) => textOf(line, form).endsWith('\r\n'));
  const lineEnd = isWindows ? '\r\n' : String.fromCharCode(form.lineEnd);
  const last = kept.findLast((line) => line.length > 0);
  const isOpen =
    last !== undefined && last.length > markLength(last) && !endsLine(last, form) && added.length > 0;
  const text = (isOpen ? lineEnd : '') + added.map((line) => line + lineEnd).join('');
  return concatenate([...kept, encode(text, form.encoding)]);
}

interface Form {
  readonly encoding: 'utf-8' | 'utf-16le' | 'utf-16be';
  /** The code of the character that ends lines: LF or CR. */
  readonly lineEnd: number;
}

function endOfLine(bytes: Uint8Array, start: number, form: Form): number {
  const step = form.encoding === 'utf-8' ? 1 : 2;
  for (let at = start; at < bytes.length; at += step)
    if (endsLine(bytes.subarray(at, at + step), form)) return at + step;
  return bytes.length;
}

function endsLine(bytes: Uint8Array, { encoding, lineEnd }: Form): boolean {
  const last = bytes.at(-1);
  if (encoding === 'utf-8') return last === lineEnd;
  const before = bytes.at(-2);
  return encoding === 'utf-16le' ? before === lineEnd && last === 0 : before === 0 && last === lineEnd;
}

function textOf(line: Uint8Array, { encoding }: Form): string {
  return new TextDecoder(encoding).decode(line);
}

function markLength(line: Uint8Array): number {
  const encoding = getBOMEncoding(line);
  return encoding === null ? 0 : encode('\ufeff', encoding).length;
}

function encode(text: string, encoding: Form['encoding']): Uint8Array {
  if (encoding === 'utf-8') return new TextEncoder().encode(text);
  return encoding === 'utf-16le' ? utf16fromString(text, 'uint8-le') : utf16fromString(text, 'uint8-be');
}

function concatenate(parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}
