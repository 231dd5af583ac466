/** The input and output types of the applier's actors. */

import type { Offer } from '../../src/node/protocol/gossip/tree-state.ts';
import type { TermsPins } from '../../src/node/protocol/leaders/terms.ts';
import type { PayloadLimits } from '../../src/node/protocol/limits.ts';
import type { AbortReason, VersionId, VersionMessage } from '../../src/node/protocol/types.ts';
import type { Committed, Membership, RefusedHash } from '../events.ts';

/**
 * A received payload with its sender. `linkId` and `boot` are null for a parked payload that is judged again.
 */
export interface QueuedCandidate {
  readonly linkId: string | null;
  readonly fingerprint: string;
  readonly boot: string | null;
  readonly message: VersionMessage;
  /**
   * The id of the request with which an operator has accepted this payload, however far its `seq` jumps
   * ahead.
   */
  readonly acceptedBy?: string;
  /**
   * Set if operators have already been told of the payload's arrival, because it could not be stored at
   * first.
   */
  readonly receiptTold?: boolean;
}

export interface VerifyInput {
  readonly message: VersionMessage;
  /** The key to check the signature with, 64 hex digits. */
  readonly leaderKey: string;
  /** The keys from which a valid chain of leaders may start. */
  readonly pins: TermsPins;
  /**
   * The payload in force, or null while joining. Peers hold it too, so the new payload can be forwarded as a
   * patch of it.
   */
  readonly previous: VersionId | null;
}

/**
 * The result of verifying a candidate, with the clock readings and the rollback floor that its judgement
 * needs.
 */
export interface CandidateVerified {
  readonly type: 'candidate.verified';
  readonly hash: string;
  readonly canonicalBytes: number;
  /** Size of the line in which the payload is forwarded. */
  readonly lineBytes: number;
  readonly patch: Offer['patch'];
  readonly signatureValid: boolean;
  /** Wall clock, milliseconds since the epoch. */
  readonly now: number;
  /**
   * The wall-clock time of the node's start plus the time elapsed since, so setting the clock does not affect
   * it. Defaults to `now`.
   */
  readonly steadyNow?: number;
  /**
   * The highest `seq` that this node held in the payload's grove before it left, or 0 if it never held one.
   */
  readonly floorSeq: number;
  /** The chain of leaders' terms that `floorSeq` belongs to. */
  readonly floorTermChain?: string;
}

export interface StoreInput {
  /** The version that this payload replaces; null for the node's first payload. */
  readonly previous: VersionId | null;
  readonly version: VersionId;
  readonly revokesUs: boolean;
  readonly replacesSameSeq: boolean;
}

export interface PayloadStored extends Committed {
  readonly type: 'payload.stored';
}

export type StoreDone = PayloadStored | { readonly type: 'store.failed'; readonly detail: string };

/**
 * What the applier stores besides the current payload: parked and refused payloads, and evidence of forks.
 */
export type KeepInput =
  | {
      readonly kind: 'park';
      readonly version: VersionId;
      readonly why: 'created_in_future' | 'seq_jump';
      readonly fingerprint: string;
    }
  | { readonly kind: 'refuse'; readonly hash: string; readonly reason: AbortReason }
  | { readonly kind: 'evidence'; readonly versions: readonly VersionId[]; readonly fingerprint: string };
export type KeepDone = { readonly type: 'kept' } | { readonly type: 'keep.failed'; readonly detail: string };

/** Parked payloads, read back to be judged again. */
export type ParkedRead = { readonly type: 'parked.read'; readonly candidates: readonly QueuedCandidate[] };

export interface ApplierInput {
  readonly ownFingerprint: string;
  readonly membership: Membership | null;
  /** The hashes of payloads that this node has refused although the leader had signed them. */
  readonly refused: readonly RefusedHash[];
  readonly strictTimestampWindow: boolean;
  /** Default: the protocol's limits. */
  readonly limits?: PayloadLimits | undefined;
}
