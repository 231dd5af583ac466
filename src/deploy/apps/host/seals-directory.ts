/** Stores the seals of the apps' files, with one private file for each app. */
import { join } from 'node:path';
import type { AppFileRow, FileSeals } from '../../ports.ts';
import { readIfThere, writePrivately } from './state-files.ts';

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
