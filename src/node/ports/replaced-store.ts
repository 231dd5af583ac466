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
  /** Fingerprint of the peer that reported the replaced version; null when this node held it. */
  readonly heardFrom: string | null;
  /** Null unless the state is `undone`. */
  readonly undone: UndoneChanges | null;
}

/** A payload that a member handed over, verified. */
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
   * Inserts or replaces the row of this hash, durably. With `payload`, that payload is set aside in the same
   * transaction. Each state has its own bound; the oldest rows go.
   */
  noteReplaced(row: ReplacedRow, payload?: HandedPayload): void;
}
