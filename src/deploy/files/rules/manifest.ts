/**
 * The manifest of a source: the list of its files, with the hashes of their blocks.
 *
 * A signed definition has the hash of the manifest, and the manifest has the hash of every block. So the
 * signer chooses each byte, and it does not matter which peer delivers them. The first line is
 * `grove-source 1 file` or `grove-source 1 directory`. Each further line is one file: `x` or `-` for the
 * executable bit, its size, the hashes of its blocks (`-` for an empty file), and its path.
 *
 * Form 2 has room for links and for more files. Its paths begin with the number of directories that they
 * share with the line before, and leave these out. A link is `l 0 -`, its path, a tab and its text. Grove
 * 0.6.0 reads only form 1, so a source has form 1 if it fits.
 */
import { exceedsBytes, type Result, utf8Bytes } from '../../../node/protocol/index.ts';

export const fileBlockBytes = 262_144;
export const sourceBytesMax = 1_073_741_824;
export const sourceFilesMax = 25_000;
const firstFormFilesMax = 10_000;
export const manifestBytesMax = 4_194_304;
const pathBytesMax = 1_024;
const pathDepthMax = 32;
const nameBytesMax = 255;

/** Names a block or a manifest by its content. A source is named by its manifest. */
export interface ObjectRef {
  /** 64 hex digits. */
  readonly sha256: string;
  readonly size: number;
}

export interface SourceFile {
  /**
   * Relative to the source's directory, with `/` between names. A source that is one file has that file's
   * name.
   */
  readonly path: string;
  readonly isExecutable: boolean;
  readonly size: number;
  /** The SHA-256 of each block. Only the last block is shorter than `fileBlockBytes`. */
  readonly blocks: readonly string[];
  /**
   * The text of a symbolic link, which has no size and no blocks. No path of a manifest lies below a link.
   */
  readonly link?: string;
}

export interface Manifest {
  readonly kind: 'file' | 'directory';
  /** Ascending by path. */
  readonly files: readonly SourceFile[];
}

/**
 * Sorts the files, so that equal sources have equal manifests. `readManifest` says whether the result is
 * valid.
 */
export function encodeManifest({ kind, files }: Manifest): Uint8Array {
  const sorted = { kind, files: files.toSorted((left, right) => (left.path < right.path ? -1 : 1)) };
  return utf8Bytes(manifestText(sorted, manifestForm(sorted)));
}

export function manifestForm(manifest: Manifest): 1 | 2 {
  const { files } = manifest;
  if (files.length > firstFormFilesMax || files.some(({ link }) => link !== undefined)) return 2;
  return exceedsBytes(manifestText(manifest, 1), manifestBytesMax) ? 2 : 1;
}

function manifestText({ kind, files }: Manifest, form: 1 | 2): string {
  const lines = files.map(({ isExecutable, size, blocks, path, link }, index) => {
    const written = form === 1 ? path : shortenedPath(path, files[index - 1]?.path ?? '');
    return link === undefined
      ? `${isExecutable ? 'x' : '-'} ${size} ${blocks.join('') || '-'} ${written}\n`
      : `l 0 - ${written}\t${link}\n`;
  });
  return `grove-source ${form} ${kind}\n${lines.join('')}`;
}

function shortenedPath(path: string, previous: string): string {
  let [shared, start] = [0, 0];
  for (let index = 0; index < path.length && path[index] === previous[index]; index += 1)
    if (path[index] === '/') [shared, start] = [shared + 1, index + 1];
  return `${shared} ${path.slice(start)}`;
}

/** Null unless `written` is the one spelling of a path after `previous`. */
function expandedPath(written: string, previous: string): string | null {
  const blank = written.indexOf(' ');
  const path = [...previous.split('/', Number(written.slice(0, blank))), written.slice(blank + 1)].join('/');
  return shortenedPath(path, previous) === written ? path : null;
}

// g[impl source.manifest]
/** The reason of a refusal ends a sentence that begins with the name of the source. */
export function readManifest(bytes: Uint8Array): Result<Manifest, string> {
  if (bytes.length > manifestBytesMax) return refused('has a list of files of more than 4 MiB');
  const [head, ...lines] = new TextDecoder('utf-8', { ignoreBOM: true })
    .decode(bytes)
    .split('\n', sourceFilesMax + 3);
  const isSecondForm = head === 'grove-source 2 directory';
  const kind = isSecondForm
    ? 'directory'
    : (['file', 'directory'] as const).find((known) => head === `grove-source 1 ${known}`);
  if (kind === undefined) return refused('has a manifest in an unknown format');
  if (lines.length > sourceFilesMax + 1) return refused('has more than 25,000 files');
  if (lines.pop() !== '' || (kind === 'file' && lines.length !== 1)) return malformed;
  const files: SourceFile[] = [];
  for (const line of lines) {
    const previous = files.at(-1)?.path ?? '';
    const file = isSecondForm ? entryAfter(previous, line) : fileOfLine(line);
    if (file === null || file.path <= previous) return malformed;
    const problem = sourcePathProblem(file.path);
    if (problem !== null) return refused(`has a path that ${problem}`);
    files.push(file);
  }
  const manifest: Manifest = { kind, files };
  if (isSecondForm ? manifestForm(manifest) === 1 : files.length > firstFormFilesMax) return malformed;
  if (sourceBytes(manifest) > sourceBytesMax) return refused('has more than 1 GiB');
  if (hasFileAsDirectory(files)) return refused('has a path that is both a file and a directory');
  return hasOneSizePerHash(files) ? { ok: true, value: manifest } : malformed;
}

/** Why no file of a source may have this path, to end a sentence that begins with the path. */
export function sourcePathProblem(path: string): string | null {
  const problem = linkTextProblem(path);
  if (problem !== null) return problem;
  const names = path.split('/');
  if (names.some((name) => name === '' || name === '.' || name === '..'))
    return 'does not stay below its directory';
  if (names.length > pathDepthMax) return `is more than ${pathDepthMax} directories deep`;
  if (names.some((name) => exceedsBytes(name, nameBytesMax)))
    return `has a name of more than ${nameBytesMax} bytes`;
  return names.some((name) => name.toLowerCase() === '.git') ? 'belongs to git' : null;
}

/** A link may lead anywhere, so its text has only these of a path's limits. */
export function linkTextProblem(text: string): string | null {
  if (exceedsBytes(text, pathBytesMax)) return `is longer than ${pathBytesMax} bytes`;
  return /[\p{Cc}\p{Cs}\uFFFD]/u.test(text) ? 'has a control character, or is not UTF-8' : null;
}

export function sourceBytes({ files }: Manifest): number {
  return sumOfSizes(files);
}

export function sumOfSizes(objects: readonly Pick<ObjectRef, 'size'>[]): number {
  return objects.reduce((sum, { size }) => sum + size, 0);
}

export function blocksOfFile({ size, blocks }: Pick<SourceFile, 'size' | 'blocks'>): readonly ObjectRef[] {
  return blocks.map((sha256, index) => ({
    sha256,
    size: Math.min(fileBlockBytes, size - index * fileBlockBytes),
  }));
}

/** Each block once, in the order of the files. */
export function blocksOfSource({ files }: Manifest): readonly ObjectRef[] {
  return [...new Map(files.flatMap(blocksOfFile).map((block) => [block.sha256, block])).values()];
}

/** A line of form 2. */
function entryAfter(previous: string, line: string): SourceFile | null {
  const entry = fileOfLine(line) ?? linkOfLine(line);
  const path = entry && expandedPath(entry.path, previous);
  return entry === null || path === null ? null : { ...entry, path };
}

function linkOfLine(line: string): SourceFile | null {
  const [, path, link = ''] = /^l 0 - ([^\t]+)\t(.+)$/s.exec(line) ?? [];
  if (path === undefined || linkTextProblem(link) !== null) return null;
  return { path, isExecutable: false, size: 0, blocks: [], link };
}

function fileOfLine(line: string): SourceFile | null {
  const [, bit, digits, hashes = '', path] =
    /^([x-]) (0|[1-9]\d{0,14}) (?:-|([0-9a-f]+)) (.+)$/s.exec(line) ?? [];
  const size = Number(digits);
  if (path === undefined || hashes.length !== 64 * Math.ceil(size / fileBlockBytes)) return null;
  return { path, isExecutable: bit === 'x', size, blocks: hashes.match(/.{64}/g) ?? [] };
}

function hasFileAsDirectory(files: readonly SourceFile[]): boolean {
  const paths = new Set(files.map(({ path }) => path));
  const directories = new Set(files.map(({ path }) => path.slice(0, path.lastIndexOf('/') + 1)));
  return [...directories].some((path) =>
    [...path.matchAll(/\//g)].some(({ index }) => paths.has(path.slice(0, index))),
  );
}

function hasOneSizePerHash(files: readonly SourceFile[]): boolean {
  const blocks = files.flatMap(blocksOfFile);
  const sizes = new Map(blocks.map(({ sha256, size }) => [sha256, size]));
  return blocks.every(({ sha256, size }) => sizes.get(sha256) === size);
}

function refused(reason: string): Result<never, string> {
  return { ok: false, reason };
}

const malformed = refused('has a malformed manifest');
