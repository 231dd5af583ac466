/** Converts a name as people and programs write it, such as `DB_HOST`, into a name for a param or an app. */
import { isName } from './names.ts';

/**
 * Converts a name to Grove's spelling. For example, `DB_HOST`, `db.host` and `db::host` all become `db-host`.
 * `TZ` is too short for a name and becomes `env-tz`. `dbHost` is already valid and stays as it is. The result
 * may still be invalid.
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
 * Converts a name as it is written in a params file, a definition or a template to the name that Grove uses.
 * A name that is already valid stays unchanged even if it is in capitals, because existing groves have such
 * names. A text that cannot be converted also stays unchanged, so that the error message quotes what the file
 * says.
 */
export function nameInFile(written: string): string {
  return isName(written) || !isName(paramNameOf(written)) ? written : paramNameOf(written);
}

/**
 * Converts a name that a person has typed to Grove's spelling, like `nameInFile`. Two kinds of text are left
 * unchanged:
 * - A text with spaces, which probably comes from a misplaced quote.
 * - A text that begins with `member.`, such as the pseudo-param `member.label`.
 */
export function typedName(typed: string): string {
  return /\s|^member\./.test(typed) ? typed : nameInFile(typed);
}

/**
 * Like `typedName`, but never adds the prefix `env-` to a name that is too short. Use it where the name may
 * belong to an app, because that prefix is meant for environment variables.
 */
export function unprefixedName(typed: string): string {
  return typed.length > 2 ? typedName(typed) : typed;
}

/**
 * Takes the param names that a program asks for, and returns them together with their alternative spellings.
 * For example, `apply` turns `PORT` in a .env file into `port`, so a program that asks for `PORT` should find
 * both `PORT` and `port`. Likewise, `maxItems` also finds `max-items`.
 */
export function spellingsOfNames(names: readonly string[]): readonly string[] {
  const other = (name: string) =>
    /[a-z]/.test(name)
      ? name.replace(/([a-z0-9](?=[A-Z])|[A-Z](?=[A-Z][a-z]{2}))/g, '$1-').toLowerCase()
      : paramNameOf(name);
  return [...new Set(names.flatMap((name) => [name, other(name)]))];
}
