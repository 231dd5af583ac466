/**
 * Hides the values of secrets in a text, such as an error or the output of a command. The text may have a
 * value in quotes or with escapes, so every form that `quoting.ts` can write is hidden.
 */
import { base64nopad } from '@scure/base';
import { utf8Bytes } from '../encoding/bytes.ts';
import { decodedBytes, writtenForms } from '../encoding/quoting.ts';
import { readRecord, textsInRecord } from '../payload/records.ts';

export const secretMark = '[secret]';
/** At most this many lines of a multi-line secret, such as a private key, are also hidden one by one. */
const secretLinesMax = 512;
/** A shorter line of a multi-line secret, such as a brace, is too common in other text to be hidden there. */
export const secretLineCharactersMin = 8;
/**
 * If a secret contains JSON objects, each of their fields is also hidden separately, because a template may
 * write it alone. Fields shorter than this, such as a network prefix length, are not passwords and stay
 * visible.
 */
const secretFieldCharactersMin = 4;
/**
 * A secret that is valid base64 is also hidden in its decoded form, but only if that has at least this many
 * bytes. Any password of four letters is valid base64, and its three decoded bytes would occur in other text
 * by chance.
 */
const decodedBytesMin = 4;
const tokenCharactersMin = 20;
/**
 * Secrets up to this length are also found with any mix of URL escapes and line breaks. A longer secret is
 * found only in the exact forms that template helpers write, because its regular expression would be too
 * large.
 */
const escapedCharactersMax = 1_024;

/**
 * Returns every text that would reveal one of the secrets: the whole secret and each of its lines, both
 * unchanged and as each template helper quotes or encodes them.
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
 * Returns the ways in which a secret can appear inside a longer base64 text, such as the `user:password` of
 * Basic authentication. Base64 encodes three bytes at a time, so the secret has three possible alignments.
 * Each gives two forms: the characters that depend only on the secret, and the end of the text in case the
 * secret comes last.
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
    // The command `base64` breaks its output into lines of 76 characters, so each of those is a form too.
    const lines = offset === 0 ? (inner.match(/.{8,76}/g) ?? []).slice(0, secretLinesMax) : [];
    return [inner, text.slice(start), ...lines];
  });
  return [...forms, ...forms.map((form) => form.replaceAll('+', '-').replaceAll('/', '_'))];
}

/**
 * Returns the password in a URL, both as it is written and with its escapes decoded, and the URL's tokens.
 * Returns nothing for a text that is not a URL with a password.
 */
export function passwordsOfAddress(secret: string): readonly string[] {
  if (!/^[a-z][a-z0-9+.:-]{0,40}:\/\/\S+$/i.test(secret)) return [];
  // The pattern must not take a port for a password, which could happen when the path of a webhook has an
  // `@`.
  const [, user = '', password] = /^[^/]+\/\/([^/:]*):(?!\d+\/)(.+)@/.exec(secret) ?? [];
  const fields = [...secret.matchAll(/[?&;]([\w-]{0,40}(?:pass|pwd|token|secret|key)\w{0,40})=([^&;]+)/gi)];
  if (password === undefined && !fields.some(([, name = '']) => /pass|pwd/i.test(name))) return [];
  // A long user name is hidden too, because some services take a token as the user, with any password.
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

/**
 * Returns what the template helper `from-base64` makes of each secret, both whole and line by line. `toText`
 * converts the decoded bytes to text.
 */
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
 * Replaces these forms of secrets by a mark, and also hides the first `cutLength` characters. It finds all
 * matches before it replaces any. Otherwise a form that overlaps another would leave a piece of it visible,
 * and a secret such as `sec` would be found in the marks.
 */
export function hideForms(text: string, forms: readonly string[], cutLength = 0): string {
  if (forms.length === 0) return text;
  const places: [start: number, end: number][] = cutLength > 0 ? [[0, cutLength]] : [];
  const hasEscapes = /%[\da-f]{2}|\\\/|[\w+/]{60}\r?\n/i.test(text);
  for (const form of [secretMark, ...forms]) {
    for (let at = text.indexOf(form); at !== -1; at = text.indexOf(form, at + form.length))
      places.push([at, at + form.length]);
    const mayBeEscaped = hasEscapes || (form.includes(' ') && text.includes('+'));
    // The full pattern is slow to compile, so the first four characters are tried first, which rules out most
    // forms.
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
 * Returns a pattern for all spellings of one character in a URL. Programs disagree on which characters they
 * encode, and on the case of hex digits.
 */
function spellingsOf(character: string): string {
  const code = character.charCodeAt(0);
  // A command's output is read with one character for each byte, so a character up to 0xff may also be
  // escaped as that single byte.
  const encodings = [[...utf8Bytes(character)], ...(code >= 0x80 && code <= 0xff ? [[code]] : [])];
  const encoded = encodings
    .map((bytes) => bytes.map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join(''))
    .join('|')
    .replace(/[a-f]/g, (digit) => `[${digit}${digit.toUpperCase()}]`);
  const plain = { '/': '\\\\?/', ' ': '[ +]' }[character] ?? character.replace(/\W/, '\\$&');
  // Base64 may be broken into lines at any place.
  return `(?:${encoded}|${plain})${/[\w+/]/.test(character) ? '(?:\r?\n)??' : ''}`;
}
