/** Reads and writes the private files in which each app has a part of its state. */
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { orElse, replaceFileDurably, syncDirectory } from '../../../support/files/index.ts';
import type { AppFileRow, FileSeals, PackageNote, PackageNotes } from '../../ports.ts';
import { failedFile } from './action-failure.ts';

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

/** For each app, the seals of the files that it has written, by which an edit by hand is noticed. */
export function openSeals(directory: string): FileSeals {
  const pathOf = (app: string) => join(directory, `${app}.json`);
  const files = (app: string) => JSON.parse(readIfThere(pathOf(app)) ?? '[]') as readonly AppFileRow[];
  return {
    files,
    saveFile(app, file) {
      const before = files(app);
      const known = before.find(({ target }) => target === file.target);
      if (known?.seal === file.seal && known.madeFrom === file.madeFrom) return;
      writePrivately(pathOf(app), JSON.stringify([...before.filter((other) => other !== known), file]));
    },
  };
}

/** Stores one file for each app, with the state of the system packages before the app's change. */
export function openPackageNotes(directory: string): PackageNotes {
  const pathOf = (app: string) => join(directory, `${app}.json`);
  return {
    apps: () => appsIn(directory),
    read(app) {
      try {
        return { ok: true, result: JSON.parse(readIfThere(pathOf(app)) ?? '{}') as PackageNote };
      } catch (error) {
        return failedFile(error, 'read', pathOf(app));
      }
    },
    write(app, note) {
      try {
        writePrivately(pathOf(app), JSON.stringify(note));
        return { ok: true, result: null };
      } catch (error) {
        return failedFile(error, 'written', pathOf(app));
      }
    },
  };
}
