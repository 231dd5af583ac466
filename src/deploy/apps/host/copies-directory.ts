/**
 * The port for copies on this machine. An app's store is one directory, with a file for each object, named by
 * its hash.
 */
import {
  type BigIntStats,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
} from 'node:fs';
import { mkdir, open, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { flushNames, hashOf, orElse, replaceFileDurably } from '../../../support/files/index.ts';
import { blocksOfFile, fileBlockBytes, type ObjectRef } from '../../files/rules/manifest.ts';
import type {
  ActionOutcome,
  AppContent,
  AppCopies,
  CopiesRecord,
  FoundCopy,
  InspectRequest,
  PathEntry,
  PutCopyRequest,
  RenderResult,
  StagedCopy,
} from '../../ports.ts';
import { differenceOfCopy } from '../changes/contents.ts';
import { commandPaths } from '../definitions/command-paths.ts';
import { debianArchitecture, someFileOf } from '../rules/index.ts';
import { failed, failedFile, succeeded } from './action-failure.ts';
import { type BlockAt, type CopyAccess, type TakeBlock, writeBlocks } from './copy-file.ts';
import { canOwnDirectories, ownerOf } from './file-owner.ts';
import { noteProgress } from './file-pulse.ts';
import type { KeptFiles } from './kept-files.ts';
import { readMadeFrom } from './render-file.ts';
import { rightsOf, sealOf, type TargetFiles, temporaryOf } from './replace-file.ts';
import { shareOf } from './shares.ts';

export interface CopiesOptions {
  readonly app: string;
  /** The `PATH` of commands. */
  readonly searched: string | undefined;
  /** Of this app's store. */
  readonly directory: string;
  /** Where this app's files lie while they are checked. */
  readonly candidates: string;
  readonly kept: KeptFiles;
  readonly filesAt: (target: string) => TargetFiles;
  readonly copiesAt: (target: string) => CopyAccess;
}

const recordName = 'record.json';
/** A file system commits the flushes that wait together in one step. */
const flushesAtOnce = 16;
const looksPerTurn = 256;

export function openCopies(options: CopiesOptions): AppCopies {
  const { app, directory, candidates, kept, filesAt, copiesAt } = options;
  const inspect = inspector(copiesAt);
  const unflushed = new Set<string>();
  /** Changes one name of a directory, after deleting what a crash has left of an earlier try. */
  async function change<Result>(
    path: string,
    access: CopyAccess,
    work: (access: CopyAccess) => Promise<ActionOutcome<Result>>,
  ) {
    const temporary = temporaryOf(path);
    const left = entryAt(temporary);
    const tidied = left && (await access[left.is === 'directory' ? 'removeDirectory' : 'remove'](temporary));
    const outcome = tidied?.ok === false ? tidied : await work(access);
    if (outcome.ok && !access.isClosed) unflushed.add(dirname(path));
    return outcome;
  }
  const recordPath = join(directory, recordName);
  const writing = (work: Promise<void>) =>
    work.then(
      () => succeeded,
      (error) => failedFile(error, 'written', directory),
    );
  return {
    architecture: debianArchitecture(process.arch),
    record() {
      if (!existsSync(directory)) return null;
      // Without a record the journal still keeps the blocks of the last good files, and the node is asked for
      // the rest.
      const none: CopiesRecord = { good: [], packages: [] };
      return orElse(() => JSON.parse(readFileSync(recordPath, 'utf8')) as CopiesRecord, none);
    },
    writeRecord(record) {
      try {
        mkdirSync(directory, { recursive: true, mode: 0o700 });
        replaceFileDurably(recordPath, Buffer.from(JSON.stringify(record)), 0o600);
        return succeeded;
      } catch (error) {
        return failedFile(error, 'written', recordPath);
      }
    },
    read: (object, done) => void objectReader(directory)(object).then(done),
    lacking: (objects, by, done) => void lacking(directory, objects, by).then(done),
    // g[impl copies.verified]
    store({ sha256, size }, bytes, done) {
      if (bytes.length === size && hashOf(bytes) === sha256)
        void writing(store(directory, sha256, bytes)).then(done);
      else
        queueMicrotask(() => done(failed('file', 'the node gave a block that the signature does not cover')));
    },
    save(target, done) {
      const read = objectReader(directory);
      const take = async (bytes: Uint8Array) => {
        const sha256 = hashOf(bytes);
        if ((await read({ sha256, size: bytes.length })) === null) await store(directory, sha256, bytes);
      };
      void copiesAt(target)
        .inspect({ target, seen: null }, take)
        .then((found) => done(found.ok ? succeeded : found));
    },
    flush: (objects, done) => void writing(flush(directory, objects)).then(done),
    keepOnly: (hashes, done) => void writing(keepOnly(directory, hashes)).then(done),
    ownerOf(render) {
      const owner = ownerOf(render);
      if ('ok' in owner) return owner;
      const refusal =
        owner.gid === undefined
          ? null
          : filesAt(someFileOf(render.target)).groupRefusal(render.target, owner.gid);
      return refusal ?? { ok: true, result: owner };
    },
    canOwnDirectories,
    commandPaths: (definition) => commandPaths(definition, options.searched).map(withoutLinks),
    withoutLinks,
    entryAt,
    inspect: (request, done) => void inspect(request).then(done),
    canSetAside: (size, besides) => kept.hasRoomFor(size, besides),
    tidySetAside: () => kept.tidy(app),
    put: (request, done) =>
      void change(request.target, copiesAt(request.target), async (access) => {
        const found = await inspect(request);
        return found.ok ? put(options, access, request, found.result) : found;
      }).then(done),
    makeDirectory: (path, rights, done) =>
      void change(path, copiesAt(someFileOf(`${path}/`)), (access) =>
        access.makeDirectory(path, rights),
      ).then(done),
    removeDirectory: (path, done) =>
      void change(path, copiesAt(path), (access) => access.removeDirectory(path)).then((outcome) => {
        if (entryAt(path) === null) unflushed.delete(path);
        done(outcome);
      }),
    flushDirectories(done) {
      void flushDirectories(copiesAt, [...unflushed]).then(done);
      unflushed.clear();
    },
    stage: (files, done) =>
      void stage(options, files).then(
        () => done({ ok: true, result: candidates }),
        (error) => done(failedFile(error, 'written', candidates)),
      ),
  };
}

/** Undefined for a missing path, and null for one that cannot be reached. */
function statusOf(path: string): BigIntStats | undefined | null {
  // After an error, the next use of the path names the cause.
  const status = orElse(() => lstatSync(path, { bigint: true, throwIfNoEntry: false }), null);
  noteProgress();
  return status;
}

function entryAt(path: string): PathEntry | null {
  const status = statusOf(path);
  if (status == null) return null;
  if (status.isDirectory()) return { is: 'directory', rights: rightsOf(status) };
  if (!status.isSymbolicLink()) return { is: 'file' };
  // The link may have just been removed.
  const destination = orElse(() => resolve(withoutLinks(dirname(path)), readlinkSync(path)), null);
  return destination === null ? null : { is: 'link', destination };
}

export function withoutLinks(path: string): string {
  const real = orElse(() => shareOf(path)?.path ?? realpathSync.native(path), null);
  // If the path does not exist yet, resolve its parent directory.
  return real ?? (path === dirname(path) ? path : join(withoutLinks(dirname(path)), basename(path)));
}

// g[impl copies.compared]
/**
 * A missing or unchanged file costs one `lstat`, and a link a `readlink` too. These open nothing, so they
 * need no process of the directory's owner, and one judgement of the way serves all files of a directory.
 * Every read and write judges the way again.
 */
function inspector(copiesAt: CopiesOptions['copiesAt']) {
  const usable = new Set<string>();
  let looks = 0;
  return async ({ target, seen }: InspectRequest): Promise<ActionOutcome<FoundCopy | null>> => {
    looks += 1;
    if (looks % looksPerTurn === 0) await nextTurn();
    const status = statusOf(target);
    if (status === undefined) return succeeded;
    const isAsSeen = seen !== null && status !== null && seen.seal === sealOf(status);
    if (!isAsSeen || (!usable.has(dirname(target)) && copiesAt(target).isClosed))
      return copiesAt(target).inspect({ target, seen });
    usable.add(dirname(target));
    const { seal = '', size, blocks } = seen;
    const content = { size, blocks, ...rightsOf(status) };
    if (!status.isSymbolicLink()) return { ok: true, result: { seal, content } };
    const link = sealedLink(target, seal);
    return link === null
      ? copiesAt(target).inspect({ target, seen })
      : { ok: true, result: { seal, content: { ...content, link } } };
  };
}

/**
 * The text of a link. Null when the directory's owner has replaced or removed the link since its seal was
 * compared.
 */
function sealedLink(path: string, seal: string): string | null {
  const link = orElse(() => readlinkSync(path), null);
  return orElse(() => (sealOf(lstatSync(path, { bigint: true })) === seal ? link : null), null);
}

async function flushDirectories(
  copiesAt: CopiesOptions['copiesAt'],
  paths: readonly string[],
): Promise<ActionOutcome<null>> {
  for (const path of paths) {
    const flushed = await copiesAt(someFileOf(`${path}/`)).flushDirectory(path);
    if (!flushed.ok) return flushed;
  }
  return succeeded;
}

/** Gives the verified bytes of an object, which are valid until the next read. */
function objectReader(directory: string): (object: ObjectRef) => Promise<Uint8Array | null> {
  let room = Buffer.alloc(0);
  return async ({ sha256, size }) => {
    if (room.length < size) room = Buffer.allocUnsafeSlow(size);
    try {
      const file = await open(join(directory, sha256), 'r');
      const { bytesRead } = await file.read(room, 0, size, 0).finally(() => file.close());
      const bytes = room.subarray(0, size);
      return bytesRead === size && hashOf(bytes) === sha256 ? bytes : null;
    } catch {
      // An unreadable object counts as absent, so that it is stored again.
      return null;
    }
  };
}

function blocksFrom(directory: string, content: AppContent): BlockAt {
  if ('bytes' in content)
    return async (index) => content.bytes.subarray(index * fileBlockBytes, (index + 1) * fileBlockBytes);
  const [read, blocks] = [objectReader(directory), blocksOfFile(content)];
  return async (index) => {
    const bytes = blocks[index] && (await read(blocks[index]));
    if (!bytes) throw new Error(`its copy in ${directory} is damaged`);
    return bytes;
  };
}

async function lacking(
  directory: string,
  objects: readonly ObjectRef[],
  by: 'size' | 'hash',
): Promise<ObjectRef[]> {
  const read = objectReader(directory);
  const hasSize = ({ sha256, size }: ObjectRef) => statusOf(`${directory}/${sha256}`)?.size === BigInt(size);
  const absent: ObjectRef[] = [];
  for (const [index, object] of objects.entries()) {
    if (index % looksPerTurn === 0) await nextTurn();
    if (!hasSize(object) || (by === 'hash' && (await read(object)) === null)) absent.push(object);
  }
  return absent;
}

/** A half-written object does no harm, because every read verifies. */
async function store(directory: string, sha256: string, bytes: Uint8Array): Promise<void> {
  const made = await mkdir(directory, { recursive: true, mode: 0o700 });
  if (made !== undefined) for (const path of [directory, made]) await flushNames(dirname(path));
  await writeFile(join(directory, sha256), bytes, { mode: 0o600 });
}

async function flush(directory: string, objects: readonly ObjectRef[]): Promise<void> {
  const flushOne = async ({ sha256 }: ObjectRef) => {
    const file = await open(join(directory, sha256), 'r');
    await file.sync().finally(() => file.close());
  };
  for (let at = 0; at < objects.length; at += flushesAtOnce)
    await Promise.all(objects.slice(at, at + flushesAtOnce).map(flushOne));
  if (objects.length > 0) await flushNames(directory);
}

async function keepOnly(directory: string, hashes: ReadonlySet<string>): Promise<void> {
  for (const name of await readdir(directory))
    if (!hashes.has(name) && name !== recordName) await rm(join(directory, name));
  if (hashes.size === 0) await rm(directory, { recursive: true });
}

async function put(
  options: CopiesOptions,
  access: CopyAccess,
  request: PutCopyRequest,
  found: FoundCopy | null,
): Promise<ActionOutcome<RenderResult>> {
  const { target, content, known, madeFrom, makesDirectory = false } = request;
  const ended = (seal: string, changed: boolean, kept: string | null = null) =>
    ({ ok: true, result: { changed, kept, file: { target, seal, madeFrom } } }) as const;
  if (found === null && content === null) return ended('missing', false);
  const difference = found && content ? differenceOfCopy(found.content, content) : 'content';
  if (found !== null && difference === null) return ended(found.seal, false);
  const hasContent = found !== null && (found.content.size > 0 || found.content.link !== undefined);
  const isOfSite = hasContent && difference === 'content' && found.seal !== known?.seal;
  const kept = isOfSite ? await setAside(options.kept, access, request) : succeeded;
  if (!kept.ok) return kept;
  if (content === null) {
    const removed = await access.remove(target);
    return removed.ok ? ended('missing', true, kept.result) : removed;
  }
  const size = 'bytes' in content ? content.bytes.length : content.size;
  const blockAt = blocksFrom(options.directory, content);
  const written = await access.write({ ...content, target, size, makesDirectory }, blockAt);
  return written.ok ? ended(written.result, true, kept.result) : written;
}

function setAside(
  kept: KeptFiles,
  access: CopyAccess,
  { app, target, known, secrets }: PutCopyRequest,
): Promise<ActionOutcome<string>> {
  const read = async (take: TakeBlock) => {
    const found = await access.inspect({ target, seen: null }, take);
    if (!found.ok) throw new Error(found.failure.message);
  };
  // The file may have been a template's, with a secret that the definition no longer has.
  const hadSecret = readMadeFrom(known?.madeFrom ?? '').secretNames.length > 0;
  // A recovery does not know the secrets, and hiding every line would destroy the site's data.
  const hidden = hadSecret ? { secrets: null, wanted: null } : secrets && { secrets, wanted: null };
  return kept.setAside(app, target, read, hidden).then(
    (result) => ({ ok: true, result }) as const,
    (error) => failedFile(error, 'overwritten, since no copy of what is in it could be kept', target),
  );
}

async function stage({ directory, candidates }: CopiesOptions, files: readonly StagedCopy[]): Promise<void> {
  await rm(candidates, { recursive: true, force: true });
  for (const { path, content } of files) {
    await mkdir(dirname(join(candidates, path)), { recursive: true, mode: 0o700 });
    if (content.link !== undefined) continue;
    const file = await open(join(candidates, path), 'wx', 0o600 | (content.mode & 0o100));
    await writeBlocks(file, content.size, blocksFrom(directory, content)).finally(() => file.close());
  }
  // Create links last, so that no file is written through a link.
  for (const { path, content } of files)
    if (content.link !== undefined) await symlink(content.link, join(candidates, path));
}
