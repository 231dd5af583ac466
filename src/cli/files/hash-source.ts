/**
 * Makes the manifest of a source on the machine of the command line, with one block in memory at a time.
 *
 * Every member may read a source. So a pull request must not be able to reach the signer's other files: a
 * link inside a source is read as its text, and no name on the way to a source may be a link.
 */
import { constants, existsSync, lstatSync, readdirSync, readlinkSync, readSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { pathMatcher } from '../../deploy/apps/patterns/index.ts';
import { isProjectSource, type SourceUse } from '../../deploy/apps/rules/index.ts';
import {
  encodeManifest,
  fileBlockBytes,
  linkTextProblem,
  type Manifest,
  type ObjectRef,
  readManifest,
  type SourceFile,
  sourceBytes,
  sourceBytesMax,
  sourceFilesMax,
  sourcePathProblem,
} from '../../deploy/rules.ts';
import { fileReason, hashOf, withOpenFile } from '../../support/files/index.ts';
import { hasPrivateKey, keyCharactersMax, keyMarks } from '../../support/text/index.ts';

export interface HashedSource {
  readonly pin: ObjectRef;
  readonly manifest: Manifest;
  /** The directory to which the manifest's paths are relative. */
  readonly root: string;
  /** The paths of the files that contain a private key, and of those that are databases. */
  readonly keys: ReadonlySet<string>;
  readonly databases: ReadonlySet<string>;
  /** The paths of the scripts whose `#!` line ends with a carriage return. */
  readonly crScripts: ReadonlySet<string>;
}

export interface HashingCallbacks {
  onProgress(doneBytes: number, totalBytes: number): void;
  /**
   * Gets each reason why the source cannot be signed, with what to change. Reading continues if possible, to
   * find all reasons.
   */
  onRefusal(reason: string): void;
}

/** The directories of `UploadCache`. A CI runner often has its home or its caches inside the project. */
const cachedUploads = `**/seedling/uploads/${'?'.repeat(64)}/`;
/**
 * Signing and uploading rewrite their own files, so a source that had them could never match its signature.
 */
const toolFiles = ['.git', '**/.grove/*.schema.json', '*.signed', '*.signed.files', cachedUploads];
const headBytes = 256;
/** Signals and the connection to a node are served after so many blocks. */
const turnBlocksMax = 64;

/** Null when the source is absent, or refused as a whole. */
export async function hashSource(
  definitionPath: string,
  use: SourceUse,
  reading: HashingCallbacks,
): Promise<HashedSource | null> {
  const { path, kind } = use;
  try {
    const found = findBelow(dirname(definitionPath), path);
    // A signed file may be published alone, far from its project.
    if (found === null || (isProjectSource(path) && !existsSync(definitionPath))) return null;
    if (statSync(found).isDirectory() !== (kind === 'directory'))
      throw new Error(
        kind === 'file'
          ? 'it is a directory: name a file, or end its target with /'
          : 'it is a file, and its target ends with /: name the whole path of the file there',
      );
    const root = kind === 'file' ? dirname(found) : found;
    const listed =
      kind === 'file'
        ? [listedFile(root, basename(found))]
        : listFiles(root, exclusionOf(definitionPath, use), reading);
    const { files, ...contents } = await hashFiles(root, { kind, files: listed }, reading);
    const bytes = encodeManifest({ kind, files });
    const manifest = readManifest(bytes);
    if (!manifest.ok) throw new Error(`it ${manifest.reason}`);
    const pin = { sha256: hashOf(bytes), size: bytes.length };
    return { pin, manifest: manifest.value, root, ...contents };
  } catch (error) {
    reading.onRefusal(reasonOf(error));
    return null;
  }
}

function reasonOf(error: unknown): string {
  const { message, path } = error as NodeJS.ErrnoException;
  return path === undefined ? message : `${path} cannot be read: ${fileReason(error)}`;
}

/** The parser has refused `..` and full paths. */
function findBelow(directory: string, path: string): string | null {
  let found = directory;
  for (const name of path.split('/').filter((part) => part !== '' && part !== '.')) {
    found = join(found, name);
    const stats = lstatSync(found, { throwIfNoEntry: false });
    if (stats === undefined) return null;
    if (stats.isSymbolicLink()) throw new Error(`${found} is a link: put a copy in its place`);
  }
  return found;
}

function exclusionOf(definitionPath: string, { path, render }: SourceUse): (path: string) => boolean {
  const isExcluded = pathMatcher(render?.exclude);
  if (!isProjectSource(path)) return isExcluded;
  const isOfTool = pathMatcher(toolFiles);
  return (file) => file === basename(definitionPath) || isOfTool(file) || isExcluded(file);
}

/** The files and links, as yet without blocks. An excluded directory is not entered. */
function listFiles(root: string, isExcluded: (path: string) => boolean, { onRefusal }: HashingCallbacks) {
  const files: SourceFile[] = [];
  const visit = (directory: string): void => {
    for (const entry of readdirSync(join(root, directory), { withFileTypes: true })) {
      if (files.length > sourceFilesMax) return;
      const path = directory + entry.name;
      if (isExcluded(entry.isDirectory() ? `${path}/` : path)) continue;
      const problem = sourcePathProblem(path);
      try {
        if (problem !== null)
          onRefusal(`${join(root, path)} ${problem}: take it out of the source, or name it in \`exclude\``);
        else if (entry.isDirectory()) visit(`${path}/`);
        else files.push(listedFile(root, path));
      } catch (error) {
        onRefusal(reasonOf(error));
      }
    }
  };
  visit('');
  if (files.length > sourceFilesMax)
    throw new Error('it has more than 25,000 files: split it, or name some in `exclude`');
  return files;
}

function listedFile(root: string, path: string): SourceFile {
  const full = join(root, path);
  const stats = lstatSync(full);
  if (stats.isFile())
    return { path, size: stats.size, isExecutable: (stats.mode & constants.S_IXUSR) !== 0, blocks: [] };
  if (!stats.isSymbolicLink())
    throw new Error(`${full} is a special file: remove it, or name it in \`exclude\``);
  const link = readlinkSync(full);
  const problem = linkTextProblem(link);
  if (problem !== null) throw new Error(`${full} is a link whose text ${problem}: name it in \`exclude\``);
  return { path, size: 0, isExecutable: false, blocks: [], link };
}

async function hashFiles(root: string, listed: Manifest, { onProgress, onRefusal }: HashingCallbacks) {
  const totalBytes = sourceBytes(listed);
  if (totalBytes > sourceBytesMax) throw new Error('it has more than 1 GiB: split it');
  // A key may lie across two blocks.
  const buffer = Buffer.alloc(fileBlockBytes + keyCharactersMax);
  const [keys, databases, crScripts] = [new Set<string>(), new Set<string>(), new Set<string>()];
  let [doneBytes, doneBlocks] = [0, 0];
  async function hashFile(file: SourceFile): Promise<SourceFile> {
    const path = join(root, file.path);
    const blocks: string[] = [];
    let head = '';
    for (let offset = 0; offset < file.size; offset += fileBlockBytes) {
      const bytes = readInto(buffer.subarray(0, file.size - offset), path, offset);
      if (offset === 0) head = bytes.toString('latin1', 0, headBytes);
      // Libraries for cryptography have keys for their self-tests compiled in.
      const isMarked = !head.startsWith('\u007fELF') && keyMarks.some((mark) => bytes.includes(mark));
      if (isMarked && hasPrivateKey(bytes.toString('latin1'))) keys.add(file.path);
      const block = bytes.subarray(0, fileBlockBytes);
      blocks.push(hashOf(block));
      doneBytes += block.length;
      doneBlocks += 1;
      onProgress(doneBytes, totalBytes);
      if (doneBlocks % turnBlocksMax === 0) await nextTurn();
    }
    judgeHead(file, head);
    return { ...file, blocks };
  }
  function judgeHead(file: SourceFile, head: string): void {
    if (/^version \S+git-lfs\S+\r?\noid /.test(head))
      onRefusal(`${join(root, file.path)} is only a pointer of Git LFS: run \`git lfs pull\``);
    if (isDatabase(file.path, head)) databases.add(file.path);
    if (/^#![ \t]*\/.*\r/.test(head)) crScripts.add(file.path);
  }
  const files: SourceFile[] = [];
  for (const file of listed.files) {
    try {
      files.push(file.link === undefined ? await hashFile(file) : file);
    } catch (error) {
      onRefusal(reasonOf(error));
    }
  }
  return { files, keys, databases, crScripts };
}

/** Texts such as the zones of a name server end with `.db` too. */
function isDatabase(path: string, head: string): boolean {
  if (head.startsWith('SQLite format 3\0') || /\.sqlite3?$/i.test(path)) return true;
  return /\.(db|sqlite3?)(-wal|-shm|-journal)?$/i.test(path) && (head === '' || head.includes('\0'));
}

/** Fills `buffer` from a file of a source. */
export function readInto(buffer: Buffer, path: string, offset: number): Buffer {
  return withOpenFile(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK, (file) => {
    if (readSync(file, buffer, 0, buffer.length, offset) < buffer.length)
      throw new Error(`${path} changed while it was read`);
    return buffer;
  });
}
