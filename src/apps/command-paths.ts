/** The paths that decide what an app's commands do, and which no other user may therefore change. */
import { accessSync, constants, statSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { type AppCommand, type AppDefinition, commandsOf, trustedFilesOf } from './rules/index.ts';

const pathDefault = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const interpreters = /^(?:(?:ba|da|k|z)?sh|env|node|perl|php|python|ruby)[\d.]*$/;

/** `searched` is the `PATH` of commands. */
export function commandPaths(definition: AppDefinition, searched?: string): readonly string[] {
  return [
    ...trustedFilesOf(definition),
    ...commandsOf(definition).flatMap(([, command]) => pathsOf(command, searched || pathDefault)),
  ];
}

/** The program, the places that are searched before it is found, its directory, and the script of an interpreter. */
function pathsOf(
  { command: [program = '', ...words], working_directory }: AppCommand,
  searched: string,
): string[] {
  const places = program.includes('/')
    ? [program]
    : searched.split(':').map((directory) => resolve(working_directory ?? '/', directory, program));
  const found = places.findIndex(isProgram);
  const first = words.findIndex((word) => !word.startsWith('-'));
  const isInline = words.slice(0, first).some((word) => /^-[a-z]*c$/.test(word));
  const hasScript = interpreters.test(basename(program)) && first !== -1 && !isInline;
  const script = resolve(working_directory ?? '/', words[first] ?? '');
  return [
    ...(found === -1 ? places : places.slice(0, found + 1)),
    ...(working_directory === null ? [] : [working_directory]),
    ...(hasScript && (words[first]?.startsWith('/') || isThere(script)) ? [script] : []),
    // The script may come behind the value of an option, or behind a variable of `env`.
    ...(hasScript ? words.filter((word) => word.startsWith('/') && isFile(word)) : []),
  ];
}

function isFile(path: string): boolean {
  return isThere(path) && statSync(path).isFile();
}

function isProgram(path: string): boolean {
  return isThere(path, constants.X_OK) && !statSync(path).isDirectory();
}

function isThere(path: string, access: number = constants.F_OK): boolean {
  try {
    accessSync(path, access);
    return true;
  } catch {
    // Missing, or a word that is no path.
    return false;
  }
}
