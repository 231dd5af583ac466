/** Checks whether a value fits the kind of a param. */

import { exceedsBytes } from '../encoding/bytes.ts';
import { breaksLine } from '../encoding/quoting.ts';
import { paramValueBytesMax } from '../limits.ts';
import type { ParamKind } from '../types.ts';
import { readSignedApp } from './signed-app.ts';

// biome-ignore lint/suspicious/noControlCharactersInRegex: refusing them is the point
const breaksText = /[\u{0}-\u{8}\u{b}-\u{1f}\u{7f}-\u{9f}]/u;
/**
 * Matches only the email addresses that all mail programs read in the same way: one `@`, a domain of
 * dot-separated labels, and nothing that needs quoting.
 */
const emailPattern =
  /^[A-Za-z0-9.!#$%&'*+/=?^_`{|}~-]{1,64}@[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?(?:\.[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?)*$/;
const emailCharactersMax = 254;

// g[impl param.plain-value]
/**
 * Normalises a value before it is stored. CRLF becomes LF. If the kind is not `multiline`, a value of one
 * line loses its trailing newline. A signed app loses the blank lines after its signature. Everything else is
 * kept, including spaces.
 */
export function plainValue(kind: string, value: string): string {
  if (!value.includes('\n')) return value;
  const text = value.replaceAll('\r\n', '\n');
  if (kind === 'app' && text.trimEnd().endsWith('-----END SSH SIGNATURE-----') && text !== text.trimEnd())
    return `${text.trimEnd()}\n`;
  return kind !== 'multiline' && /^[^\n]*\n$/.test(text) ? text.slice(0, -1) : text;
}

/**
 * Guesses the kind of a new param when the operator did not give one. The guess is `app` for a signed
 * definition, `multiline` for a value that does not fit on one line, and `text` otherwise.
 */
export function kindOfValue(value: string): ParamKind {
  if (readSignedApp(plainValue('app', value)).ok) return 'app';
  return breaksLine.test(plainValue('text', value)) ? 'multiline' : 'text';
}

/** The advice that is appended to the error message when a value or a template is too large or binary. */
export const sourceAdvice = '. A signed app carries a large or binary file as a `source` in `render`';

/**
 * Returns why `value` is not valid for this kind of param, or null if it is valid. The text is the end of a
 * sentence, such as "is longer than…", and never quotes the value.
 */
export function paramValueProblem(kind: ParamKind, value: string): string | null {
  if (exceedsBytes(value, paramValueBytesMax))
    return `is longer than ${paramValueBytesMax} bytes (${paramValueBytesMax / 1_024} KiB)${sourceAdvice}`;
  if (!value.isWellFormed()) return 'is not text: it holds half a character';
  switch (kind) {
    case 'multiline':
      return multilineProblem(value);
    case 'app':
      return multilineProblem(value) ?? signedAppProblem(value);
    case 'email':
      return value.length <= emailCharactersMax && emailPattern.test(value)
        ? null
        : 'is no email address such as ops@example.org, alone';
    case 'text':
    case 'password':
    case 'weak-password':
      return breaksLine.test(value)
        ? `has a line break or a control character, and its kind is ${kind}, one line`
        : null;
  }
}

function multilineProblem(value: string): string | null {
  // A carriage return is allowed only as part of CRLF.
  return breaksText.test(value.replace(/\r\n/g, '\n'))
    ? 'has a control character other than a tab or a line end'
    : null;
}

/**
 * Checks the value of a param of the kind `app`. It must be a signed definition or empty. An empty value
 * exempts a group or a member from the app.
 */
function signedAppProblem(value: string): string | null {
  const read = readSignedApp(value);
  return value === '' || read.ok
    ? null
    : `${read.reason}: an app is the .signed file that \`apps sign\` writes`;
}
