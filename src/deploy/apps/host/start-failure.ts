/** Explains to operators why a command could not start. */
import { existsSync, statSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { errorText, printable } from '../../../node/protocol/index.ts';
import { errorCode, orElse } from '../../../support/files/index.ts';
import type { HookRun, HookStartFailure } from '../../ports.ts';
import { hookRunIdPattern, hookStartBytesMax, hookStartStringBytesMax } from '../rules/index.ts';
import type { Variables } from './hook-environment.ts';

const shownCharactersMax = 256;

/** What is wrong with a run before the system is asked; null when nothing is. */
export function refuseRun(run: HookRun, environment: Variables): HookStartFailure | null {
  const { command } = run;
  if (command[0] === undefined || command[0] === '')
    return { kind: 'bad_command', message: 'the command is empty: name a program' };
  if (!hookRunIdPattern.test(run.id))
    return { kind: 'bad_command', message: `${show(run.id)} is no id of a run` };
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
  const strings = [...command, ...variables, run.workingDirectory ?? ''];
  if (strings.some((text) => text.includes('\0')))
    return { kind: 'bad_command', message: 'the command, its environment or its directory holds a NUL' };
  return tooBig(strings);
}

/** A reason of the system, as Node reports it. */
export function startFailure(error: unknown, run: HookRun, searchPath?: string): HookStartFailure {
  const code = errorCode(error);
  const program = show(run.command[0] ?? '');
  const directory = run.workingDirectory;
  if (['ENOENT', 'ENOTDIR', 'EACCES'].includes(code) && directory !== null && !isDirectory(directory)) {
    const message = `the working directory ${show(directory)} does not exist, or is closed to the node`;
    return { kind: 'bad_directory', message };
  }
  // The system also says "permission denied" of a missing program, when a directory of PATH is closed to the
  // node.
  switch (code === 'EACCES' && isMissingFrom(searchPath, run) ? 'ENOENT' : code) {
    case 'ENOENT':
    case 'ENOTDIR':
      return { kind: 'not_found', message: notFound(run.command[0] ?? '', program) };
    case 'EACCES':
    case 'EPERM':
    case 'ENOEXEC':
      return {
        kind: 'not_permitted',
        message: `${program} is not executable for the node: check its mode (chmod +x) and owner`,
      };
    case 'E2BIG':
      return {
        kind: 'too_big',
        message: `${program} cannot be started: its arguments and environment are more than this system takes, raise the stack limit (ulimit -s)`,
      };
    case 'EAGAIN':
    case 'ENOMEM':
    case 'EMFILE':
    case 'ENFILE':
      return {
        kind: 'no_resources',
        message: `${program} cannot be started: the system has no process, memory or file left (${code})`,
      };
    default: {
      const reason = errorText(error);
      return { kind: 'other', message: `${program} cannot be started: ${show(reason)}` };
    }
  }
}

/**
 * For a run that another program starts, which would report a missing program or directory only by an exit
 * code.
 */
export function missingPart(run: HookRun, searchPath?: string): HookStartFailure | null {
  const [program = ''] = run.command;
  const isThere = program.includes('/') ? existsSync(program) : !isMissingFrom(searchPath, run);
  if (isThere && isDirectory(run.workingDirectory ?? '/')) return null;
  return startFailure(Object.assign(new Error('missing'), { code: 'ENOENT' }), run);
}

function isMissingFrom(
  searchPath: string | undefined,
  { command: [name = ''], workingDirectory }: HookRun,
): boolean {
  if (searchPath === undefined || name.includes('/')) return false;
  return !searchPath
    .split(delimiter)
    .some((entry) => existsSync(resolve(workingDirectory ?? '/', entry, name)));
}

function notFound(path: string, program: string): string {
  if (!path.includes('/')) return `there is no program ${program} in PATH: name it with its full path`;
  return existsSync(path)
    ? `${program} cannot be started: the interpreter its first line names does not exist`
    : `there is no program ${program}`;
}

function tooBig(strings: readonly string[]): HookStartFailure | null {
  const sizes = strings.map((text) => Buffer.byteLength(text));
  // A pointer of 8 bytes and a NUL for each: as the kernel counts.
  const bytes = sizes.reduce((sum, size) => sum + size + 9, 0);
  if (bytes <= hookStartBytesMax && sizes.every((size) => size <= hookStartStringBytesMax)) return null;
  return {
    kind: 'too_big',
    message: `arguments and environment have ${bytes} bytes: at most ${hookStartBytesMax} in all, ${hookStartStringBytesMax} in one. Shorten the app's values, or divide them among several apps`,
  };
}

function isDirectory(path: string): boolean {
  return orElse(() => statSync(path).isDirectory(), false);
}

function show(text: string): string {
  return printable(text, shownCharactersMax);
}
