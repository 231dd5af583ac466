/** The state of members and of a rollout, as operators see it. */

import type { NamedMember } from '../../../node/operator/settings/types.ts';
import type { AppTrouble, FetchProgress, NextSteps, TextForm } from '../../../node/protocol/index.ts';
import type { ReportedApps } from '../../../node/protocol/types.ts';
import type { MemberState, Outcome } from '../../rules.ts';
import type { MemberMachine } from './fleet-results.ts';

/**
 * One app's failure on all members where it has the same cause. `next` is the advice for the first member.
 */
export interface SharedFailure extends NextSteps {
  readonly app: string;
  readonly code: string;
  /** Such as `menu failed on shop-04 and 2 more, and was undone`. */
  readonly text: string;
  readonly cause: string;
  /** The likely cause: the version to undo, unless there is `way_back`. */
  readonly cause_seq?: number;
  /**
   * The advice in place of an undo. Its `next` is null when no revert helps, or when the entry's own `next`
   * gives that advice.
   */
  readonly way_back?: NextSteps;
  /** For a failed release: `diagnose` is a command of the definition, whose output no report has. */
  readonly has_diagnose_command?: true;
  /** The trial that this failure has aborted. */
  readonly trial?: number;
  /** The answering node is affected too, so its own problem with this code duplicates this failure. */
  readonly is_own?: true;
  readonly members_count: number;
  /** The first 50, by label. */
  readonly members: readonly NamedMember[];
}

/** The state of a member, as far as this node knows. */
export interface MemberStatus extends NextSteps {
  readonly fingerprint: string;
  readonly label: string;
  readonly is_leader: boolean;
  readonly is_self: boolean;
  /** `revoked`: a version removed it within the last day. */
  readonly state: MemberState | 'revoked';
  /** The state in words, without the label: "off since 19:35". */
  readonly text: string;
  /** Default: `state`. */
  readonly text_form?: TextForm;
  /** Start of this state; null when it is unknown. */
  readonly since: string | null;
  /** The newest version that the member is known to have. */
  readonly seq: number | null;
  /** Time of the last report of the member, direct or forwarded by another member. */
  readonly heard_at: string | null;
  /** Explains why the member is not up to date. Null for an up-to-date member or an unknown reason. */
  readonly reason: string | null;
  /** Problem codes, see `ProblemCode`. A newer release may send others. */
  readonly problems: readonly string[];
  /** The state of its apps that follow a param; null without a report. */
  readonly apps: ReportedApps | null;
  /**
   * The member was heard when the newest version was published, and vanished before it confirmed that
   * version.
   */
  readonly lost: boolean;
  /** The version after which it was lost, also an earlier one; null if it was not. */
  readonly lost_after?: number | null;
  /**
   * The version that is the likely cause of its loss or its first trouble; null when no version is to blame.
   */
  readonly cause_seq?: number | null;
  /**
   * Where an undo of that version would bring back a failed value or an old secret: the revert in its place,
   * if there is one.
   */
  readonly way_back?: NextSteps;
  /**
   * Why apps of the member are not up to date, each with a sentence and the version that is its likely cause.
   */
  readonly troubles?: readonly (AppTrouble & { readonly text: string; readonly cause_seq?: number })[];
  /** The release and the features of its program; null without a report. */
  readonly program?: string | null;
  readonly features?: readonly string[] | null;
  /** Absent in a rollout, and until the member has reported its machine. */
  readonly machine?: MemberMachine;
  /** The longest time that one of its apps may wait and be on probation after a change. */
  readonly takes_seconds?: number;
  /** Absent for a member without groups. */
  readonly groups?: readonly string[];
  /** It is a member of the running trial. */
  readonly is_in_trial?: true;
  /** With the newest version, an app of the member is on probation, or has undone a change. */
  readonly is_on_probation?: true;
  readonly has_undone?: true;
  /**
   * The member only waits for maintenance windows, the last of which opens then. With the offset of its local
   * time.
   */
  readonly window_opens_at?: string;
  /** Of the app that is furthest from having its files. */
  readonly fetch?: FetchProgress;
  /** On the leader, unless the member is done: what `rollout --wait` can expect of it. */
  readonly outcome?: Outcome;
  /** The rollout's `brief` tells of this member in `failures`, and has no sentence about it. */
  readonly is_in_failures?: true;
  /**
   * The member's last healing of a damaged database. `lost` names the first local apps and values of the site
   * that are gone.
   */
  readonly healed?: {
    readonly at: string;
    readonly id: string;
    readonly lost: readonly { readonly app: string; readonly param?: string }[];
    readonly lost_count: number;
  };
}

/** One sentence about the state of the grove, to be shown unchanged. */
export interface RolloutSentence extends NextSteps {
  readonly text: string;
  /** The first sentence, when the text consists of two sentences. */
  readonly heading?: string;
  /** `good`: all is well; `working`: wait a moment; `bad`: somebody has to look. */
  readonly mood: 'good' | 'working' | 'bad';
  /** The member that the sentence is about; null for sentences about this node or the whole grove. */
  readonly fingerprint: string | null;
}

/**
 * The progress of the newest version: which members and apps have it, which are behind, since when and why.
 */
export interface Rollout {
  readonly is_member: boolean;
  /** A summary of the grove's state: at most a dozen sentences, the most important first. */
  readonly sentences: readonly RolloutSentence[];
  /**
   * For people, in place of `sentences` while apps fail: up to ten failures, and the sentences about
   * everything else.
   */
  readonly brief?: {
    readonly sentences: readonly RolloutSentence[];
    readonly failures: readonly SharedFailure[];
  };
  /** The newest version this node knows of; null outside a grove. */
  readonly seq: number | null;
  readonly published_at: string | null;
  /**
   * Every member that was heard at the publish runs the version. If any member has joined, at least one must
   * run it.
   */
  readonly is_through: boolean;
  /** False on a member that is not the leader: the leader knows more. */
  readonly is_complete: boolean;
  readonly up_to_date: number;
  /** By fingerprint; recently revoked members come last. */
  readonly members: readonly MemberStatus[];
  /** On the leader, while a trial runs. `is_through` does not say whether the trial passed. */
  readonly trial?: { readonly id: number; readonly state: TrialState };
}

/** The figures of a rollout, without any words. */
export interface RolloutCounts extends Pick<Rollout, 'trial'> {
  readonly states: ReadonlyMap<MemberStatus['state'], number>;
  readonly lost: number;
  /** Members that report an unhealthy app. */
  readonly unhealthy: number;
  readonly isThrough: boolean;
}

/** The states of a trial, as operators see them. These words are stable. */
export type TrialState =
  /** The members take the tried values. */
  | 'confirming'
  | 'baking'
  /** The bake time is over, and the members are asked again. */
  | 'asking'
  | 'passed'
  /** Nothing goes on without an operator, except that a failure still aborts the trial. */
  | 'paused'
  | 'promoted'
  | 'aborted';
