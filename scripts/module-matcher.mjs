/** Selects modules for the bundler by their paths. */
import { globSync, realpathSync } from 'node:fs';
import { join, resolve } from 'node:path';

const root = join(import.meta.dirname, '..');

/**
 * A test of the bundler's module ids. Throws for a pattern that matches no file: after a folder has moved,
 * the bundles would otherwise change unnoticed.
 *
 * @param {string[]} patterns globs, from the folder of the project
 */
export function matcherOf(...patterns) {
  const files = patterns.flatMap((pattern) => {
    const found = globSync(pattern, { cwd: root });
    if (found.length === 0) throw new Error(`no file matches the build's pattern ${pattern}`);
    return found.map((file) => realpathSync(join(root, file)));
  });
  const known = new Set(files);
  return (/** @type {string} */ id) => known.has(resolve(id));
}
