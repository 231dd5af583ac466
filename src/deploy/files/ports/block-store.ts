/**
 * Where a node keeps the blocks and manifests of sources, each under its SHA-256.
 *
 * Promises of every implementation: `read` returns only bytes that have the hash; an object that was not
 * flushed may be lost or damaged by a power cut; no method throws.
 */
import type { ObjectRef } from '../rules/manifest.ts';

export interface StoredObject extends ObjectRef {
  /** When it was written or last touched, in milliseconds since the epoch. */
  readonly storedMs: number;
}

export type PutRefusal =
  { readonly kind: 'wrong-bytes' } | { readonly kind: 'not-written'; readonly detail: string };

export interface BlockStore {
  /** Judges by name and size, without reading the object. */
  has(object: ObjectRef): boolean;
  /** Null when the object is absent or damaged. A damaged object is removed. */
  read(sha256: string): Uint8Array | null;
  /** Stores the bytes if they have the hash. Null: they are stored. */
  put(sha256: string, bytes: Uint8Array): PutRefusal | null;
  /**
   * Makes these objects survive a power cut. Resolves to an error message, or null on success. An object that
   * is flushed already costs no write.
   */
  flush(objects: readonly ObjectRef[]): Promise<string | null>;
  /** Sets `storedMs` of these objects. Absent: objects go in the order in which they were written. */
  touch?(objects: readonly ObjectRef[], nowMs: number): void;
  list(): readonly StoredObject[];
  remove(sha256: string): void;
  /** Of the disk. */
  freeBytes(): number;
  /** An upgrade of the node may still go back to an earlier version, which needs its blocks. */
  isPinned(): boolean;
}
