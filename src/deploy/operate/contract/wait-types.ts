/** What a wait ends with. */
import type { AnswerOf } from '../../../daemon/methods/index.ts';
import type { OperatorFailure } from '../../../node/operator/operator-error.ts';
import type { Json, Refusal } from '../../../node/protocol/types.ts';
import type { ChangeProgress } from '../../rollouts/rules/change-progress.ts';
import type { WaitEnd, WaitState } from '../../rollouts/rules/wait-end.ts';

export type RolloutAnswer = AnswerOf<'/grove/rollout'>;
export type TrialAnswer = NonNullable<AnswerOf<'/grove/trial'>['trial']>;

/** Why a wait has failed: one of its own codes, or the code of a request that failed during the wait. */
type WaitCode =
  | 'not_followed'
  | 'no_verdict'
  | 'awaits_window'
  | 'left_out'
  | 'trial_aborted'
  | 'trial_paused'
  | 'trial_unfinished'
  | Refusal['code']
  | OperatorFailure;

/** As `--json` prints an error. */
export interface WaitFailure<Code = WaitCode> {
  readonly code: Code;
  readonly message: string;
  readonly details?: { readonly [key: string]: Json } | undefined;
}

/** The last poll and its judgement. `end` is null while the wait goes on, and after the signal. */
export interface EndedRollout extends WaitState<RolloutAnswer['members'][number]> {
  readonly seq: number;
  readonly rollout: RolloutAnswer;
  readonly progress: ChangeProgress | null;
}

export interface EndedTrial {
  /** As the node sent it last. */
  readonly trial: TrialAnswer;
  /** Null when the leader's answers or the signal have cut the wait short. */
  readonly end: WaitEnd | null;
  /** Null for the end `done`. */
  readonly failure: WaitFailure | null;
}

/** The parts that the wait has reached. It has succeeded if `failure` is null. */
export interface EndedWait {
  readonly version: EndedRollout | null;
  readonly tried: EndedTrial | null;
  readonly promotion: EndedRollout | null;
  readonly failure: WaitFailure | null;
}
