/**
 * Copies changes made by others before the node overwrites a file of an app. The copies are in
 * `overwritten/APP` of the data directory, named after time and file. `overwritten/.APP` lists the targets at
 * which a carried file has replaced the site's content. That may be a service's data, so those copies have
 * further rules.
 */
import { appendFileSync, existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { type FileHandle, mkdir, open, readFile, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { diskOf, hashOf, replaceFileDurably, syncDirectory } from '../../../support/files/index.ts';
import { isBinary } from '../../../support/text/index.ts';
import { type CopySecrets, copyWithoutSecrets } from './secret-bytes.ts';

const keptFilesDirectoryName = 'overwritten';
const keptPerAppMax = 32;
const setAsideMs = 30 * 86_400_000;
export const setAsideBytesMax = 2_147_483_648;
/** Secrets are searched for in memory. A larger content is stored as it is, and no request returns it. */
const searchedBytesMax = 8_388_608;
/**
 * In the name of a binary copy that may have a secret, and that no request returns. No other name has a `+`.
 */
const secretTag = 'secret+';
const freeBytesMin = 200 * 1_048_576;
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
  /** Known for the target of a carried file. */
  readonly target?: string;
}

export class KeptFiles {
  readonly #directory: string;
  readonly #now: () => number;

  constructor(dataDirectory: string, now: () => number) {
    this.#directory = join(dataDirectory, keptFilesDirectoryName);
    this.#now = now;
  }

  /**
   * On the disk, mode 0600 and without secrets, when it resolves. Returns its path. Throws what the file
   * system throws.
   */
  async keep(app: string, target: string, bytes: Buffer, secrets: CopySecrets): Promise<string> {
    const path = this.#newPath(app, endingOf(target));
    await writePrivately(path, (file) => file.writeFile(copyWithoutSecrets(bytes, secrets)));
    syncDirectory(dirname(path));
    this.tidy(app);
    return path;
  }

  // g[impl copies.set-aside]
  /**
   * As `keep`, for the content that a carried file replaces, which `read` gives part by part. Call `tidy`
   * after the last file. Binary content keeps its secrets, because a cut would destroy a database. `secrets`
   * null: they are unknown, and nothing is hidden.
   */
  async setAside(
    app: string,
    target: string,
    read: (take: (bytes: Uint8Array) => Promise<void>) => Promise<void>,
    secrets: CopySecrets | null,
  ): Promise<string> {
    // A copy that a crash has cut short must not count as the path's first content.
    const unfinished = join(this.#directory, app, '.unfinished');
    let keepsSecrets = false;
    await writePrivately(unfinished, async (file) => {
      const held: Buffer[] = [];
      let size = 0;
      await read(async (bytes) => {
        held.push(Buffer.from(bytes));
        size += bytes.length;
        if (size > searchedBytesMax) for (const part of held.splice(0)) await file.writeFile(part);
      });
      if (size > searchedBytesMax) return;
      const content = Buffer.concat(held);
      const hidden = secrets === null ? content : copyWithoutSecrets(content, secrets);
      keepsSecrets = (secrets === null || !hidden.equals(content)) && isBinary(content);
      await file.writeFile(keepsSecrets ? content : hidden);
    });
    // One synchronous step, so that `tidy` sees the line together with its copy.
    const path = this.#newPath(app, endingOf(target, keepsSecrets ? secretTag : ''));
    const list = this.#listPath(app);
    const isFirst = !existsSync(list);
    appendFileSync(list, `\n${target}`, { mode: 0o600, flush: true });
    if (isFirst) for (const made of [list, this.#directory]) syncDirectory(dirname(made));
    renameSync(unfinished, path);
    syncDirectory(dirname(path));
    return path;
  }

  /** `besides`: further bytes that are about to be written to the same disk. */
  hasRoomFor(size: number, besides: number): boolean {
    if (size <= searchedBytesMax) return true;
    const directory = existsSync(this.#directory) ? this.#directory : dirname(this.#directory);
    return size <= setAsideBytesMax && diskOf(directory).freeBytes - size - besides >= freeBytesMin;
  }

  // g[impl copies.set-aside]
  /**
   * Deletes the copies that have expired. Returns the targets whose content was set aside in the last 30
   * days, newest first.
   */
  tidy(app: string): readonly string[] {
    const copies = this.#copies(app);
    const recent = new Map<string, { readonly newest: string; readonly first: string }>();
    for (const { target, at, name } of copies)
      if (target !== undefined && this.#now() - Date.parse(at) < setAsideMs)
        recent.set(target, { newest: name, ...recent.get(target), first: name });
    const spared = new Set([...recent.values()].flatMap(({ newest, first }) => [newest, first]));
    const expired = new Set(copies.slice(keptPerAppMax).filter(({ name }) => !spared.has(name)));
    for (const { path } of expired) rmSync(path, { force: true });
    if ([...expired].some(({ target }) => target !== undefined)) {
      const targets = new Set(copies.flatMap((copy) => (expired.has(copy) ? [] : (copy.target ?? []))));
      replaceFileDurably(this.#listPath(app), Buffer.from([...targets].join('\n')), 0o600);
    }
    return [...recent.keys()];
  }

  /** As `tidy`, for each app that has set content aside. A removed app has no task that would call that. */
  tidyAll(): void {
    for (const name of existsSync(this.#directory) ? readdirSync(this.#directory) : [])
      if (name.startsWith('.')) this.tidy(name.slice(1));
  }

  /** Newest first. */
  async list(app: string): Promise<readonly KeptFile[]> {
    return this.#copies(app).map((copy) => ({ ...copy, bytes: statSync(copy.path).size }));
  }

  /**
   * The content of a kept copy; null when the app has no copy with this name, or that copy may hold secrets.
   */
  async read(app: string, name: string): Promise<Buffer | null> {
    const found = (await this.list(app)).find((file) => file.name === name);
    const isUnsearched = found?.target !== undefined && found.bytes > searchedBytesMax;
    return found === undefined || isUnsearched || name.includes(secretTag) ? null : readFile(found.path);
  }

  /** Newest first. */
  #copies(app: string): readonly Omit<KeptFile, 'bytes'>[] {
    const [directory, list] = [join(this.#directory, app), this.#listPath(app)];
    if (!existsSync(directory)) return [];
    const listed = existsSync(list) ? readFileSync(list, 'utf8').split('\n') : [];
    const targets = new Map(listed.map((target) => [endingOf(target), target]));
    return readdirSync(directory)
      .sort()
      .reverse()
      .flatMap((name) => {
        const [, at, mark] = /^([^_]+Z)_([0-9a-f]{8})_/.exec(name) ?? [];
        if (at === undefined || mark === undefined) return [];
        const target = targets.get(name.slice(at.length).replace(secretTag, ''));
        return { name, at, mark, path: join(directory, name), ...(target !== undefined && { target }) };
      });
  }

  #newPath(app: string, ending: string, ms = this.#now()): string {
    const path = join(this.#directory, app, new Date(ms).toISOString() + ending);
    return existsSync(path) ? this.#newPath(app, ending, ms + 1) : path;
  }

  #listPath(app: string): string {
    return join(this.#directory, `.${app}`);
  }
}

async function writePrivately(path: string, fill: (file: FileHandle) => Promise<void>): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await using file = await open(path, 'w', 0o600);
  try {
    await fill(file);
    await file.sync();
  } catch (error) {
    await rm(path, { force: true });
    throw error;
  }
}

/** The name of a copy after its time. */
function endingOf(target: string, tag = ''): string {
  const own = basename(target).replace(/[^A-Za-z0-9._-]/g, '_');
  return `_${markOf(target)}_${tag}${own.slice(-nameCharactersMax)}`;
}

export function markOf(target: string): string {
  return hashOf(target).slice(0, 8);
}
