/** The part of a member's recovery file that leads back into its grove. */

import { versionFrom } from '../payload/payload-order.ts';
import type { VersionId } from '../types.ts';

/**
 * What a node needs to find its grove without a payload. It has the contents of an invite, with current
 * addresses.
 */
export interface RejoinRoute {
  readonly groveId: string;
  readonly isRevoked: boolean;
  /** The founder's fingerprint, so that any later leader is accepted. After a recovery it is the leader's. */
  readonly leaderFingerprint: string;
  readonly leaderKey: string | null;
  readonly recoveryKey: string | null;
  /** The fingerprint of the key that began the grove, as in `GroveFloor`. */
  readonly beginner: string;
  /** The newest version that the node has stored. `line` is the stored name of its term chain. */
  readonly confirmed: { readonly seq: number; readonly line?: string; readonly createdAt: string };
  /** The members to dial, best first. */
  readonly targets: readonly { readonly address: string; readonly fingerprint: string }[];
  /**
   * The members whose dials this node answers. They are needed because a hub may be unable to dial anybody
   * itself.
   */
  readonly callers: readonly string[];
  /** Whether the confirmed version lists another node. Absent in a recovery file of 0.5.0. */
  readonly hasPeers?: boolean;
  /** The version of the backup, if the node was restored from one. */
  readonly backupSeq?: number;
}

/** The confirmed version, for comparisons by `isLater`. Its hash is not stored. */
export function confirmedVersion({ confirmed: { seq, line } }: RejoinRoute): VersionId {
  return versionFrom(line, seq);
}
