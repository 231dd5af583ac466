/** Stores the apps' notes about system packages, with one private file for each app. */
import { join } from 'node:path';
import type { PackageNote, PackageNotes } from '../../ports.ts';
import { failedFile } from './action-failure.ts';
import { appsIn, readIfThere, writePrivately } from './state-files.ts';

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
