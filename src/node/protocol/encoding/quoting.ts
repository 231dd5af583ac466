/**
 * The template helpers that write a value in the syntax of a file format. A helper quotes the value so that
 * the format's parser reads back exactly the same value. If that is impossible, it returns the reason
 * instead.
 */

export type Written =
  { readonly ok: true; readonly text: string } | { readonly ok: false; readonly problem: string };
export type QuotingHelper = (value: string) => Written;

/**
 * Matches the control characters (C0, DEL and C1), and the two Unicode separators that some parsers treat as
 * the end of a line.
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: refusing them is the point
export const breaksLine = /[\u{0}-\u{1f}\u{7f}-\u{9f}\u{2028}\u{2029}]/u;
const hiddenInJson = /[\u{7f}-\u{9f}\u{2028}\u{2029}\u{feff}]/gu;

/**
 * Matches the characters that a `.env` file cannot hold. These are the characters of `breaksLine` other than
 * tab and LF, and also lone surrogates, which UTF-8 cannot encode.
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: refusing them is the point
const unfitForDotenv = /[\u{0}-\u{8}\u{b}-\u{1f}\u{7f}-\u{9f}\u{2028}\u{2029}\p{Surrogate}]/u;
// biome-ignore lint/suspicious/noControlCharactersInRegex: XML 1.0 has no way to write these
const unfitForXml = /[\u{0}-\u{8}\u{b}\u{c}\u{e}-\u{1f}\u{fffe}\u{ffff}\p{Surrogate}]/u;
/**
 * Matches the characters that must be escaped in XML. These are the markup characters, and the white space
 * that a parser would normalise in an attribute.
 */
const escapedInXml = /[&<>"'\t\n\r\u{7f}-\u{9f}\u{2028}\u{2029}]/gu;
const xmlEntities: { readonly [character: string]: string } = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&apos;',
};

const lineProblem = 'has a line break or a control character';

/** `{{name}}`: inserts the value unchanged and refuses line breaks. */
export const plainHelper: QuotingHelper = (value) =>
  breaksLine.test(value)
    ? refuse(
        `${lineProblem}: write {{name | shell}} or {{name | json}} to quote it, or {{{name}}} to take it as it is`,
      )
    : write(value);

export const helpers: { readonly [name: string]: QuotingHelper } = {
  /** Quotes the value as one word of a POSIX shell. */
  shell: (value) =>
    value.includes('\0')
      ? refuse('has a NUL, which no shell takes')
      : write(`'${value.replaceAll("'", "'\\''")}'`),
  /**
   * Quotes the value for use after `NAME=` in a file of variables, so that systemd (`EnvironmentFile=`) and a
   * shell both read the same value.
   */
  env: (value) =>
    breaksLine.test(value)
      ? refuse(`${lineProblem}, and a file of variables is one of lines`)
      : write(`"${value.replace(/["\\`$]/g, '\\$&')}"`),
  /** Writes the value as a JSON string, including the quotes. The result is also a valid YAML string. */
  json: (value) => write(JSON.stringify(value).replace(hiddenInJson, unicodeEscape)),
  /** Quotes the value as one parameter of an nginx directive. */
  nginx: (value) => {
    if (breaksLine.test(value)) return refuse(lineProblem);
    // nginx expands variables even in quoted strings, and has no escape for a dollar sign.
    if (value.includes('$')) return refuse('has a $, which nginx takes for a variable');
    return write(`"${value.replace(/["\\]/g, '\\$&')}"`);
  },
  /**
   * Percent-encodes the value as one part of a URL: a user, a password, a segment of the path, or a name or
   * value of the query.
   */
  url: (value) =>
    /\p{Surrogate}/u.test(value)
      ? refuse('is not valid Unicode')
      : write(encodeURIComponent(value).replace(/[!'()*]/g, percentEscape)),
  /** Escapes the value as the text of an XML element, or of an attribute between quotes of either kind. */
  xml: (value) =>
    unfitForXml.test(value)
      ? refuse('has a control character, which XML cannot hold')
      : write(value.replace(escapedInXml, (found) => xmlEntities[found] ?? `&#${found.charCodeAt(0)};`)),
  dotenv,
};

export const helperNames: readonly string[] = Object.keys(helpers);

/** The name of the only template helper that writes bytes instead of text. */
export const bytesHelperName = 'from-base64';

/** Decodes padded base64, which may span several lines. Returns null for any other text. */
export function decodedBytes(value: string): Uint8Array | null {
  const text = value.replace(/\s/g, '');
  if (text.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(text)) return null;
  return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
}

/**
 * Quotes a value for use after `NAME=` in a `.env` file. Node, python-dotenv, Compose and shells have no
 * escape sequence that they all read in the same way, so the value is never escaped. It is put in single or
 * double quotes, whichever makes all of them take it literally. If neither does, the value is refused.
 */
function dotenv(value: string): Written {
  const unfit = (what: string) =>
    refuse(
      `${what}, and readers of .env files disagree on that: choose another value, or the helper env or json`,
    );
  if (unfitForDotenv.test(value)) return unfit('has a control character');
  // Even between single quotes, python-dotenv expands variables and reads `\\` and `\'` as escapes.
  const variableAt = value.indexOf('${');
  if (variableAt !== -1 && value.includes('}', variableAt)) return unfit('has a $ before braces');
  if (/\\(\\|$)/.test(value)) return unfit('has two backslashes in a row, or one at its end');
  if (!value.includes("'")) return write(`'${value}'`);
  return /["$`\\]/.test(value) ? unfit('has a \' together with ", $, ` or \\') : write(`"${value}"`);
}

/**
 * Converts line ends to CRLF. If a template asks for CRLF, this is applied to the template's own text and to
 * the values that `{{{name}}}` inserts.
 */
export function withCrlf(text: string): string {
  return text.replace(/\r?\n/g, '\r\n');
}

/**
 * Returns every spelling in which a value can appear, so that a secret can be found and hidden in a command's
 * output. The list has the forms that templates write, without their surrounding quotes, and the forms in
 * which programs print the value.
 */
export function writtenForms(value: string): readonly string[] {
  const written = Object.values(helpers).flatMap((helper) => {
    const form = helper(value);
    // Strip the quotes that the helper has added. A leading quote cannot be part of the value itself, because
    // a helper that adds no quotes escapes any quotes in the value.
    return form.ok ? [/^["']/.test(form.text) ? form.text.slice(1, -1) : form.text] : [];
  });
  return [value, withCrlf(value), ...printedForms(value), ...written];
}

/**
 * Returns the forms in which programs print a string in an error message. These are JSON as Node, Python and
 * Go write it, Python's `repr`, `ascii` and bytes literals, and Node's `inspect`.
 */
function printedForms(value: string): readonly string[] {
  if (/^[\w .,:;=+/@-]*$/.test(value)) return [];
  const json = JSON.stringify(value).slice(1, -1);
  const hex = (code: number, letter: string, digits: number) =>
    `\\${letter}${code.toString(16).padStart(digits, '0')}`;
  const bytes = (found: string) =>
    [...new TextEncoder().encode(found)].map((byte) => hex(byte, 'x', 2)).join('');
  const ascii = (found: string) => {
    const code = found.codePointAt(0) ?? 0;
    return code < 0x100 ? hex(code, 'x', 2) : code < 0x10000 ? hex(code, 'u', 4) : hex(code, 'U', 8);
  };
  const bare = json.replace(/\\(.)/g, (whole, letter) => (letter === '"' ? letter : whole));
  const literals = [bare, bare.replaceAll("'", "\\'")];
  return [
    json,
    ...[/[\u007f-\uffff]/g, /[&<>\u2028\u2029]/g].map((pattern) => json.replace(pattern, unicodeEscape)),
    ...literals.flatMap((text) => [text, ...[bytes, ascii].map((spell) => text.replace(/[^ -~]/gu, spell))]),
  ];
}

function percentEscape(character: string): string {
  return `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
}

function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

function write(text: string): Written {
  return { ok: true, text };
}

function refuse(problem: string): Written {
  return { ok: false, problem };
}
