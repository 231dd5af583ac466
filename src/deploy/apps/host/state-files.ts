/** Reads and writes the private files in which each app has a part of its state. */
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { orElse, replaceFileDurably, syncDirectory } from '../../../support/files/index.ts';

export function appsIn(directory: string): readonly string[] {
  const names = existsSync(directory) ? readdirSync(directory) : [];
  return names.flatMap((name) => /^(.+)\.json$/.exec(name)?.[1] ?? []);
}

export function readIfThere(path: string): string | null {
  return orElse(() => readFileSync(path, 'utf8'), null, 'ENOENT');
}

export function writePrivately(path: string, text: string): void {
  const made = mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  if (made !== undefined) syncDirectory(dirname(made));
  replaceFileDurably(path, Buffer.from(text), 0o600);
}
