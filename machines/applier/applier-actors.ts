/** The input and output types of the applier's actors. */

import type { Offer } from '../../src/node/protocol/gossip/tree-state.ts';
import type { TermsPins } from '../../src/node/protocol/leaders/terms.ts';
import type { PayloadLimits } from '../../src/node/protocol/limits.ts';
import type { AbortReason, VersionId, VersionMessage } from '../../src/node/protocol/types.ts';
import type { Committed, Membership, RefusedHash } from '../events.ts';

/**
 * A received payload that waits to be judged, with its sender. `linkId` and `boot` are null if the payload
 * does not come from a link, because it was parked earlier and has been read back from the store.
 */
export interface QueuedCandidate {
  readonly linkId: string | null;
  readonly fingerprint: string;
  readonly boot: string | null;
  readonly message: VersionMessage;
  /**
   * Set if an operator has allowed this payload although its `seq` jumps too far ahead. The value is the id
   * of the operator's request.
   */
  readonly acceptedBy?: string;
  /**
   * Set once operators have had the event about this payload's arrival. That event is sent early if the first
   * attempt to store the payload fails.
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
   * The payload in force, or null while the node is joining. Peers have that payload too, so the new one can
   * be forwarded to them as a patch against it.
   */
  readonly previous: VersionId | null;
}

/**
 * The result of verifying a received payload. It also carries what the applier needs to judge the payload but
 * cannot read itself: the time, and the lowest version that rollback protection allows.
 */
export interface CandidateVerified {
  readonly type: 'candidate.verified';
  readonly hash: string;
  readonly canonicalBytes: number;
  /** The size in bytes of the `version` message that forwards the payload. */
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
   * If this node was in the payload's grove before and left it, the highest `seq` that it had there.
   * Otherwise 0.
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
