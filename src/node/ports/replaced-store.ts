/**
 * The part of the store that remembers payloads which were discarded (replaced), for example by a change of
 * leader. They are kept until the leader and its operator have dealt with the changes that may have been
 * lost.
 */
import type { UndoneChanges } from '../protocol/leaders/undone.ts';

/**
 * The state of a replaced payload, whose changes may have been lost:
 * - `doubted`: the payload was replaced on this node, and this node cannot tell whether the changes are lost.
 *   The leader has not given its verdict yet.
 * - `left-out`: the payload was replaced on this node, and the grove went on without it. The leader has not
 *   settled the matter yet.
 * - `claimed`: this node leads, a member has reported the payload as replaced, and this node is waiting to
 *   receive the payload.
 * - `undone`: this node leads, and has found that some of the payload's changes are no longer in force.
 * - `closed`: nothing is left to do, or the operator has dismissed the problem.
 */
export type ReplacedState = 'doubted' | 'left-out' | 'claimed' | 'undone' | 'closed';

export interface ReplacedRow {
  readonly seq: number;
  readonly hash: string;
  readonly state: ReplacedState;
  /** When this node learned that the payload was replaced, in RFC 3339 UTC. */
  readonly noticedAt: string;
  /**
   * The fingerprint of the peer that reported the replaced version, or null if this node held that version
   * itself.
   */
  readonly heardFrom: string | null;
  /** The payload's changes that are no longer in force. Null unless the state is `undone`. */
  readonly undone: UndoneChanges | null;
}

/** A replaced payload that a member has sent to the leader, and that the leader has verified. */
export interface HandedPayload {
  readonly canonical: Uint8Array;
  readonly signature: string;
  readonly leaderKey: string;
}

export interface ReplacedStore {
  /**
   * The replaced payloads that still need attention, oldest first. Those in the state `closed` are left out.
   */
  replacedPayloads(): readonly ReplacedRow[];
  isReplacedClosed(hash: string): boolean;
  /**
   * Durably inserts or replaces the row with this hash. If `payload` is given, the same transaction stores it
   * among the set-aside versions. The number of rows in each state is limited, and the oldest are deleted
   * first.
   */
  noteReplaced(row: ReplacedRow, payload?: HandedPayload): void;
}
