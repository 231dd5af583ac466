/** The part of a member's recovery file that lets it rejoin its grove after its database is lost. */

import { versionFrom } from '../payload/payload-order.ts';
import type { VersionId } from '../types.ts';

/**
 * What a node needs to find its grove without a payload. It has the contents of an invite, with current
 * addresses.
 */
export interface RejoinRoute {
  readonly groveId: string;
  readonly isRevoked: boolean;
  /**
   * The fingerprint that the node trusts as the leader's when it rejoins. It is that of the grove's first
   * leader, from which every later leader can be verified. After a takeover with the recovery key, it is that
   * of the current leader.
   */
  readonly leaderFingerprint: string;
  readonly leaderKey: string | null;
  readonly recoveryKey: string | null;
  /**
   * The fingerprint of the key that founded the grove. Together with `groveId`, it identifies the grove's
   * `GroveFloor`.
   */
  readonly beginner: string;
  /**
   * The newest version that the node has stored. `line` is its term chain, under the name that the recovery
   * file uses.
   */
  readonly confirmed: { readonly seq: number; readonly line?: string; readonly createdAt: string };
  /** The members to dial, best first. */
  readonly targets: readonly { readonly address: string; readonly fingerprint: string }[];
  /**
   * The members whose dials this node accepts while it rejoins. The list is needed because a hub may be
   * unable to dial any member itself, and has to wait until one dials it.
   */
  readonly callers: readonly string[];
  /** Whether the confirmed version lists another node. Absent in a recovery file of 0.5.0. */
  readonly hasPeers?: boolean;
  /** The version of the backup, if the node was restored from one. */
  readonly backupSeq?: number;
}

/**
 * Returns the newest version that the recovery file records, in the form that `isLater` compares. The file
 * does not have that version's hash.
 */
export function confirmedVersion({ confirmed: { seq, line } }: RejoinRoute): VersionId {
  return versionFrom(line, seq);
}
