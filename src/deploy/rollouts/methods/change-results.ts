/** What the members' reports and the history say about single changes. The daemon implements it. */

import type { HistoryChange, Payload, Place, Refusal, Result, RetryScope } from '../../../protocol/types.ts';
import type { Finding } from '../../apps/rules/index.ts';
import type { FailedInForce } from '../../releases/actors/failed-values.ts';
import type { ChangeProgress } from '../rules/change-progress.ts';
import type { Concern } from '../rules/concerned-members.ts';

export interface UnfollowedName {
  readonly name: string;
  /** The most similar name that an app follows; null when the leader knows none. */
  readonly nearest: string | null;
}

/** An app with an app param that follows the param `follows`. */
export interface ParamTaker {
  readonly app: string;
  readonly follows: string;
  readonly secret: boolean;
}

type Named = readonly { readonly fingerprint: string; readonly label: string }[];

/** Of the members that a request to retry is for, by their last reports. */
export interface RetriedMembers {
  /** Members that have something to try again. */
  readonly failing: Named;
  /** The apps that run now, outside their maintenance windows. Absent when there are none. */
  readonly hurried?: readonly (Named[number] & { readonly app: string })[];
  /** Members with an app that is held on site, and stays held. */
  readonly held: Named;
  /** Always empty. The command line of the previous release reads it. */
  readonly unable: Named;
}

/** The members that a restart request addresses, by their last reports. Members without the app are in no list. */
export interface RestartedMembers {
  readonly asked: Named;
  /** Those of the asked members that are off. Absent without any. */
  readonly off?: Named;
  /** Their app fails, has undone a change, or is held. */
  readonly skipped: Named;
  /** Always empty. The command line of the previous release reads it. */
  readonly unable: Named;
}

/** The same for a resume. */
export interface ResumedMembers extends RestartedMembers {
  /** Their app is not held. */
  readonly skipped: Named;
  /** Their release is too old for the request. */
  readonly unable: Named;
}

export interface ChangeControl {
  /**
   * For a param: only members that have undone its value, and had that value in `before` already. That may wait five seconds for
   * members that are just applying it.
   */
  retried(scope: RetryScope, before?: Payload): Promise<RetriedMembers>;
  /** Refused on a node that does not lead. */
  restarted(scope: RetryScope): Promise<Result<RestartedMembers, Refusal>>;
  resumed(scope: RetryScope): Promise<Result<ResumedMembers & Pick<RetryScope, 'clocks'>, Refusal>>;
  /** Whom these changes concern. Empty on a member, and while no app follows anything. */
  concerns(before: Payload, after: Payload, changes: readonly HistoryChange[]): readonly Concern[];
  /** How the change of this version stands. With `places`: the last change of one of these values up to that version. */
  progress(seq: number, places?: readonly Place[]): Promise<Result<ChangeProgress, Refusal>>;
  /** Those of the names that no app is known to follow. Empty on a member, and while no app follows anything. */
  unfollowed(names: readonly string[]): readonly UnfollowedName[];
  /** The apps that follow these params, of those whose definitions this node has. */
  takers(payload: Payload, names: ReadonlySet<string>): readonly ParamTaker[];
  /** A warning for each of these params that is empty in `payload` for a member that requires it. */
  emptyRequired(payload: Payload, names: readonly string[]): readonly string[];
  /** Whether an app of this member requires the param, by its last report. */
  requires(fingerprint: string, name: string): boolean;
  /** Notes for the operator: the members whose rollback will wait for a maintenance window, and how to skip the wait. */
  windowNotes(before: Payload, after: Payload): readonly string[];
  /** The params that the apps of this member, or of any, have as their window. */
  reportedWindows(fingerprint?: string): readonly string[];
  /** The local apps of members for which one of these params is a window that cannot be read, or a secret that windows split. */
  windowFindings(payload: Payload, names: readonly string[]): readonly Finding[];
  /** The failed releases that members will run again, because one of `names`, or else of all params, changes for them. */
  repeatedFailures(before: Payload, after: Payload, names?: ReadonlySet<string>): readonly Finding[];
  /** The values that `after` puts in force, and that have failed outside trials and run nowhere. */
  failedInForce(before: Payload, after: Payload): readonly Pick<FailedInForce, 'name' | 'members'>[];
  /** The version with the change that fails on this member; null when no stored version is to blame. */
  failedOn(fingerprint: string): Promise<number | null>;
  /** The labels and the fingerprints of revoked members. */
  revokedNames(): Promise<readonly string[]>;
}
