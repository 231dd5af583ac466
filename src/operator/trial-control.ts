/** The part of the operator interface that reads a node's trial. Its steps are changes of the grove like any other. */

import type { NextSteps } from '../protocol/index.ts';
import type { TrialMember } from '../protocol/trials/judge-trial.ts';
import type { HistoryChange, Payload, Refusal, Verdict } from '../protocol/types.ts';

/** Stable: operators' programs read it. */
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

export interface TrialStatus extends NextSteps {
  /** The version that began the trial. */
  readonly id: number;
  readonly state: TrialState;
  /** Null before a verdict, and when an operator ended the trial without one. */
  readonly verdict: 'passed' | 'failed' | 'paused' | null;
  /** One sentence, to be shown unchanged. */
  readonly text: string;
  /** Why the trial is paused or was aborted. */
  readonly reason: string | null;
  readonly started_at: string;
  readonly bake_secs: number;
  /** Null unless the trial is baking. */
  readonly bake_left_secs: number | null;
  readonly promotes: boolean;
  /** The version that promoted or aborted the trial. */
  readonly ended_seq: number | null;
  readonly changes: readonly HistoryChange[];
  /** `has_tried_values`: the member has not been heard since the abort. */
  readonly members: readonly (TrialMember & { readonly has_tried_values?: true })[];
  /** After a promotion: labels of the members that have taken it, and fail only in apps whose values it did not change. */
  readonly failing_otherwise?: readonly string[];
  /** After an abort: names the members that have no earlier value to go back to. `text` ends with it too. */
  readonly note?: string;
}

export interface TrialControl {
  /** The running trial, or else the last one in the stored history. Only the leader answers for a running trial. */
  trial(): Promise<Verdict<TrialStatus | null, Refusal>>;
  /** Fingerprints of `count` members on which the change from `before` to `after` can be tried. */
  chooseTrialMembers(before: Payload, after: Payload, count: number): Verdict<readonly string[], Refusal>;
}
