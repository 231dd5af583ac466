/** Turns a name as people and programs write it, such as `DB_HOST`, into the name of a param or an app. */
import { isName } from './names.ts';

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
 * Converts a name as it is written in a params file, a definition or a template to the name that Grove uses.
 * A name that is already valid stays unchanged even if it is in capitals, because existing groves have such
 * names. A text that cannot be converted also stays unchanged, so that the error message quotes what the file
 * says.
 */
export function nameInFile(written: string): string {
  return isName(written) || !isName(paramNameOf(written)) ? written : paramNameOf(written);
}

/**
 * Converts a name that a person has typed, like `nameInFile`. Two kinds of text stay unchanged: one with
 * spaces, which probably comes from a misplaced quote, and one that begins with `member.`, which refers to
 * the member's label.
 */
export function typedName(typed: string): string {
  return /\s|^member\./.test(typed) ? typed : nameInFile(typed);
}

/**
 * Like `typedName`, for a name that may be an app's. A name that is too short does not get the prefix `env-`,
 * which is meant for variables.
 */
export function unprefixedName(typed: string): string {
  return typed.length > 2 ? typedName(typed) : typed;
}

/**
 * Returns the param names that a program asks for, each with its alternative spelling. For example, `apply`
 * turns `PORT` in a .env file into `port`, so `PORT` matches both `PORT` and `port`. Likewise `maxItems` also
 * matches `max-items`.
 */
export function spellingsOfNames(names: readonly string[]): readonly string[] {
  const other = (name: string) =>
    /[a-z]/.test(name)
      ? name.replace(/([a-z0-9](?=[A-Z])|[A-Z](?=[A-Z][a-z]{2}))/g, '$1-').toLowerCase()
      : paramNameOf(name);
  return [...new Set(names.flatMap((name) => [name, other(name)]))];
}
