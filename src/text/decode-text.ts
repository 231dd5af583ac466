/**
 * Bytes that a person saved, read as text: UTF-8 and UTF-16, with a byte order mark or without. Any other encoding is
 * refused by its name, because a guess would change accents without a word.
 */

/** How the characters of a file are written. `bytes`: UTF-8, or anything else in which ASCII is ASCII. */
export type FileEncoding = 'bytes' | 'utf-16le' | 'utf-16be';

export type DecodedText =
  | { readonly ok: true; readonly text: string }
  /** `problem` ends a sentence that begins with the name of the file. */
  | { readonly ok: false; readonly problem: string };

const byteOrderMark = '\ufeff';
/** Bytes that are looked at to tell encodings apart. */
const sampleBytesMax = 65_536;

// i[impl text.encodings] i[impl text.line-ends]
/** The text without its byte order mark, lines ended by LF. */
export function decodeText(bytes: Uint8Array): DecodedText {
  if (isUtf32(bytes)) return refuse('UTF-32');
  const encoding = encodingOf(bytes);
  const text = decodeAs(encoding === 'bytes' ? 'utf-8' : encoding, bytes);
  if (text === null) return encoding === 'bytes' ? refuseBytes(bytes) : refuse('damaged UTF-16');
  if (text.includes('\0')) return { ok: false, problem: 'is no text: it holds NUL characters' };
  return { ok: true, text: withLineFeeds(withoutByteOrderMark(text)) };
}

/** Whether the bytes are no text in any encoding. Outside UTF-16, a terminal's escape sequences count as text. */
export function isBinary(bytes: Uint8Array): boolean {
  const encoding = encodingOf(bytes);
  if (encoding === 'bytes') return bytes.some((byte) => byte < 0x07 || (byte > 0x0d && byte < 0x1a));
  // Binary content may begin with the two bytes of a byte order mark.
  const text = decodeAs(encoding, bytes);
  return text === null || controlCharacters.test(text);
}

/** Editors on Windows write the mark before the text, and some programs copy it along. */
export function withoutByteOrderMark(text: string): string {
  return text.startsWith(byteOrderMark) ? text.slice(1) : text;
}

/** Chats and web pages put a file between two lines of backticks. The other lines keep their numbers. */
export function withoutCodeFence(text: string): string {
  return text.replace(/^(\n*)(`{3,9}|~{3,9})[\w -]*(\n[\s\S]*\n)\2\s*$/, '$1$3');
}

/** CRLF becomes LF. So does a lone CR where nothing else ends a line, as Macs wrote files long ago. */
export function withLineFeeds(text: string): string {
  return text.includes('\n') ? text.replaceAll('\r\n', '\n') : text.replaceAll('\r', '\n');
}

/** Detects UTF-16 by its byte order mark, or by zero bytes that are nearly all at even or nearly all at odd offsets. */
export function encodingOf(bytes: Uint8Array): FileEncoding {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le';
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be';
  // UTF-16 writes Latin letters and line ends with a zero byte, always on the same side. UTF-8 text has no zero bytes.
  if (!bytes.includes(0) || bytes.length % 2 === 1) return 'bytes';
  const sample = bytes.subarray(0, sampleBytesMax);
  const zeros = (side: number): number =>
    sample.filter((byte, index) => byte === 0 && index % 2 === side).length;
  const [first, last] = [zeros(0), zeros(1)];
  if (Math.max(first, last) <= 4 * Math.min(first, last)) return 'bytes';
  if ((first + last) * 4 < sample.length && isTextWithNuls(sample)) return 'bytes';
  const encoding = last > first ? 'utf-16le' : 'utf-16be';
  const text = decodeAs(encoding, bytes);
  return text === null || controlCharacters.test(text) ? 'bytes' : encoding;
}

/**
 * Text in one byte a character that holds a few NULs, as exports with columns of a fixed width do. Read as UTF-16 it would be Chinese
 * without sense. In real UTF-16 every other byte of a letter beyond Latin is a control character or far from ASCII.
 */
function isTextWithNuls(bytes: Uint8Array): boolean {
  const others = bytes.filter((byte) => byte !== 0);
  const ascii = others.filter((byte) => (byte >= 0x20 && byte < 0x7f) || (byte >= 9 && byte <= 13)).length;
  const text = decodeAs('utf-8', others);
  return ascii * 4 > others.length * 3 || (text !== null && !controlCharacters.test(text));
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: text has none of these
const controlCharacters = /[\u{0}-\u{8}\u{e}-\u{1f}\u{fffe}\u{ffff}]/u;

function isUtf32([first, second, third, fourth]: Uint8Array): boolean {
  const isLittle = first === 0xff && second === 0xfe && third === 0 && fourth === 0;
  return isLittle || (first === 0 && second === 0 && third === 0xfe && fourth === 0xff);
}

/** Null where the bytes are not of this encoding. */
function decodeAs(encoding: string, bytes: Uint8Array): string | null {
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return null;
  }
}

function refuse(encoding: string): DecodedText {
  return { ok: false, problem: `is not UTF-8 text: it looks like ${encoding}. Save it as UTF-8` };
}

/** A file whose accents are mostly valid UTF-8 is damaged UTF-8; otherwise it has another encoding. */
function refuseBytes(bytes: Uint8Array): DecodedText {
  const text = new TextDecoder('utf-8').decode(bytes);
  if (text.includes('\0') && controlCharacters.test(text.replaceAll('\0', '')))
    return { ok: false, problem: 'is no text but a program, a picture, an office document or the like' };
  const broken = text.split('\ufffd').length - 1;
  // biome-ignore lint/suspicious/noControlCharactersInRegex: everything beyond ASCII
  const whole = (text.match(/[^\u{0}-\u{7f}\u{fffd}]/gu) ?? []).length;
  if (whole <= broken) return refuse(codePageOf(bytes));
  const line = text.slice(0, text.indexOf('\ufffd')).split('\n').length;
  return {
    ok: false,
    problem: `is UTF-8 text with damage: line ${line} holds bytes that are no character. Write them anew`,
  };
}

/** Guesses the legacy encoding for the error message. The file is never decoded with this guess. */
function codePageOf(bytes: Uint8Array): string {
  const runs = runsOfHighBytes(bytes.subarray(0, sampleBytesMax));
  const high = runs.flat();
  // Western words mix accents with ASCII letters; Cyrillic and East Asian words have no ASCII letters.
  if (high.length / runs.length < 2.5 && (hasAccentsInWords(bytes) || hasLoneBytes(bytes)))
    return 'Windows-1252';
  const share = (of: readonly number[], from: number, to: number): number =>
    of.filter((byte) => byte >= from && byte <= to).length / of.length;
  if (share(high, 0xc0, 0xff) > 0.9) return 'Windows-1251';
  // The East Asian encodings have two bytes a character, and the lead byte tells Shift_JIS from the others.
  const firsts = runs.flatMap((run) => run.filter((_byte, index) => index % 2 === 0));
  if (share(firsts, 0x81, 0x83) > 0.3) return 'Shift_JIS';
  // These three encodings share their byte ranges, so a short file does not tell them apart.
  return 'GBK, Big5 or EUC-KR';
}

function hasAccentsInWords(bytes: Uint8Array): boolean {
  const isLetter = (byte = 0): boolean => /[A-Za-z]/.test(String.fromCharCode(byte));
  let beside = 0;
  let alone = 0;
  for (const [index, byte] of bytes.subarray(0, sampleBytesMax).entries()) {
    if (byte < 0x80) continue;
    if (isLetter(bytes[index - 1]) || isLetter(bytes[index + 1])) beside += 1;
    else alone += 1;
  }
  return beside >= alone;
}

/** A sign such as € by itself: in the East Asian encodings the second byte of a character is a letter or beyond ASCII. */
function hasLoneBytes(bytes: Uint8Array): boolean {
  const isHigh = (byte = 0): boolean => byte >= 0x80;
  return bytes
    .subarray(0, sampleBytesMax)
    .some((byte, index) => isHigh(byte) && !isHigh(bytes[index - 1]) && (bytes[index + 1] ?? 0) < 0x40);
}

function runsOfHighBytes(bytes: Uint8Array): readonly (readonly number[])[] {
  const runs: number[][] = [];
  let isHigh = false;
  for (const byte of bytes) {
    if (byte >= 0x80 && isHigh) runs.at(-1)?.push(byte);
    else if (byte >= 0x80) runs.push([byte]);
    isHigh = byte >= 0x80;
  }
  return runs;
}
