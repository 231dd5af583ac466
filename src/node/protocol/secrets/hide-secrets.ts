/**
 * Hides the values of secrets in a text, such as an error or the output of a command. The text may have a
 * value in quotes or with escapes, so every form that `quoting.ts` can write is hidden.
 */
import { base64nopad } from '@scure/base';
import { utf8Bytes } from '../encoding/bytes.ts';
import { decodedBytes, writtenForms } from '../encoding/quoting.ts';
import { readRecord, textsInRecord } from '../payload/records.ts';

export const secretMark = '[secret]';
/** Number of lines of a multi-line secret, such as a private key, that are hidden one by one. */
const secretLinesMax = 512;
/** A shorter line of a multi-line secret, such as a brace, is too common in other text to be hidden there. */
export const secretLineCharactersMin = 8;
/**
 * A template writes each field of a secret record by itself. A shorter one, such as a prefix length, is no
 * password.
 */
const secretFieldCharactersMin = 4;
/**
 * Any password of four letters is valid base64, and its three bytes would be found in other text by chance.
 */
const decodedBytesMin = 4;
const tokenCharactersMin = 20;
/** Bounds the size of a pattern. A longer secret is found only in the forms that helpers write. */
const escapedCharactersMax = 1_024;

/**
 * The texts by which secrets can appear: whole and line by line, as they are and as each helper writes them.
 */
export function secretForms(secrets: readonly string[], lineCharactersMin = 1): readonly string[] {
  const forms = withFields(secrets).flatMap((secret) =>
    withLines(secret, lineCharactersMin).flatMap(writtenForms),
  );
  const decoded = decodedForms(secrets, (bytes) => new TextDecoder().decode(bytes), lineCharactersMin);
  const encoded = [...withFields(secrets), ...secrets.flatMap(passwordsOfAddress)].flatMap(base64Forms);
  return [...new Set([...forms, ...decoded, ...encoded])].filter((form) => form !== '');
}

/**
 * A secret within a longer text in base64, such as `user:password` of Basic authentication, begins at one of
 * three places of a group of bytes. For each, these are the characters that the secret alone decides, and
 * those with which the text ends if the secret does.
 */
function base64Forms(secret: string): readonly string[] {
  const bytes = utf8Bytes(secret);
  if (bytes.length < decodedBytesMin) return [];
  const forms = [0, 1, 2].flatMap((offset) => {
    const shifted = new Uint8Array(offset + bytes.length);
    shifted.set(bytes, offset);
    const text = base64nopad.encode(shifted);
    const [start, end] = [Math.ceil((offset * 8) / 6), Math.floor((shifted.length * 8) / 6)];
    const inner = text.slice(start, end);
    // The command `base64` breaks its lines.
    const lines = offset === 0 ? (inner.match(/.{8,76}/g) ?? []).slice(0, secretLinesMax) : [];
    return [inner, text.slice(start), ...lines];
  });
  return [...forms, ...forms.map((form) => form.replaceAll('+', '-').replaceAll('/', '_'))];
}

/**
 * The password of an address as it is written and as it is meant, and the address's tokens. Empty for a text
 * that is no address with a password.
 */
export function passwordsOfAddress(secret: string): readonly string[] {
  if (!/^[a-z][a-z0-9+.:-]{0,40}:\/\/\S+$/i.test(secret)) return [];
  // The path of a webhook may have an `@`, and its port is no password.
  const [, user = '', password] = /^[^/]+\/\/([^/:]*):(?!\d+\/)(.+)@/.exec(secret) ?? [];
  const fields = [...secret.matchAll(/[?&;]([\w-]{0,40}(?:pass|pwd|token|secret|key)\w{0,40})=([^&;]+)/gi)];
  if (password === undefined && !fields.some(([, name = '']) => /pass|pwd/i.test(name))) return [];
  // Some services take a token as the user, and any password.
  const parts = [
    password ?? [],
    user.length >= tokenCharactersMin ? user : [],
    fields.map(([, , value = '']) => value),
  ];
  return [...new Set(parts.flat().flatMap((part) => [part, withoutEscapes(part)]))];
}

function withoutEscapes(text: string): string {
  const bytesOf = (escapes: string) =>
    Uint8Array.from(escapes.split('%').slice(1), (hex) => Number.parseInt(hex, 16));
  return text.replace(/(?:%[\da-f]{2})+/gi, (escapes) => new TextDecoder().decode(bytesOf(escapes)));
}

/** The bytes that `from-base64` makes of secrets, read by `toText`: whole and line by line. */
export function decodedForms(
  secrets: readonly string[],
  toText: (bytes: Uint8Array) => string,
  lineCharactersMin: number,
): readonly string[] {
  return withFields(secrets).flatMap((secret) => {
    const bytes = decodedBytes(secret);
    if (bytes === null || bytes.length < decodedBytesMin) return [];
    return withLines(toText(bytes), Math.max(lineCharactersMin, secretLineCharactersMin));
  });
}

function withFields(secrets: readonly string[]): readonly string[] {
  const fields = secrets.flatMap((secret) =>
    secret.split('\n').flatMap((line) => textsInRecord(readRecord(line))),
  );
  return [...secrets, ...new Set(fields.filter(({ length }) => length >= secretFieldCharactersMin))];
}

function withLines(secret: string, lineCharactersMin: number): readonly string[] {
  const lines = secret.split('\n', secretLinesMax).map((line) => line.trim());
  return [secret, ...lines.filter((line) => line.length >= lineCharactersMin)];
}

/** `text` with a mark in place of each secret. */
export function hideSecrets(text: string, secrets: readonly string[]): string {
  return hideForms(text, secretForms(secrets));
}

/**
 * Finds all places before it replaces any: one after the other, a form that overlaps another would leave a
 * piece of it, and a secret such as `sec` would be found in the marks. The first `cutLength` characters are
 * hidden too.
 */
export function hideForms(text: string, forms: readonly string[], cutLength = 0): string {
  if (forms.length === 0) return text;
  const places: [start: number, end: number][] = cutLength > 0 ? [[0, cutLength]] : [];
  const hasEscapes = /%[\da-f]{2}|\\\/|[\w+/]{60}\r?\n/i.test(text);
  for (const form of [secretMark, ...forms]) {
    for (let at = text.indexOf(form); at !== -1; at = text.indexOf(form, at + form.length))
      places.push([at, at + form.length]);
    const mayBeEscaped = hasEscapes || (form.includes(' ') && text.includes('+'));
    // A pattern is slow to compile, and the start of a form rules most forms out.
    if (mayBeEscaped && form.length <= escapedCharactersMax && anySpelling(form, 4).test(text))
      for (const found of text.matchAll(anySpelling(form)))
        places.push([found.index, found.index + found[0].length]);
  }
  places.sort(([left], [right]) => left - right);
  let shown = '';
  let done = 0;
  for (const [start, end] of places) {
    if (start >= done) shown += text.slice(done, start) + secretMark;
    done = Math.max(done, end);
  }
  return shown + text.slice(done);
}

function anySpelling(form: string, charactersMax?: number): RegExp {
  return new RegExp([...form].slice(0, charactersMax).map(spellingsOf).join(''), 'g');
}

/**
 * A pattern for one character in an address. Programs disagree on which characters they encode, and on the
 * case of hex digits.
 */
function spellingsOf(character: string): string {
  const code = character.charCodeAt(0);
  // In a command's output, each character stands for one byte.
  const encodings = [[...utf8Bytes(character)], ...(code >= 0x80 && code <= 0xff ? [[code]] : [])];
  const encoded = encodings
    .map((bytes) => bytes.map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join(''))
    .join('|')
    .replace(/[a-f]/g, (digit) => `[${digit}${digit.toUpperCase()}]`);
  const plain = { '/': '\\\\?/', ' ': '[ +]' }[character] ?? character.replace(/\W/, '\\$&');
  // Base64 may be broken into lines at any place.
  return `(?:${encoded}|${plain})${/[\w+/]/.test(character) ? '(?:\r?\n)??' : ''}`;
}
