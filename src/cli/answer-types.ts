/**
 * Names for the parts of answers that several commands print. All come from the contract of the operator
 * interface.
 */

import type { AnswerOf } from '../daemon/methods/index.ts';
import type { ValueSource } from '../node/operator/index.ts';

export type { RolloutAnswer, TrialAnswer } from '../deploy/operate/contract/wait-types.ts';
export type GroveStatusAnswer = AnswerOf<'/grove/status'>;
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
 * A row as a printing function takes it: the fields of all its variants, optional unless they are `Needed`. A
 * field with a fixed set of words takes any word, because a newer node may know more.
 */
type Printed<Row, Needed extends keyof Row = never> = { readonly [Field in Needed]: Widened<Row[Field]> } & {
  readonly [Field in Exclude<FieldOf<Row>, Needed>]?: Widened<ValueOf<Row, Field>> | undefined;
};
type FieldOf<Row> = Row extends unknown ? keyof Row : never;
type ValueOf<Row, Field> = Row extends unknown ? Row[Field & keyof Row] : never;
type Widened<Value> = Value extends string ? string : Value extends boolean ? boolean : Value;
