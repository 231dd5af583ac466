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
   * The fingerprint of the leader that the node trusts when it rejoins. Normally this is the grove's first
   * leader, because every later leader can be verified from that leader's key. After a takeover with the
   * recovery key, it is the current leader.
   */
  readonly leaderFingerprint: string;
  readonly leaderKey: string | null;
  readonly recoveryKey: string | null;
  /**
   * The fingerprint of the grove's founder. After a takeover with the recovery key, it is that key's
   * fingerprint. Together with `groveId`, it identifies the grove when its floor (`GroveFloor`) is stored.
   */
  readonly beginner: string;
  /**
   * The newest version that the node has stored. `line` is that version's term chain, under the name that
   * existing recovery files use.
   */
  readonly confirmed: { readonly seq: number; readonly line?: string; readonly createdAt: string };
  /** The members to dial, best first. */
  readonly targets: readonly { readonly address: string; readonly fingerprint: string }[];
  /**
   * The members whose dials this node accepts while it rejoins. The list is needed because a hub may be
   * unable to dial any member itself, and has to wait until one dials it.
   */
  readonly callers: readonly string[];
  /**
   * Whether the version in `confirmed` lists a member other than this node. A recovery file of release 0.5.0
   * lacks this field.
   */
  readonly hasPeers?: boolean;
  /** If the node was restored from a backup, the number of the version in that backup. */
  readonly backupSeq?: number;
}

/**
 * Returns the newest version that the recovery file records, in the form that `isLater` compares. The file
 * does not have that version's hash.
 */
export function confirmedVersion({ confirmed: { seq, line } }: RejoinRoute): VersionId {
  return versionFrom(line, seq);
}
