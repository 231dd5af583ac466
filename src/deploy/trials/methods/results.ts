/** The part of the operator interface that reads a node's trial. Its steps are changes of the grove like any other. */

import type { NextSteps } from '../../../protocol/index.ts';
import type {
  HistoryChange,
  Payload,
  Place,
  Refusal,
  Result,
  Trial,
  Wave,
  Widening,
} from '../../../protocol/types.ts';
import type { SharedFailure } from '../../rollouts/methods/results.ts';
import type { FailedValue, FirstWave, PlannedTrial, WantedPlace } from '../../rules.ts';
import type { TrialMember } from '../rules/judge-trial.ts';

/** These words are stable. */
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
  /** Absent for a trial of one wave. `members_count`: of the whole trial from this wave on; null until it begins. */
  readonly waves?: readonly {
    readonly name: string;
    readonly state: 'done' | 'current' | 'planned';
    readonly members_count: number | null;
  }[];
  /** Another leader began the trial, so any further waves of its plan are unknown here. */
  readonly plan_lost?: true;
  /** The failures and restarts that began the bake time of this wave again. Absent without any. */
  readonly setbacks?: readonly string[];
  /** The trial was running already when this process began to lead. */
  readonly leader_restarted?: true;
  /** The trial that this one has overtaken, and that the leader takes up again when this one ends. */
  readonly displaced?: { readonly id: number; readonly params: readonly string[] };
  /** The version that promoted or aborted the trial. */
  readonly ended_seq: number | null;
  readonly changes: readonly HistoryChange[];
  /** `has_tried_values`: the member has not been heard since the abort. */
  readonly members: readonly (TrialMember & { readonly has_tried_values?: true })[];
  /** After a promotion: labels of the members that have taken it, and fail only in apps whose values it did not change. */
  readonly failing_otherwise?: readonly string[];
  /** After an abort: names the members that have no earlier value to go back to. `text` ends with it too. */
  readonly note?: string;
  /** The failures of apps that aborted the trial. */
  readonly failures?: readonly SharedFailure[];
  /** After a failure: the end of the failed commands' output, with `tell_leader`. Never for a key with the role `read`. */
  readonly outputs?: readonly {
    readonly fingerprint: string;
    readonly label: string;
    readonly app: string;
    readonly output: string;
  }[];
}

export interface TrialControl {
  /** The running trial, or else the last one in the stored history. Only the leader answers for a running trial. */
  trial(id?: number): Promise<Result<TrialStatus | null, Refusal>>;
  trialOutputs(trial: TrialStatus): NonNullable<TrialStatus['outputs']>;
  /**
   * Chooses the members that would try the change from `before` to `after`. `wanted`: fingerprints, or a number for
   * each changed place. `earlier`: the members of a trial that the change joins.
   */
  firstWave(
    before: Payload,
    after: Payload,
    wanted: readonly string[] | number,
    earlier?: readonly string[],
  ): FirstWave;
  /** The places in `wanted` that skip a trial, because they set a new member's first own values. */
  firstOwnValues(held: Payload, wanted: readonly WantedPlace[]): readonly Place[];
  /** The params among these places whose own values never skip a trial. */
  namesToTry(held: Payload, wanted: readonly WantedPlace[]): readonly string[];
  /** The members that `wave` adds to the running trial, or else its next planned wave; null when that is nobody. */
  nextWave(wave?: Wave): Widening | null;
  /** The trial that the running one has overtaken. */
  displacedTrial(): PlannedTrial | null;
  /** The running trial, if it only waits for windows and no member has begun it. */
  unbegunTrial(): PlannedTrial | null;
  /** Whether the change needs no window on `testers`, or with null on any member, and shares no app with the waiting trial. */
  mayOvertake(before: Payload, after: Payload, waiting: Trial, testers: readonly string[] | null): boolean;
  changesOnlyHours(before: Payload, after: Payload): boolean;
  /** The params of which some value has failed on trial. */
  failedParams(): readonly string[];
  /** The values that `after` puts in force, and that have failed on trial. */
  failedValues(before: Payload, after: Payload): readonly FailedValue[];
  /** Notes that a trial leaves these places of a change out, and returns those whose value was not left out before. */
  noteLeftOut(before: Payload, after: Payload, places: readonly Place[]): readonly Place[];
  /** Pauses a trial if the key that began it may no longer publish. */
  recheckTrialKey(mayPublish: (fingerprint: string) => boolean): void;
}
