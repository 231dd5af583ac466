/** Names for the parts of answers that several commands print. All come from the contract of the operator interface. */

import type { AnswerOf, ValueSource } from '../operator/index.ts';
import type { NextSteps } from '../protocol/index.ts';

export type GroveStatusAnswer = AnswerOf<'/grove/status'>;
export type RolloutAnswer = AnswerOf<'/grove/rollout'>;
export type TrialAnswer = NonNullable<AnswerOf<'/grove/trial'>['trial']>;
export type PublishedAnswer = AnswerOf<'/grove/params/apply'>;

/** The level of a value. Without `group` and `member` it is the grove. */
export type SourceAnswer = Printed<ValueSource>;
export type ParamAnswer = Printed<
  AnswerOf<'/grove/params'>[number],
  'name' | 'kind' | 'value' | 'version_seq'
>;
export type ValueAnswer = Printed<AnswerOf<'/grove/values'>[number], 'name' | 'kind' | 'value'>;
export type ChangeAnswer = Printed<AnswerOf<'/grove/history'>[number]['changes'][number], 'change'>;

/**
 * A row as a printing function takes it: the fields of all its variants, optional unless they are `Needed`. A field with a fixed
 * set of words takes any word, because a newer node may know more.
 */
type Printed<Row, Needed extends keyof Row = never> = { readonly [Field in Needed]: Widened<Row[Field]> } & {
  readonly [Field in Exclude<FieldOf<Row>, Needed>]?: Widened<ValueOf<Row, Field>> | undefined;
};
type FieldOf<Row> = Row extends unknown ? keyof Row : never;
type ValueOf<Row, Field> = Row extends unknown ? Row[Field & keyof Row] : never;
type Widened<Value> = Value extends string ? string : Value extends boolean ? boolean : Value;

/**
 * A whole answer as a printing function takes it. At any
 * depth a field is optional unless it is `Needed`, and takes any word. Lists of actions stay as they are.
 */
export type Shown<Answer, Needed extends string> = Answer extends string
  ? string
  : Answer extends NextSteps['actions']
    ? Answer
    : Answer extends readonly (infer Row)[]
      ? readonly Shown<Row, Needed>[]
      : Answer extends object
        ? { readonly [Field in keyof Answer as Extract<Field, Needed>]: Shown<Answer[Field], Needed> } & {
            readonly [Field in keyof Answer as Exclude<Field, Needed>]?:
              | Shown<Answer[Field], Needed>
              | undefined;
          }
        : Answer;

export type ShownStatus = Shown<
  GroveStatusAnswer,
  | 'is_member'
  | 'state'
  | 'role'
  | 'grove_id'
  | 'leader_fp'
  | 'members_count'
  | 'params_count'
  | 'connected_peers'
  | 'problems'
  | 'message'
  | 'bytes_left'
  | 'bytes_max'
  | 'members_left'
>;
export type ShownRollout = Shown<
  RolloutAnswer,
  'sentences' | 'members' | 'text' | 'mood' | 'label' | 'state'
>;
