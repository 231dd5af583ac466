/** Reads the names that a built module exports from its declaration file. Unlike an import, that also finds the types. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const declaration = /^export (?:declare )?(?:abstract )?(?:type|interface|const|let|function|class) (\w+)/gm;
const list = /^export (?:type )?\{([^}]*)\}/gm;
const everything = /^export (?:type )?\* from '(.+)\.[jt]s'/gm;

/** `module` is a path without its ending. A module that does not exist has no names. */
export function declaredNames(module: string): readonly string[] {
  if (!existsSync(`${module}.d.ts`)) return [];
  const text = readFileSync(`${module}.d.ts`, 'utf8');
  const found = (pattern: RegExp) => [...text.matchAll(pattern)].map(([, first = '']) => first);
  return [
    ...found(declaration),
    ...found(list).flatMap((names) => names.match(/\w+(?=\s*(?:,|$))/g) ?? []),
    ...found(everything).flatMap((path) => declaredNames(join(dirname(module), path))),
  ];
}
