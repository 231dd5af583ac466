/** The part of a member's recovery file that leads back into its grove. */

import { versionFrom } from '../payload/payload-order.ts';
import type { VersionId } from '../types.ts';

/** How a node finds its grove without a payload: what an invite has, with current addresses. */
export interface RejoinRoute {
  readonly groveId: string;
  readonly isRevoked: boolean;
  /** The founder, so that any later leader is accepted. After a recovery, the leader. */
  readonly leaderFingerprint: string;
  readonly leaderKey: string | null;
  readonly recoveryKey: string | null;
  /** Who began the grove, as in `GroveFloor`. */
  readonly beginner: string;
  /** The newest version that the node has stored. `line` is the stored name of its term chain. */
  readonly confirmed: { readonly seq: number; readonly line?: string; readonly createdAt: string };
  /** Best first. */
  readonly targets: readonly { readonly address: string; readonly fingerprint: string }[];
  /** Members whose dials are answered: a hub may be unable to dial anybody. */
  readonly callers: readonly string[];
  /** Whether the confirmed version lists another node. Absent in a recovery file of 0.5.0. */
  readonly hasPeers?: boolean;
  /** After a restore: the version of the backup. */
  readonly backupSeq?: number;
}

/** The confirmed version, for comparisons by `isLater`. Its hash is not stored. */
export function confirmedVersion({ confirmed: { seq, line } }: RejoinRoute): VersionId {
  return versionFrom(line, seq);
}
