/** Bytes that a person saved, read as text the way browsers do: UTF-8, or UTF-16 with a byte order mark. */
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';

export type DecodedText =
  | { readonly ok: true; readonly text: string }
  /** `problem` ends a sentence that begins with the name of the file. */
  | { readonly ok: false; readonly problem: string };

const byteOrderMark = '\ufeff';

/** The text without its byte order mark, lines ended by LF. */
export function decodeText(bytes: Uint8Array): DecodedText {
  const text = decodeStrictly(bytes);
  // UTF-16 without a mark, and UTF-32, decode to a text with NUL characters.
  if (text !== null && !text.includes('\0')) return { ok: true, text: withLineFeeds(text) };
  const damaged = withLineFeeds(decode(bytes, false));
  const line = damaged.slice(0, damaged.search(/[\0\ufffd]/)).split('\n').length;
  return {
    ok: false,
    problem: `is not UTF-8 text: line ${line} holds bytes that are no character. Save it as UTF-8`,
  };
}

/** Whether the bytes are no text in any encoding. A terminal's escape sequences count as text. */
export function isBinary(bytes: Uint8Array): boolean {
  // Binary content may begin with the bytes of a mark.
  const text = getBOMEncoding(bytes)?.startsWith('utf-16') ? decodeStrictly(bytes) : decode(bytes, false);
  // biome-ignore lint/suspicious/noControlCharactersInRegex: text has none of these
  return text === null || /[\0-\x06\x0e-\x19]/.test(text);
}

/** Without the mark. Unless `fatal`, bytes that are no character become U+FFFD. */
function decode(bytes: Uint8Array, fatal: boolean): string {
  return new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8', { fatal }).decode(bytes);
}

/** Null for bytes that are no character. */
function decodeStrictly(bytes: Uint8Array): string | null {
  try {
    return decode(bytes, true);
  } catch {
    return null;
  }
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
