/**
 * Files that import each other, directly or over others, can only be understood together. Types count as
 * well.
 */
import { posix } from 'node:path';
import { importsOf } from './imports.ts';
import { codeFiles, type Finding, type Tree } from './tree.ts';

export function checkCircles(tree: Tree): readonly Finding[] {
  const imports = new Map(codeFiles(tree).map(([path, text]) => [path, localImports(path, text)]));
  const findings: Finding[] = [];
  const finished = new Set<string>();

  /** `way` lists the import chain that leads to this file. */
  function follow(path: string, way: readonly string[]): void {
    const from = way.indexOf(path);
    if (from >= 0) findings.push(`${path}:1 imports itself: ${[...way.slice(from), path].join(' → ')}`);
    if (from >= 0 || finished.has(path)) return;
    for (const target of imports.get(path) ?? []) follow(target, [...way, path]);
    finished.add(path);
  }

  for (const path of imports.keys()) follow(path, []);
  return findings;
}

export function localImports(path: string, text: string): readonly string[] {
  const targets = importsOf(path, text)
    .filter(({ specifier }) => specifier.startsWith('.'))
    .map(({ specifier }) => posix.normalize(posix.join(posix.dirname(path), specifier)));
  return [...new Set(targets)];
}
