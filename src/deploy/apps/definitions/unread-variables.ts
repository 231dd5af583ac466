/**
 * Finds words in a command that only a shell would expand: without one, `$NEW_VALUE` and `~/file` stay as
 * they are written.
 */
import { basename } from 'node:path';
import { printable } from '../../../node/protocol/index.ts';
import { type AppCommand, type AppDefinition, variablesOfParam } from '../rules/index.ts';

/** What a command finds in its environment, beside the variables of each param. */
const variables = [
  'APP',
  'OPERATION',
  'REASON',
  'CHANGED_PARAMS',
  'GROVE_SEQ',
  'GROVE_RUN',
  'WINDOW',
  'WINDOW_END',
  'OLD_VALUE',
  'NEW_VALUE',
];
/** Shells, and programs such as envsubst whose arguments may contain variables. */
const readers = /^(?:(?:ba|da|a|z|k|mk|fi|c|tc)?sh|busybox|envsubst|perl|awk|gawk|mawk)$/;
const shownCharactersMax = 200;

/** Null unless the command names one of our variables or a home directory in vain. */
export function unreadWords({ params }: AppDefinition, command: AppCommand['command']): string | null {
  const known = new Set([...variables, ...params.flatMap(({ name }) => variablesOfParam(name))]);
  if (command.some((word) => readers.test(basename(word)))) return null;
  const named = command.flatMap((word) => variablesIn(word)).find((name) => known.has(name));
  const atHome = command.find((word) => word === '~' || word.startsWith('~/'));
  if (named === undefined && atHome !== undefined)
    return `no shell reads this command, so ${printable(atHome, shownCharactersMax)} stays as it is written. Write the whole path`;
  if (named === undefined) return null;
  const script = command.map((word) => shellWord(word, known)).join(' ');
  const form = `sh -c '${script.replaceAll("'", "'\\''")}'`;
  return `no shell reads this command, so $${named} stays as it is written. To have its value, use ${printable(form, shownCharactersMax)}`;
}

export function variablesIn(word: string): readonly string[] {
  return [...word.matchAll(/\$(?:\{([A-Z0-9_]+)|([A-Z0-9_]+))/g)].map(
    ([, braced, plain]) => braced ?? plain ?? '',
  );
}

/** Quotes a word for a shell, with double quotes around variables so that the shell expands them. */
function shellWord(word: string, known: ReadonlySet<string>): string {
  if (/^[\w@%+=:,./-]+$/.test(word)) return word;
  if (variablesIn(word).some((name) => known.has(name))) return `"${word.replace(/["\\`]/g, '\\$&')}"`;
  return `'${word.replaceAll("'", "'\\''")}'`;
}
