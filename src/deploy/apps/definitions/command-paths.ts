/** The paths that decide what an app's commands do, and which no other user may therefore change. */
import { accessSync, constants, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { orElse } from '../../../support/files/index.ts';
import {
  type AppCommand,
  type AppDefinition,
  commandsOf,
  scriptWords,
  searchPathDefault,
  trustedFilesOf,
} from '../rules/index.ts';

/** The paths that the app's own user relies on. `searched` is the `PATH` of commands. */
export function commandPaths(definition: AppDefinition, searched?: string): readonly string[] {
  const own = commandsOf(definition).filter(([, { user = definition.user }]) => user === definition.user);
  return [...trustedFilesOf(definition), ...own.flatMap(([, command]) => pathsOfCommand(command, searched))];
}

/**
 * The program, the places that are searched before it is found, its directory, and the script of an
 * interpreter.
 */
export function pathsOfCommand(command: AppCommand, searched?: string): readonly string[] {
  const { working_directory } = command;
  const [program = ''] = command.command;
  const places = program.includes('/')
    ? [program]
    : (searched || searchPathDefault)
        .split(':')
        .map((directory) => resolve(working_directory ?? '/', directory, program));
  const found = places.findIndex((path) => isThere(path, constants.X_OK) && !statSync(path).isDirectory());
  const words = scriptWords(command);
  const [first] = words;
  const script = resolve(working_directory ?? '/', first ?? '');
  return [
    ...(found === -1 ? places : places.slice(0, found + 1)),
    ...(working_directory === null ? [] : [working_directory]),
    ...(first !== undefined && (first.startsWith('/') || isThere(script)) ? [script] : []),
    ...words.filter((word) => word.startsWith('/') && isThere(word) && statSync(word).isFile()),
  ];
}

function isThere(path: string, access: number = constants.F_OK): boolean {
  // An error means a missing path, or a word that is no path.
  return orElse(() => accessSync(path, access), null) !== null;
}
