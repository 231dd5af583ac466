/** Reads the names that a built module exports from its declaration file. Unlike an import, that also finds the types. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export const declaration =
  /^export (?:declare )?(?:abstract )?(?:type|interface|const|let|function|class) (\w+)/gm;
const list = /^export (?:type )?\{([^}]*)\}/gm;
const everything = /^export (?:type )?\* from '(.+)\.[jt]s'/gm;

/**
 * A module that does not exist has no names.
 *
 * @param {string} module a path without its ending
 * @returns {readonly string[]}
 */
export function declaredNames(module) {
  if (!existsSync(`${module}.d.ts`)) return [];
  const text = readFileSync(`${module}.d.ts`, 'utf8');
  const found = (/** @type {RegExp} */ pattern) => [...text.matchAll(pattern)].map(([, first = '']) => first);
  return [
    ...found(declaration),
    ...found(list).flatMap((names) => names.match(/\w+(?=\s*(?:,|$))/g) ?? []),
    ...found(everything).flatMap((path) => declaredNames(join(dirname(module), path))),
  ];
}
