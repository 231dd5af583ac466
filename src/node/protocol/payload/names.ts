/**
 * Checks names of params and apps, labels, kinds and ids. Leader and followers must agree on every result, so
 * character classes are written out instead of taken from the runtime's Unicode tables, which differ between
 * versions.
 */
import { isHex } from '../encoding/hex.ts';
import { labelCharactersMax } from '../limits.ts';
import type { ParamKind } from '../types.ts';

/** The grove id of a node that has not joined one yet. */
export const nilUuid = '00000000-0000-0000-0000-000000000000';

/** The kinds of values, which params of the grove and params of apps can have. */
export const paramKinds: readonly ParamKind[] = ['text', 'multiline', 'email', 'password', 'weak-password'];
/** A param of the grove can also be the signed definition of an app. */
export const groveParamKinds: readonly ParamKind[] = [...paramKinds, 'app'];
/** Kinds of secrets. Their values are in a payload only encrypted. */
const secretKinds: readonly ParamKind[] = ['password', 'weak-password'];

const namePattern = /^[a-zA-Z][a-zA-Z0-9-]{1,61}[a-zA-Z0-9]$/;
const uuidPattern = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;
/**
 * Control characters, soft hyphen, zero-width characters, line and paragraph separators, bidirectional
 * controls, interlinear marks, tags, lone surrogates: anything that lets two labels look alike or one look
 * like terminal output.
 */
export const invisibleCharacters =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: refusing them is the point
  /[\u{0}-\u{1f}\u{7f}-\u{9f}\u{ad}\u{61c}\u{180e}\u{200b}-\u{200f}\u{2028}-\u{202e}\u{2060}-\u{206f}\u{d800}-\u{dfff}\u{feff}\u{fff9}-\u{fffb}\u{e0000}-\u{e007f}]/u;

// g[impl payload.names]
/** Names of params and of apps. */
export function isName(text: string): boolean;
export function isName(value: unknown): value is string;
export function isName(text: unknown): boolean {
  return typeof text === 'string' && namePattern.test(text);
}

export function isFingerprint(text: string): boolean;
export function isFingerprint(value: unknown): value is string;
export function isFingerprint(text: unknown): boolean {
  return isHex(text, 32);
}

/** A lowercase, hyphenated UUID of any version. */
export function isUuid(text: string): boolean;
export function isUuid(value: unknown): value is string;
export function isUuid(text: unknown): boolean {
  return typeof text === 'string' && uuidPattern.test(text);
}

/** The pattern for names of param kinds, including kinds of newer protocol versions. */
export function isKindWord(text: string): boolean {
  return /^[a-z][a-z0-9-]{0,31}$/.test(text);
}

export function isParamKind(text: string): text is ParamKind {
  return groveParamKinds.some((kind) => kind === text);
}

export function isSecretKind(kind: ParamKind): boolean {
  return secretKinds.includes(kind);
}

// g[impl payload.labels]
/** What is wrong with a member's label, for a person; null when nothing is. */
export function labelProblem(label: string): string | null {
  // Code units first: a bound on the work, whatever the text.
  if (label.length > labelCharactersMax * 2 || [...label].length > labelCharactersMax) {
    return `is longer than ${labelCharactersMax} characters`;
  }
  if (label.length === 0) return 'is empty';
  if (invisibleCharacters.test(label)) return 'has a control, zero-width or direction-changing character';
  if (label.normalize('NFC') !== label) return 'is not in Unicode normal form C';
  return null;
}

/**
 * What an app param follows to get the label of its member. No param can have this name, because of the dot.
 */
export const memberLabelName = 'member.label';

export function isFollowable(name: string): boolean {
  return isName(name) || name === memberLabelName;
}

/** The rule for names, to end a sentence that refuses one. */
export const nameRule =
  '3 to 63 letters, digits and hyphens, beginning with a letter and not ending with a hyphen';

/**
 * `DB_HOST`, `db.host` and `db::host` become `db-host`, and `TZ` becomes `env-tz`; `dbHost` is a name
 * already. The result may still be invalid.
 */
export function paramNameOf(written: string): string {
  if (isName(written) && /[a-z]/.test(written)) return written;
  const name = written
    .toLowerCase()
    .replaceAll('::', '-')
    .replace(/[\s_.-]+/g, '-')
    .replace(/^-|-$/g, '');
  return /^[a-z][a-z0-9]?$/.test(name) ? `env-${name}` : name;
}

/**
 * A name that a person types is read as in a file. Blanks come from a misplaced quote, and `member.…` is
 * meant for the label.
 */
export function typedName(typed: string): string {
  return /\s|^member\./.test(typed) ? typed : nameInFile(typed);
}

/**
 * `apply` makes `port` of a .env file's `PORT`. So a program's name in capitals stands for both params, as
 * `maxItems` does for `max-items`.
 */
export function spellingsOfNames(names: readonly string[]): readonly string[] {
  const other = (name: string) =>
    /[a-z]/.test(name)
      ? name.replace(/([a-z0-9](?=[A-Z])|[A-Z](?=[A-Z][a-z]{2}))/g, '$1-').toLowerCase()
      : paramNameOf(name);
  return [...new Set(names.flatMap((name) => [name, other(name)]))];
}

/** For a name that may be an app's: the prefix that lengthens a short name is meant for variables. */
export function unprefixedName(typed: string): string {
  return typed.length > 2 ? typedName(typed) : typed;
}

/**
 * The name that a params file, a definition or a template means. These keep a valid name in capitals, which
 * groves have. A text that cannot become a name stays too, so that its refusal quotes the file.
 */
export function nameInFile(written: string): string {
  return isName(written) || !isName(paramNameOf(written)) ? written : paramNameOf(written);
}
