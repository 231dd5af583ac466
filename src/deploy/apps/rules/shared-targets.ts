/**
 * Finds files that more than one app writes. Each write replaces the other app's content without an error, so
 * operators are warned.
 */
import { getOrInsert } from '../../../node/protocol/index.ts';
import { isDirectoryTarget, someFileOf } from './app-sources.ts';
import type { AppDefinition } from './app-types.ts';

export interface SharedTarget {
  readonly target: string;
  /** In the order given. */
  readonly apps: readonly string[];
}

/** `placeOf` gives one name to a file, whatever links lead to it. */
export function sharedTargets(
  definitions: readonly AppDefinition[],
  placeOf: (target: string) => string,
): readonly SharedTarget[] {
  const owners = new Map<string, { readonly target: string; readonly apps: string[] }>();
  const namesakes = new Map<string, number>();
  for (const { target } of definitions.flatMap(({ render }) => render))
    namesakes.set(fileNameOf(target), (namesakes.get(fileNameOf(target)) ?? 0) + 1);
  for (const { name, render } of definitions) {
    for (const { target } of render) {
      // Every status runs this, and `placeOf` asks the file system. It follows links to directories only.
      if (namesakes.get(fileNameOf(target)) === 1) continue;
      const found = getOrInsert(owners, placeOf(target), () => ({ target, apps: [] }));
      if (!found.apps.includes(name)) found.apps.push(name);
    }
  }
  return [...owners.values()].filter(({ apps }) => apps.length > 1);
}

export function isSamePlace(one: string, other: string, placeOf: (target: string) => string): boolean {
  return one === other || (fileNameOf(one) === fileNameOf(other) && placeOf(one) === placeOf(other));
}

/**
 * Whether `target` is the directory of a source, or lies below it. False when `directory` is the target of a
 * file.
 */
export function isWithin(target: string, directory: string, placeOf: (target: string) => string): boolean {
  if (!isDirectoryTarget(directory)) return false;
  const real = placeOf(someFileOf(directory)).replace(/[^/]*$/, '');
  return `${target}/`.startsWith(directory) || `${placeOf(someFileOf(target))}/`.startsWith(real);
}

// g[impl copies.directory]
/** The targets that lie in a directory of another app. */
export function nestedTargets(definitions: readonly AppDefinition[], placeOf: (target: string) => string) {
  const all = definitions.flatMap(({ name: app, render }) => render.map(({ target }) => ({ app, target })));
  return all
    .filter(({ target }) => isDirectoryTarget(target))
    .flatMap((outer) =>
      all
        .filter(({ app, target }) => app !== outer.app && isWithin(target, outer.target, placeOf))
        .map((inner) => ({ outer, inner })),
    );
}

export function fileNameOf(target: string): string {
  return target.slice(target.lastIndexOf('/') + 1);
}

/** The parent directory without a trailing `/`. The root directory is the empty string. */
export function directoryOf(target: string): string {
  return target.slice(0, Math.max(0, target.lastIndexOf('/')));
}

/** The nearest first, and without the root directory. For a directory target, the first is that directory. */
export function directoriesAbove(target: string): string[] {
  const directories: string[] = [];
  for (let path = directoryOf(target); path !== ''; path = directoryOf(path)) directories.push(path);
  return directories;
}

export function directoriesAboveAll(targets: readonly string[]): ReadonlySet<string> {
  const directories = new Set<string>();
  for (const target of targets)
    for (let path = directoryOf(target); path !== '' && !directories.has(path); path = directoryOf(path))
      directories.add(path);
  return directories;
}
