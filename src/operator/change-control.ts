/** What the members' reports and the history say about single changes. The daemon implements it. */
import type { ChangeProgress } from '../protocol/gossip/change-progress.ts';
import type { Place, Refusal, Verdict } from '../protocol/types.ts';

export interface UnfollowedName {
  readonly name: string;
  /** The most similar name that an app follows; null when the leader knows none. */
  readonly nearest: string | null;
}

export interface ChangeControl {
  /** How the change of this version stands. With `places`: the last change of one of these values up to that version. */
  progress(seq: number, places?: readonly Place[]): Promise<Verdict<ChangeProgress, Refusal>>;
  /** Those of the names that no app is known to follow. Empty on a member, and while no app follows anything. */
  unfollowed(names: readonly string[]): readonly UnfollowedName[];
  /** The version with the change that fails on this member; null when no stored version is to blame. */
  failedOn(fingerprint: string): Promise<number | null>;
  /** The labels and the fingerprints of revoked members. */
  revokedNames(): Promise<readonly string[]>;
}
