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
 * Returns the name that a word in a params file, a definition or a template means. A valid name in capitals
 * stays as it is, because existing groves have such names. A text that cannot become a name also stays, so
 * that its refusal quotes the file.
 */
export function nameInFile(written: string): string {
  return isName(written) || !isName(paramNameOf(written)) ? written : paramNameOf(written);
}

/**
 * Reads a name that a person has typed in the same way as one in a file. A text with blanks is left alone,
 * because they come from a misplaced quote. So is `member.…`, which is meant for the member's label.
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
 * Returns each name of a program together with its other spelling. `apply` turns the `PORT` of a .env file
 * into `port`, so a name in capitals stands for both params. Likewise `maxItems` also stands for `max-items`.
 */
export function spellingsOfNames(names: readonly string[]): readonly string[] {
  const other = (name: string) =>
    /[a-z]/.test(name)
      ? name.replace(/([a-z0-9](?=[A-Z])|[A-Z](?=[A-Z][a-z]{2}))/g, '$1-').toLowerCase()
      : paramNameOf(name);
  return [...new Set(names.flatMap((name) => [name, other(name)]))];
}
