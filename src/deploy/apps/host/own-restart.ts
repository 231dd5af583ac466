/**
 * Commands that have the service manager restart this node: they end the node, and would do so again at each
 * try.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { orElse, readBytesUpTo } from '../../../support/files/index.ts';
import { shareOf } from './shares.ts';

/** The name of the unit in Grove's package and documentation. */
const usualUnit = 'seedlingd';
const managers = /^(?:.*\/)?(?:systemctl|service|rc-service)$/;
const restartActions = /^(?:restart|try-restart|reload-or-restart|force-reload)$/;

/**
 * Whether a command restarts one of the units, in its own words or in a script that it names. Checks each
 * command of a shell script. `units` are names without `.service`, and `path` is where programs are looked
 * for.
 */
export function restartsOneOf(units: readonly string[], command: readonly string[], path: string): boolean {
  return restarts(units, command.join(' ')) || scriptsOf(command, path).some((text) => restarts(units, text));
}

/** A script is short. Binary programs have no such lines. */
const scriptBytesMax = 65_536;

function scriptsOf([program = '', ...words]: readonly string[], path: string): readonly string[] {
  const found = program.includes('/')
    ? [program]
    : path
        .split(':')
        .filter(Boolean)
        .map((directory) => join(directory, program));
  return [...found, ...words.filter((word) => word.startsWith('/'))].flatMap((file) => {
    // The word may be a target.
    if (shareOf(file) !== null) return [];
    const text = orElse(() => Buffer.from(readBytesUpTo(file, scriptBytesMax)).toString('latin1'), '');
    return text.startsWith('#!') ? [text.replace(/^\s*#.*$/gm, '')] : [];
  });
}

function restarts(units: readonly string[], text: string): boolean {
  return text
    .split(/[;&|\n]/)
    .map((part) => part.split(/[\s'"]+/).map((word) => word.replace(/\.service$/, '')))
    .some(
      (words) =>
        words.some((word) => managers.test(word)) &&
        words.some((word) => restartActions.test(word)) &&
        words.some((word) => units.includes(word)),
    );
}

/** The unit that systemd runs this process in, and the usual one. */
export function ownUnits(): readonly string[] {
  // Only Linux has this file.
  const groups = orElse(() => readFileSync('/proc/self/cgroup', 'utf8'), '');
  const names = [...groups.matchAll(/([^/\n]+)\.service$/gm)].map(([, name = '']) => name);
  return [usualUnit, ...names];
}
