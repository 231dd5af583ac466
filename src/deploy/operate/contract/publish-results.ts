/** The answers about published changes, for the operator interface and for embedding programs. */

import type { Changed, SecretReaders, ValueSource } from '../../../node/operator/index.ts';
import type { HistoryChange, Param, ShownGuard, Wording } from '../../../node/protocol/index.ts';
import type { Finding } from '../../apps/rules/index.ts';
import type { Concern } from '../../rollouts/rules/concerned-members.ts';
import type { RestartedMembers, ResumedMembers, RetriedMembers, UnfollowedName } from './change-results.ts';

export interface Published extends Pick<Changed, 'notes' | 'new_readers'> {
  /** The new version; the present one if nothing was published. */
  readonly seq: number;
  /** Empty when nothing was published. After a dry run: what would be. */
  readonly changes: readonly HistoryChange[];
  /** The id of the trial that the change began, or that already tries the applied file's values. */
  readonly trial?: number;
  /** The version with new members' first own values, which skip the trial. `changes` has those too. */
  readonly first_values_seq?: number;
  /**
   * In a dry run that changes groups: the params whose own values stay in a trial, also for a group's new
   * member.
   */
  readonly own_to_try?: readonly string[];
  /** New params that no app is known to follow. Absent without any. */
  readonly unfollowed?: readonly UnfollowedName[];
  /** Warnings about apps' required params that the change leaves empty. Absent without any. */
  readonly empty_required?: readonly string[];
  /** When the change's one value is a maintenance window: how it was read, for people. */
  readonly hours?: string;
  /** Mistakes in the signed apps and groups that the change concerns, at most 40. Absent without any. */
  readonly findings?: readonly Finding[];
  /**
   * For the first 20 changed params: how many of the members that get the value follow it. Without apps, only
   * watched params.
   */
  readonly concerns?: readonly Concern[];
  /** The version asks members to try again. */
  readonly retry?: AskedRetry;
  /**
   * A file's values that stay unpublished, because nobody can try them. `is_new`: no earlier run has left
   * this value out. `is_frozen`: the hours `never` are the cause.
   */
  readonly left_out?: readonly {
    readonly name: string;
    readonly group?: string;
    readonly is_new: boolean;
    readonly is_frozen?: boolean;
  }[];
  /** Of a dry run: the guards that would refuse the change. Absent without any. */
  readonly guards?: readonly ShownGuard[];
  /** Repeats `notes`, with their commands. */
  readonly advice?: readonly Wording[];
  /** Repeats the `notes` about members that keep their own value. */
  readonly warnings?: readonly string[];
}

export interface ParamPublished extends Published, SecretReaders {
  /**
   * Members that do not get the grove's value, because they have their own or a group's. Absent without any.
   */
  readonly overridden?: number;
}

/** What the answers that named one version reported in addition to its changes. */
export interface Answered extends Pick<Published, 'trial' | 'first_values_seq' | 'left_out'> {
  /** The values of a request that this version asks members to try again. */
  readonly values?: readonly AskedValue[];
  /**
   * The values of later requests that published nothing, and so were answered with this version. `all`: the
   * values are too many to list, or unknown.
   */
  readonly repeated?: readonly AskedValue[] | 'all';
}

/** `on` is copied from the request: a group, a label or a fingerprint. */
export type AskedValue = { readonly name: string; readonly on?: string };

export interface AskedRetry extends RetriedMembers {
  /** What is tried again, such as `shop on clinic-7`. */
  readonly text: string;
}

export interface Restarted extends Published {
  /** `text`: such as `shop on clinic-7`. */
  readonly restart: RestartedMembers & { readonly text: string };
}

export interface Resumed extends Published {
  readonly resume: ResumedMembers & { readonly text: string };
}

export interface Retried extends Published {
  readonly retry: AskedRetry;
}

export interface Undone extends Published {
  /** The version that was taken back. */
  readonly undone: number;
}

export interface Reverted extends Published {
  /** The version that promoted the trial that ran in the earlier version. The first note says so. */
  readonly promoted_seq?: number;
  /** The plain params of the grove's level. `changes` has all levels. */
  readonly set: readonly Param[];
  readonly unset: readonly string[];
  /** The secrets that differ from those of the earlier version. */
  readonly secrets_changed: readonly SecretPlace[];
  /** The changed secrets that were put back, or unset because the earlier version lacks them. */
  readonly secrets_restored: readonly SecretPlace[];
  /** The requested secrets that this node cannot open. */
  readonly secrets_unreadable: readonly SecretPlace[];
}

export interface SecretPlace extends ValueSource {
  readonly name: string;
}

export interface FileApplied extends Published {
  /** The labels that no member has, and that were left out. */
  readonly not_joined?: readonly string[];
  /** `hidden`: the values look like a secret, and are emptied. */
  readonly changes: readonly (HistoryChange & { readonly hidden?: true })[];
  /** Names of a flat file that became secrets. */
  readonly sealed?: readonly string[];
  /** Names in the file that stand for a param of another spelling. */
  readonly renamed: readonly { readonly from: string; readonly to: string }[];
  readonly warnings: readonly string[];
}
