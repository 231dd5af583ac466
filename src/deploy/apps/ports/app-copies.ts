/**
 * The port for an app's copies of sources, which may be larger than the memory, and so are read and written
 * block by block.
 *
 * Whoever changes an app has a store of objects for it, apart from the node's: an app's user cannot read the
 * node's directory, and an undo must not depend on the node. Promises of every implementation: no method
 * throws; `done` is called once, and never inside the call; no byte is stored or written before its block has
 * been verified.
 */

import type { ObjectRef } from '../../files/rules/manifest.ts';
import type { AppDefinition, AppRender } from '../rules/app-types.ts';
import type { ActionOutcome, Done, FileContent, FileOwner, PutRequest, RenderResult } from './app-actions.ts';

/** The bytes of a file, named as a manifest names them. */
export interface FileBlocks {
  readonly size: number;
  readonly blocks: readonly string[];
}

export interface FileRights extends FileOwner {
  readonly mode: number;
}

export interface CopyContent extends FileBlocks, FileRights {
  /** The text of a symbolic link, which has no size and no blocks. */
  readonly link?: string;
}

export type PathEntry =
  | { readonly is: 'file' }
  | { readonly is: 'directory'; readonly rights: FileRights }
  /** `destination` is absolute. */
  | { readonly is: 'link'; readonly destination: string };

export type AppContent = FileContent | CopyContent;

export interface FoundCopy {
  readonly content: CopyContent;
  readonly seal: string;
}

export interface InspectRequest {
  readonly target: string;
  /** A file that still has this seal is not read. */
  readonly seen: (FileBlocks & { readonly seal?: string }) | null;
}

export interface PutCopyRequest extends Omit<PutRequest, 'content'>, InspectRequest {
  /** Null deletes the file. */
  readonly content: AppContent | null;
}

export interface StagedCopy {
  /** Relative. */
  readonly path: string;
  readonly content: CopyContent;
}

export interface CopiesRecord {
  /** The sources of the app's last good state. */
  readonly good: readonly ObjectRef[];
  /**
   * The carried packages that were last installed. `source` is the hash of a manifest, and null until the
   * installation has succeeded.
   */
  readonly packages: readonly {
    readonly name: string;
    readonly version: string | null;
    readonly source: string | null;
  }[];
}

/**
 * Asks the node for a manifest or a block. `done` gets null when the node lacks it, and may be called inside
 * the call.
 */
export type ReadObject = (sha256: string, done: (bytes: Uint8Array | null) => void) => void;

/** The store of one app, and the access to its targets, for one task. */
export interface AppCopies {
  /** Debian's name for that of this machine. */
  readonly architecture: string;
  /** Null when the app has no store. */
  record(): CopiesRecord | null;
  writeRecord(record: CopiesRecord): ActionOutcome<null>;
  /** Null for an absent or damaged object. */
  read(object: ObjectRef, done: (bytes: Uint8Array | null) => void): void;
  lacking(
    objects: readonly ObjectRef[],
    by: 'size' | 'hash',
    done: (lacking: readonly ObjectRef[]) => void,
  ): void;
  /** Refuses other bytes than those of the object. */
  store(object: ObjectRef, bytes: Uint8Array, done: Done<null>): void;
  /** Stores the blocks that the target has now. */
  save(target: string, done: Done<null>): void;
  flush(objects: readonly ObjectRef[], done: Done<null>): void;
  /** Keeping nothing deletes the store, with its record. */
  keepOnly(hashes: ReadonlySet<string>, done: Done<null>): void;
  ownerOf(render: AppRender): ActionOutcome<FileOwner>;
  /**
   * Whether the source's owner could write its files in directories of its own: it can reach them, and is in
   * the source's group.
   */
  canOwnDirectories(render: AppRender): boolean;
  /** The paths that the app's commands need to trust, without links. */
  commandPaths(definition: AppDefinition): readonly string[];
  /** Resolves the links in the part of the path that exists. */
  withoutLinks(path: string): string;
  /** Opens nothing. Null for a path that is missing or cannot be reached. */
  entryAt(path: string): PathEntry | null;
  /** Null when there is no file or link, also because a directory has its name. */
  inspect(request: InspectRequest, done: Done<FoundCopy | null>): void;
  /** Whether a file of this size can be set aside, if `besides` further bytes are stored as well. */
  canSetAside(size: number, besides: number): boolean;
  /**
   * Deletes the contents that were set aside and have expired. Gives the targets of the recent ones, newest
   * first. May throw.
   */
  tidySetAside(): readonly string[];
  /** As `putFile`, from the store. A directory without files gives way. */
  put(request: PutCopyRequest, done: Done<RenderResult>): void;
  /** Missing directories above `path` are made too, without these rights. */
  makeDirectory(path: string, rights: FileRights, done: Done<null>): void;
  /** Anything but an empty directory stays. */
  removeDirectory(path: string, done: Done<null>): void;
  /**
   * The work of the three methods above survives a power cut only after this call, which may call `done` at
   * once.
   */
  flushDirectories(done: Done<null>): void;
  /** Puts private copies in place of the app's candidates, and answers with their directory. */
  stage(files: readonly StagedCopy[], done: Done<string>): void;
}
