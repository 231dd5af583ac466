/** How the operator interface brings sources into the leader's block store. No method throws. */

import type { Refusal, Result } from '../../../node/protocol/types.ts';
import type { ObjectRef } from '../rules/manifest.ts';

export interface LackingObject extends ObjectRef {
  /** The number of leading bytes that the node has already stored. */
  readonly offset: number;
  /** The node has instead stored the start of the packed form with this checksum. */
  readonly packed?: { readonly tag: number; readonly offset: number };
  /**
   * The node has instead stored the start of a batch that begins with this object. Without `tag` the batch
   * arrives plain.
   */
  readonly batch?: { readonly parts: number; readonly tag?: number | undefined; readonly offset: number };
}

export interface UploadPage {
  /** Only the manifest, until the node has that. */
  readonly lacking: readonly LackingObject[];
  /** The `from` of the next page; null on the last. */
  readonly next: number | null;
}

/**
 * The whole packed form of an object: its size, its checksum, and the hashes of the bases that it may use.
 */
export interface PackedForm {
  readonly size: number;
  readonly tag: number;
  readonly bases: readonly string[];
}

/** A run of bytes of one object, or of a batch. */
export interface UploadPiece {
  readonly sha256: string;
  readonly offset: number;
  readonly bytes: Uint8Array;
  /** `offset` and `bytes` then belong to this form. */
  readonly packed?: PackedForm | undefined;
  /** The number of objects in the batch that begins with this object. Absent for a single object. */
  readonly parts?: number | undefined;
}

export interface SourceUploads {
  /** Reads no block, and changes nothing. */
  holds(source: ObjectRef): boolean;
  /** Null for an object that the node lacks. */
  read?(object: ObjectRef): Uint8Array | null;
  /**
   * Begins or resumes an upload. Verifies and flushes a page of the source's objects, from this index on.
   * Refuses if the source has no room. A later round of the same upload leaves out what the earlier rounds
   * have done.
   */
  begin(source: ObjectRef, from: number, isLaterRound?: boolean): Promise<Result<UploadPage, Refusal>>;
  /**
   * Refuses a piece that leaves a gap. Ignores one whose object the source does not lack, or whose base is
   * absent. In each case `begin` says what is still needed. Waits for `pause` between the steps that store a
   * batch.
   */
  put(source: ObjectRef, piece: UploadPiece, pause?: () => Promise<void>): Promise<Result<null, Refusal>>;
  /** Begins to fetch a source from peers, or says how its fetch stands. A call after `failed` begins anew. */
  fetch(source: ObjectRef): FetchOutcome;
  /** Keeps a whole source for the version that will name it, also through a power cut. */
  keep(source: ObjectRef): Promise<Result<null, Refusal>>;
}

/** `failed`: no peer has the source, or the disk does not take it. */
export type FetchOutcome = 'whole' | 'fetching' | 'failed';
