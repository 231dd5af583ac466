/**
 * Which earlier source, and which of its blocks, probably resemble a new one. A wrong guess costs only bytes.
 */
import { groupedBy } from '../../../node/protocol/index.ts';
import type { BaseCandidates } from './block-sketch.ts';
import { basesMax } from './file-frames.ts';
import { blocksOfFile, fileBlockBytes, type Manifest, type ObjectRef, type SourceFile } from './manifest.ts';
import type { AppSource } from './source-pins.ts';

/**
 * A new path is compared with this many earlier paths before it, and after it, in the order of `fromName`.
 */
const neighboursMax = 32;

// g[impl transfer.bases]
/**
 * The source with the most similar path, if possible of the same app. `held`: the most recently named first.
 */
export function predecessorOf(source: AppSource, held: readonly AppSource[]): AppSource | undefined {
  const rank = ({ app, path }: AppSource) => (app === source.app ? 3 : 0) + likeness(path, source.path);
  return held
    .filter(({ sha256 }) => sha256 !== source.sha256)
    .sort((left, right) => rank(right) - rank(left))[0];
}

// g[impl transfer.bases]
/** Returns a function that gives the possible bases for a block of `next`. */
export function basesBetween(earlier: Manifest, next: Manifest): (sha256: string) => BaseCandidates {
  const earlierFilesOf = pairFiles(earlier, next);
  const files = new Map(next.files.flatMap((file) => file.blocks.map((sha256) => [sha256, file])));
  return (sha256) => {
    const file = files.get(sha256);
    if (file === undefined) return { guesses: [], searchable: [] };
    const olds = earlierFilesOf(file).map((old) => ({ size: old.size, blocks: blocksOfFile(old) }));
    const guesses = olds
      .flatMap(({ blocks, size }) => blocksNear(blocks, file.blocks.indexOf(sha256), file.size - size))
      .slice(0, basesMax);
    const all = olds.flatMap(({ blocks }) => blocks);
    if (all.length <= basesMax) return { guesses: all, searchable: [] };
    return { guesses, searchable: file.blocks.length > 1 ? all : [] };
  };
}

/**
 * A file follows the file with its path. A new path follows the most similar files of the first kind of
 * relatives that it has.
 */
function pairFiles(earlier: Manifest, next: Manifest): (file: SourceFile) => readonly SourceFile[] {
  const byPath = new Map(earlier.files.map((file) => [file.path, file]));
  const staying = new Set(next.files.map(({ path }) => path));
  const filled = earlier.files.filter(({ size }) => size > 0);
  const dropped = filled.filter(({ path }) => !staying.has(path));
  const kinds = [
    relativesBy(filled, (path) => withoutVersions(directoryOf(path)) + nameOf(path)),
    relativesBy(dropped, (path) => directoryOf(path) + extensionOf(path)),
    relativesBy(dropped, (path) => withoutVersions(directoryOf(path)) + extensionOf(path)),
    relativesBy(dropped, nameOf),
  ];
  return (file) => {
    const same = byPath.get(file.path);
    if (same !== undefined) return [same];
    const relatives = kinds.find((relativesOf) => relativesOf(file).length > 0)?.(file) ?? [];
    const ends = relatives.map((old) => sharedLastNames(old.path, file.path));
    const longest = Math.max(...ends);
    return relatives
      .filter((_, index) => ends[index] === longest)
      .map((old) => ({ old, words: likeness(old.path, file.path), gap: Math.abs(old.size - file.size) }))
      .sort((left, right) => right.words - left.words || left.gap - right.gap)
      .slice(0, basesMax)
      .map(({ old }) => old);
  };
}

/**
 * Returns a function that gives a file's nearest neighbours among those of `files` with the same key. Most
 * releases never call it.
 */
function relativesBy(files: readonly SourceFile[], keyOf: (path: string) => string) {
  const entryOf = (file: SourceFile) => ({ file, order: fromName(file.path).join('/') });
  let families: ReadonlyMap<string, readonly SourceFile[]> | undefined;
  const sorted = new Map<string, readonly ReturnType<typeof entryOf>[]>();
  return (file: SourceFile): readonly SourceFile[] => {
    families ??= groupedBy(files, ({ path }) => keyOf(path));
    const [key, { order }] = [keyOf(file.path), entryOf(file)];
    const family =
      sorted.get(key) ??
      (families.get(key) ?? []).map(entryOf).sort((left, right) => (left.order < right.order ? -1 : 1));
    sorted.set(key, family);
    const place = family.findLastIndex((old) => old.order < order) + 1;
    return family.slice(Math.max(0, place - neighboursMax), place + neighboursMax).map((old) => old.file);
  };
}

/**
 * The old block at `index`, and its two neighbours. If the file's size changed by more than a block, the two
 * blocks at the same distance from the file's end replace the neighbours.
 */
function blocksNear(old: readonly ObjectRef[], index: number, grownBytes: number): readonly ObjectRef[] {
  const fromEnd = Math.floor(index - grownBytes / fileBlockBytes);
  const others = Math.abs(grownBytes) > fileBlockBytes ? [fromEnd, fromEnd + 1] : [index - 1, index + 1];
  return old.filter((_, place) => place === index || others.includes(place));
}

const directoryOf = (path: string) => path.slice(0, path.lastIndexOf('/') + 1);
const nameOf = (path: string) => path.slice(path.lastIndexOf('/') + 1);
/** A numeric suffix, as in `till-1.2`, does not count. */
const extensionOf = (path: string) => /\.[a-z][a-z\d]*$/i.exec(path)?.[0] ?? '';
/**
 * Cuts each name at its first word with a digit, which is mostly a version or a hash:
 * `vite@5.4.1_less@4.2.0/` becomes `vite@/`.
 */
const withoutVersions = (directory: string) => directory.replace(/(?<![a-z])[a-z]*\d[^/]*/gi, '');
/** The names of a path, the file's own first. A renamed directory leaves the start of this list unchanged. */
const fromName = (path: string) => path.split('/').reverse();

function sharedLastNames(left: string, right: string): number {
  const others = fromName(right);
  return [...fromName(left), ''].findIndex((name, index) => name !== others[index]);
}

/**
 * The share of common words, and more for equal paths. Numbers do not count, because they are mostly
 * versions.
 */
function likeness(left: string, right: string): number {
  if (left === right) return 2;
  const wordsOf = (path: string) => new Set(path.match(/\p{L}[\p{L}\d]*/gu));
  const all = wordsOf(`${left} ${right}`).size;
  return (wordsOf(left).size + wordsOf(right).size - all) / Math.max(1, all);
}
