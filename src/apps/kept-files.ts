/**
 * Copies changes made by others before the node overwrites a file of an app. The copies are in `overwritten/APP` of
 * the data directory, named after time and file. The newest of each app are kept.
 */
import { createHash } from 'node:crypto';
import { mkdir, open, readdir, readFile, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { isCode, syncDirectory } from '../files/index.ts';
import { type CopySecrets, copyWithoutSecrets } from './secret-bytes.ts';

export const keptFilesDirectoryName = 'overwritten';
const keptPerAppMax = 32;
/** Of the file's own name: the whole must fit a file system's 255 bytes. */
const nameCharactersMax = 100;

export interface KeptFile {
  /** The file name of the copy, which `apps overwritten APP NAME` takes. */
  readonly name: string;
  /** When it was overwritten, RFC 3339 UTC. */
  readonly at: string;
  readonly path: string;
  readonly bytes: number;
  /** A digest of the target's path, to tell which file it was. */
  readonly mark: string;
}

export class KeptFiles {
  readonly #directory: string;
  readonly #now: () => number;

  constructor(dataDirectory: string, now: () => number) {
    this.#directory = join(dataDirectory, keptFilesDirectoryName);
    this.#now = now;
  }

  // i[impl app.overwritten]
  /** On the disk, mode 0600 and without secrets, when it resolves. Returns its path. Throws what the file system throws. */
  async keep(app: string, target: string, bytes: Buffer, secrets: CopySecrets): Promise<string> {
    const directory = join(this.#directory, app);
    await mkdir(directory, { recursive: true, mode: 0o700 });
    const at = new Date(this.#now()).toISOString();
    const own = basename(target)
      .replace(/[^A-Za-z0-9._-]/g, '_')
      .slice(-nameCharactersMax);
    const path = join(directory, `${at}_${markOf(target)}_${own}`);
    const file = await open(path, 'w', 0o600);
    try {
      await file.writeFile(copyWithoutSecrets(bytes, secrets));
      await file.sync();
    } catch (error) {
      await rm(path, { force: true });
      throw error;
    } finally {
      await file.close();
    }
    syncDirectory(directory);
    for (const old of (await this.list(app)).slice(keptPerAppMax)) await rm(old.path, { force: true });
    return path;
  }

  /** Newest first. */
  async list(app: string): Promise<readonly KeptFile[]> {
    const directory = join(this.#directory, app);
    const names = await readdir(directory).catch((error: unknown) => {
      if (isCode(error, 'ENOENT')) return [];
      throw error;
    });
    const kept = names.flatMap((name) => {
      const [, at, mark] = /^([^_]+Z)_([0-9a-f]{8})_/.exec(name) ?? [];
      return at === undefined || mark === undefined ? [] : [{ name, at, mark, path: join(directory, name) }];
    });
    const sized = kept.map(async (file) => ({ ...file, bytes: (await stat(file.path)).size }));
    return (await Promise.all(sized)).sort((left, right) => (left.name < right.name ? 1 : -1));
  }

  /** The content of a kept copy; null when the app has no copy with this name. */
  async read(app: string, name: string): Promise<Buffer | null> {
    const found = (await this.list(app)).find((file) => file.name === name);
    return found === undefined ? null : readFile(found.path);
  }
}

export function markOf(target: string): string {
  return createHash('sha256').update(target).digest('hex').slice(0, 8);
}
