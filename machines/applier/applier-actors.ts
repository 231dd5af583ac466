/** The input and output types of the applier's actors. */

import type { Offer } from '../../src/node/protocol/gossip/tree-state.ts';
import type { TermsPins } from '../../src/node/protocol/leaders/terms.ts';
import type { PayloadLimits } from '../../src/node/protocol/limits.ts';
import type { AbortReason, VersionId, VersionMessage } from '../../src/node/protocol/types.ts';
import type { Committed, Membership, RefusedHash } from '../events.ts';

/**
 * A received payload that waits in the applier's queue, together with its sender.
 *
 * A payload can also come from the store, where it was parked because its date or `seq` was too far ahead.
 * Such a payload has no link, so `linkId` and `boot` are null.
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
   * True once operators have been sent the event that says that this payload has arrived. Normally that
   * happens after the payload is stored, but it happens earlier if the first write fails.
   */
  readonly receiptTold?: boolean;
}

export interface VerifyInput {
  readonly message: VersionMessage;
  /** The key to check the signature with, 64 hex digits. */
  readonly leaderKey: string;
  /**
   * The keys that this node already trusts: the key of the node that founded the grove, and the recovery key.
   * The payload's chain of leaders must start from one of these keys.
   */
  readonly pins: TermsPins;
  /**
   * The version in force, or null while the node is joining. Peers have that version too, so the new payload
   * can be forwarded to them as a patch against it.
   */
  readonly previous: VersionId | null;
}

/**
 * The result of verifying a received payload. The applier does no IO, so this event also brings two other
 * facts that it needs for its verdict: the time, and the lowest version that rollback protection allows.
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
   * The current time on a steady clock: the wall-clock time at which the node started, plus the time elapsed
   * since. Setting the system clock does not affect it. Defaults to `now`.
   */
  readonly steadyNow?: number;
  /**
   * Rollback protection for a node that has left this grove before: the highest `seq` that the node had when
   * it left. It is 0 if the node has never left this grove.
   */
  readonly floorSeq: number;
  /** The term chain (the history of leaders) of the version that has the number `floorSeq`. */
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
 * A request to store something other than the current payload: a payload that is parked for later, the hash
 * of a refused payload, or the evidence of a fork.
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

/**
 * The parked payloads, whose date or `seq` was too far ahead. They have been read from the store so that the
 * applier can check whether they are acceptable now.
 */
export type ParkedRead = { readonly type: 'parked.read'; readonly candidates: readonly QueuedCandidate[] };

export interface ApplierInput {
  readonly ownFingerprint: string;
  readonly membership: Membership | null;
  /**
   * The hashes of correctly signed payloads that this node has refused. Further copies of them are ignored.
   */
  readonly refused: readonly RefusedHash[];
  readonly strictTimestampWindow: boolean;
  /** The limits that a payload must stay within. Defaults to the protocol's limits. */
  readonly limits?: PayloadLimits | undefined;
}
