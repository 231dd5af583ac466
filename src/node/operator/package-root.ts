/**
 * Finds the directory in which the package is installed. It searches upwards from this file, because the
 * source files and the compiled files are at different depths below that directory.
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

let known: string | null = null;
let version: string | null = null;

export function packageRoot(): string {
  known ??= find(import.meta.dirname);
  return known;
}

/** Returns the version in this package's `package.json`. The file is read only once. */
export function packageVersion(): string {
  version ??= (
    JSON.parse(readFileSync(join(packageRoot(), 'package.json'), 'utf8')) as { readonly version: string }
  ).version;
  return version;
}

function find(directory: string): string {
  if (existsSync(join(directory, 'package.json'))) return directory;
  const parent = dirname(directory);
  if (parent === directory) throw new Error('the package has no package.json: install it again');
  return find(parent);
}
