/** Which earlier source, and which of its blocks, probably resemble a new one. A wrong guess costs only bytes. */
import { basesMax } from './file-frames.ts';
import { blockBytes, blocksOfFile, type Manifest, type ObjectRef, type SourceFile } from './manifest.ts';
import type { AppSource } from './source-pins.ts';

/** A new name is compared with so many dropped names before it, and after it, in sorted order. */
const neighboursMax = 32;

// g[impl transfer.bases]
/** The source with the most similar path, if possible of the same app. `held`: the most recently named first. */
export function predecessorOf(source: AppSource, held: readonly AppSource[]): AppSource | undefined {
  const rank = ({ app, path }: AppSource) => (app === source.app ? 3 : 0) + likeness(path, source.path);
  return held
    .filter(({ sha256 }) => sha256 !== source.sha256)
    .sort((left, right) => rank(right) - rank(left))[0];
}

// g[impl transfer.bases]
/** Returns a function that gives the bases for a block of `next`. */
export function basesBetween(earlier: Manifest, next: Manifest): (sha256: string) => readonly ObjectRef[] {
  const earlierFilesOf = pairFiles(earlier, next);
  const files = new Map(next.files.flatMap((file) => file.blocks.map((sha256) => [sha256, file])));
  return (sha256) => {
    const file = files.get(sha256);
    if (file === undefined) return [];
    return earlierFilesOf(file)
      .flatMap((old) => blocksNear(old, file.blocks.indexOf(sha256), file.size - old.size))
      .slice(0, basesMax);
  };
}

/** A file follows the file with its path. A new path follows the most similar dropped files of its directory and type. */
function pairFiles(earlier: Manifest, next: Manifest): (file: SourceFile) => readonly SourceFile[] {
  const byPath = new Map(earlier.files.map((file) => [file.path, file]));
  const staying = new Set(next.files.map(({ path }) => path));
  const dropped = new Map<string, SourceFile[]>();
  for (const file of earlier.files.filter(({ path, size }) => size > 0 && !staying.has(path))) {
    const family = dropped.get(familyOf(file)) ?? [];
    family.push(file);
    dropped.set(familyOf(file), family);
  }
  return (file) => {
    const same = byPath.get(file.path);
    if (same !== undefined) return [same];
    const family = dropped.get(familyOf(file)) ?? [];
    const place = family.findLastIndex(({ path }) => path < file.path) + 1;
    return family
      .slice(Math.max(0, place - neighboursMax), place + neighboursMax)
      .map((old) => ({ old, words: likeness(old.path, file.path), gap: Math.abs(old.size - file.size) }))
      .sort((left, right) => right.words - left.words || left.gap - right.gap)
      .slice(0, basesMax)
      .map(({ old }) => old);
  };
}

/**
 * The old block at `index`, and its two neighbours. If the file's size changed by more than a block, the two
 * blocks at the same distance from the file's end replace the neighbours.
 */
function blocksNear(old: SourceFile, index: number, grownBytes: number): readonly ObjectRef[] {
  const fromEnd = Math.floor(index - grownBytes / blockBytes);
  const others = Math.abs(grownBytes) > blockBytes ? [fromEnd, fromEnd + 1] : [index - 1, index + 1];
  return blocksOfFile(old).filter((_, place) => place === index || others.includes(place));
}

/** The directory and the extension. A numeric suffix, as in `till-1.2`, does not count as an extension. */
function familyOf({ path }: SourceFile): string {
  return path.slice(0, path.lastIndexOf('/') + 1) + (/\.[a-z][a-z\d]*$/i.exec(path)?.[0] ?? '');
}

/** The share of common words, and more for equal paths. Numbers do not count, because they are mostly versions. */
function likeness(left: string, right: string): number {
  if (left === right) return 2;
  const wordsOf = (path: string) => new Set(path.match(/\p{L}[\p{L}\d]*/gu));
  const all = wordsOf(`${left} ${right}`).size;
  return (wordsOf(left).size + wordsOf(right).size - all) / Math.max(1, all);
}
