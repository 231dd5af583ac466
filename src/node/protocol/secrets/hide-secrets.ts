/**
 * Hides the values of secrets in a text, such as an error or the output of a command. A value may appear
 * there quoted or escaped, so every form that `quoting.ts` can write is hidden too.
 */
import { base64nopad } from '@scure/base';
import { utf8Bytes } from '../encoding/bytes.ts';
import { decodedBytes, writtenForms } from '../encoding/quoting.ts';
import { readRecord, textsInRecord } from '../payload/records.ts';

export const secretMark = '[secret]';
/**
 * The lines of a multi-line secret, such as a private key, are also hidden when they appear alone. This is
 * the maximum number of lines for which that is done.
 */
const secretLinesMax = 512;
/**
 * A single line of a multi-line secret is hidden only if it has at least this many characters. A shorter
 * line, such as a lone brace, is too common in ordinary text.
 */
export const secretLineCharactersMin = 8;
/**
 * If a secret contains JSON objects, the value of each field is also hidden separately, because a template
 * may write that field alone. Values shorter than this, such as a network prefix length, are not passwords
 * and stay visible.
 */
const secretFieldCharactersMin = 4;
/**
 * If a secret is valid base64, its decoded form is hidden too, provided that it has at least this many bytes.
 * The minimum is needed because any password of four letters is valid base64, and its three decoded bytes
 * would appear in other text by chance.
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
 * Returns every string that would reveal one of the secrets. These include each whole secret and each of its
 * lines, both as they are and in every quoted or encoded form that a template helper can write.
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
 *
 * Each alignment gives two forms. One has only the characters that do not depend on the surrounding bytes.
 * The other also has the final character, for the case that the secret ends the text.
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
    // The command `base64` breaks its output into lines of 76 characters, so hide each such line too.
    const lines = offset === 0 ? (inner.match(/.{8,76}/g) ?? []).slice(0, secretLinesMax) : [];
    return [inner, text.slice(start), ...lines];
  });
  return [...forms, ...forms.map((form) => form.replaceAll('+', '-').replaceAll('/', '_'))];
}

/**
 * If the secret is a URL that contains a password, returns the password and any tokens in the URL. Each is
 * returned both as written and with its percent escapes decoded. For any other text, the list is empty.
 */
export function passwordsOfAddress(secret: string): readonly string[] {
  if (!/^[a-z][a-z0-9+.:-]{0,40}:\/\/\S+$/i.test(secret)) return [];
  // The pattern must not mistake a port for a password. That could happen with a webhook URL that has an `@`
  // in its path, such as `https://host:8443/hook@1`.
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
 * Decodes each secret as the template helper `from-base64` would, and returns the results both whole and line
 * by line. `toText` converts the decoded bytes to text.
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

/** Returns `text` with each secret replaced by `[secret]`. */
export function hideSecrets(text: string, secrets: readonly string[]): string {
  return hideForms(text, secretForms(secrets));
}

/**
 * Replaces every occurrence of these strings with `[secret]`, and also hides the first `cutLength` characters
 * of the text.
 *
 * All matches are found before any is replaced. Otherwise, if two matches overlapped, part of the second
 * would stay visible. A secret such as `sec` would also be found again inside `[secret]`.
 */
export function hideForms(text: string, forms: readonly string[], cutLength = 0): string {
  if (forms.length === 0) return text;
  const places: [start: number, end: number][] = cutLength > 0 ? [[0, cutLength]] : [];
  const hasEscapes = /%[\da-f]{2}|\\\/|[\w+/]{60}\r?\n/i.test(text);
  for (const form of [secretMark, ...forms]) {
    for (let at = text.indexOf(form); at !== -1; at = text.indexOf(form, at + form.length))
      places.push([at, at + form.length]);
    const mayBeEscaped = hasEscapes || (form.includes(' ') && text.includes('+'));
    // The pattern for a whole form is slow to compile. So first search for only its first four characters,
    // which rules out most forms.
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
  // A command's output is decoded as one character per byte, so a character from 0x80 to 0xff may stand for a
  // single byte. Match both the percent escape of that byte, and the escapes of the character's UTF-8 bytes.
  const encodings = [[...utf8Bytes(character)], ...(code >= 0x80 && code <= 0xff ? [[code]] : [])];
  const encoded = encodings
    .map((bytes) => bytes.map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join(''))
    .join('|')
    .replace(/[a-f]/g, (digit) => `[${digit}${digit.toUpperCase()}]`);
  const plain = { '/': '\\\\?/', ' ': '[ +]' }[character] ?? character.replace(/\W/, '\\$&');
  // Allow a line break after each base64 character, because base64 text may be wrapped at any position.
  return `(?:${encoded}|${plain})${/[\w+/]/.test(character) ? '(?:\r?\n)??' : ''}`;
}
