/**
 * The last upload of each source, in the user's cache directory. Its objects are the bases for the deltas of
 * the next upload.
 *
 * A source has one directory, with its manifest, its blocks under their hashes, and a note of their size.
 * Nothing is locked or flushed, because a base is verified when it is read. Whatever goes wrong with the
 * cache costs only bytes, so its errors are not reported.
 */

import { chmodSync, existsSync, lstatSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  blocksOfSource,
  encodeManifest,
  type Manifest,
  manifestBytesMax,
  type ObjectRef,
  readManifest,
} from '../../deploy/rules.ts';
import { isHex } from '../../node/protocol/index.ts';
import { diskOf, hashOf, makeDirectory, orElse } from '../../support/files/index.ts';
import type { Environment } from '../../support/text/index.ts';

const cacheBytesMax = 2 ** 31;
/** A node on the same disk needs the room more than the cache does. */
const freeBytesMin = 2 ** 30;
/** The most disk space that a file needs beyond its content. */
const fileOverheadBytes = 4_096;

export class UploadCache {
  /** The source as it was last uploaded. */
  readonly last: { readonly pin: ObjectRef; readonly manifest: Manifest } | null;
  readonly #directory: string;
  readonly #next: Manifest;
  #roomBytes: number;

  /**
   * `name` identifies a source across its releases, and `next` is about to be uploaded. Null without a usable
   * directory.
   */
  static open({ XDG_CACHE_HOME, HOME }: Environment, name: string, next: Manifest): UploadCache | null {
    const home = [XDG_CACHE_HOME, HOME && join(HOME, '.cache')].find((path) => path?.startsWith('/'));
    if (home === undefined) return null;
    const directory = join(home, 'seedling', 'uploads', hashOf(Buffer.from(name)));
    const open = () =>
      [dirname(directory), directory].every(makePrivate) ? new UploadCache(directory, next) : null;
    return orElse(open, null);
  }

  private constructor(directory: string, next: Manifest) {
    this.#directory = directory;
    this.#next = next;
    const bytes = readCached(join(directory, 'manifest'));
    const read = bytes && readManifest(bytes);
    this.last =
      bytes && read?.ok ? { pin: { sha256: hashOf(bytes), size: bytes.length }, manifest: read.value } : null;
    // Removing the blocks of interrupted uploads, and noting the coming ones, keeps the bound also if this
    // upload is interrupted.
    const files = this.last?.manifest.files ?? [];
    this.#keepOnly({ ...next, files });
    this.#reserve({ ...next, files: [...files, ...next.files] });
    this.#roomBytes = diskOf(directory).freeBytes - freeBytesMin;
  }

  /** Null for an object that is absent or damaged. */
  read(sha256: string): Uint8Array | null {
    const path = join(this.#directory, sha256 === this.last?.pin.sha256 ? 'manifest' : sha256);
    const bytes = readCached(path);
    if (bytes !== null && hashOf(bytes) === sha256) return bytes;
    orElse(() => remove(path), null);
    return null;
  }

  /** Returns whether the block was written. */
  add(sha256: string, bytes: Uint8Array): boolean {
    this.#roomBytes -= bytes.length + fileOverheadBytes;
    return this.#roomBytes > 0 && orElse(() => this.#write(sha256, bytes), null) !== null;
  }

  /**
   * Stores the uploaded source as the base for the next upload. `read` gives the blocks that the leader had
   * already.
   */
  async finish(read: (block: ObjectRef) => Uint8Array): Promise<void> {
    const cached = orElse(() => {
      this.#write('manifest', encodeManifest(this.#next));
      this.#reserve(this.#next);
      return this.#keepOnly(this.#next);
    }, null);
    if (cached === null) return;
    for (const block of blocksOfSource(this.#next).filter(({ sha256 }) => !cached.has(sha256))) {
      if (!orElse(() => this.add(block.sha256, read(block)), false)) return;
      await nextTurn();
    }
  }

  /** Returns the hashes of the blocks that are left. */
  #keepOnly({ files }: Manifest): ReadonlySet<string> {
    const wanted = new Set(files.flatMap(({ blocks }) => blocks));
    const cached = hashesIn(this.#directory);
    for (const sha256 of cached) if (!wanted.has(sha256)) remove(join(this.#directory, sha256));
    return new Set(cached.filter((sha256) => wanted.has(sha256)));
  }

  /**
   * Notes the size of these files, and removes the least recently uploaded other sources that no longer fit.
   */
  #reserve(manifest: Manifest): void {
    let bytes = blocksOfSource(manifest).reduce(
      (sum, { size }) => sum + size + fileOverheadBytes,
      manifestBytesMax,
    );
    this.#write('size', Buffer.from(`${bytes}`));
    const root = dirname(this.#directory);
    const others = hashesIn(root)
      .map((name) => ({ path: join(root, name), usedMs: lstatSync(join(root, name)).mtimeMs }))
      .filter(({ path }) => path !== this.#directory)
      .sort((left, right) => right.usedMs - left.usedMs);
    for (const { path } of others) {
      // A source without a readable size is removed.
      const size = Number(readCached(join(path, 'size'))?.toString());
      if (size > 0 && bytes + size <= cacheBytesMax) bytes += size;
      else remove(path);
    }
  }

  #write(name: string, bytes: Uint8Array): void {
    const path = join(this.#directory, name);
    if (lstatSync(path, { throwIfNoEntry: false })) remove(path);
    writeFileSync(path, bytes, { mode: 0o600, flag: 'wx' });
  }
}

/** False for a link, and below a directory of another user: under `sudo`, HOME may still be the caller's. */
function makePrivate(directory: string): boolean {
  let nearest = directory;
  while (!existsSync(nearest)) nearest = dirname(nearest);
  if (![0, process.geteuid?.()].includes(lstatSync(nearest).uid)) return false;
  makeDirectory(directory, 0o700);
  if (!lstatSync(directory).isDirectory()) return false;
  chmodSync(directory, 0o700);
  return true;
}

function readCached(path: string): Buffer | null {
  return orElse(() => {
    const stats = lstatSync(path);
    return stats.isFile() && stats.size <= manifestBytesMax ? readFileSync(path) : null;
  }, null);
}

const hashesIn = (directory: string) => readdirSync(directory).filter((name) => isHex(name, 32));
const remove = (path: string) => rmSync(path, { recursive: true, force: true });
