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
 * The name that a params file, a definition or a template means. These keep a valid name in capitals, which
 * groves have. A text that cannot become a name stays too, so that its refusal quotes the file.
 */
export function nameInFile(written: string): string {
  return isName(written) || !isName(paramNameOf(written)) ? written : paramNameOf(written);
}

/**
 * A name that a person types is read as in a file. Blanks come from a misplaced quote, and `member.…` is
 * meant for the label.
 */
export function typedName(typed: string): string {
  return /\s|^member\./.test(typed) ? typed : nameInFile(typed);
}

/** For a name that may be an app's: the prefix that lengthens a short name is meant for variables. */
export function unprefixedName(typed: string): string {
  return typed.length > 2 ? typedName(typed) : typed;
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
