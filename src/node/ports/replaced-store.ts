/**
 * The part of the store that remembers replaced payloads until the leader and its operator have dealt with
 * them.
 */
import type { UndoneChanges } from '../protocol/leaders/undone.ts';

/**
 * - `doubted`, `left-out`: this node replaced the payload, and the leader has not settled it.
 * - `claimed`: this node leads, and has a member's word for the payload.
 * - `undone`: this node led, and found changes of the payload that are not in force.
 * - `closed`: nothing is left to do, or the operator dismissed it.
 */
export type ReplacedState = 'doubted' | 'left-out' | 'claimed' | 'undone' | 'closed';

export interface ReplacedRow {
  readonly seq: number;
  readonly hash: string;
  readonly state: ReplacedState;
  /** RFC 3339 UTC. */
  readonly noticedAt: string;
  /**
   * The fingerprint of the peer that reported the replaced version, or null if this node held that version
   * itself.
   */
  readonly heardFrom: string | null;
  /** The payload's changes that are no longer in force. Null unless the state is `undone`. */
  readonly undone: UndoneChanges | null;
}

/** A replaced payload that a member has sent to the leader, after its verification. */
export interface HandedPayload {
  readonly canonical: Uint8Array;
  readonly signature: string;
  readonly leaderKey: string;
}

export interface ReplacedStore {
  /** All rows that are not closed, oldest first. */
  replacedPayloads(): readonly ReplacedRow[];
  isReplacedClosed(hash: string): boolean;
  /**
   * Durably inserts or replaces the row with this hash. If `payload` is given, it is set aside in the same
   * transaction. The number of rows in each state is limited, and the oldest are deleted first.
   */
  noteReplaced(row: ReplacedRow, payload?: HandedPayload): void;
}
