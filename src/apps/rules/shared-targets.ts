/**
 * Finds files that more than one app writes. Each write replaces the other app's content without an error, so
 * operators are warned.
 */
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
      const place = placeOf(target);
      const found = owners.get(place) ?? { target, apps: [] };
      if (!found.apps.includes(name)) found.apps.push(name);
      owners.set(place, found);
    }
  }
  return [...owners.values()].filter(({ apps }) => apps.length > 1);
}

export function isSamePlace(one: string, other: string, placeOf: (target: string) => string): boolean {
  return one === other || (fileNameOf(one) === fileNameOf(other) && placeOf(one) === placeOf(other));
}

function fileNameOf(target: string): string {
  return target.slice(target.lastIndexOf('/') + 1);
}
