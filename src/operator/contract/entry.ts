/** The form of one entry in the table of methods. */
import type * as z from 'zod';
import type { Json } from '../../protocol/types.ts';
import type { Role } from '../roles.ts';

export interface Entry {
  /**
   * The least role. `read` changes nothing, and shows neither a secret nor a file of the node's machine. `publish` changes params
   * and trials. Apps need `admin`, because they run commands and their files can hold secrets.
   */
  readonly role: Role;
  /** The least role with `dry_run: true`, so that a job for pull requests needs no key that can publish. */
  readonly dryRunRole?: Role;
  /** Although the method needs more than `read`, it stores nothing that a failed upgrade could take back. */
  readonly storesNothing?: true;
  /** The method takes `limit` and `offset`. True when the result is the list, or else the field of the result that has it. */
  readonly paged?: true | string;
  /** Called at the first request: schemas take memory, and a node is asked for few of its methods. */
  readonly params: () => z.ZodType;
  readonly result: ResultTypes<unknown, unknown>;
}

/** Carries two types for the compiler. At run time it is empty. */
export interface ResultTypes<Result, Answer> {
  readonly ofThisRelease?: Result;
  readonly ofAnyRelease?: Answer;
}

/**
 * Declares a method's result. `Later` names the required fields, at any depth, that an earlier release does not give. The handler
 * must return these fields. The command line must work without them, because it may talk to an older node.
 */
export function result<Result, Later extends FieldIn<Result> = never>(): ResultTypes<
  Result,
  Lacking<Result, Later>
> {
  return {};
}

type Scalar = string | number | boolean | null | undefined;

/** The names of all fields of a value, at any depth. */
type FieldIn<Value> = Json extends Value
  ? never
  : Value extends Scalar
    ? never
    : Value extends readonly (infer Item)[]
      ? FieldIn<Item>
      : { [Field in keyof Value]-?: Field | FieldIn<Value[Field]> }[keyof Value];

/** The value with the fields `Later` optional, at any depth. */
export type Lacking<Value, Later> = Json extends Value
  ? Value
  : Value extends Scalar
    ? Value
    : Value extends readonly (infer Item)[]
      ? readonly Lacking<Item, Later>[]
      : { [Field in keyof Value as Exclude<Field, Later>]: Lacking<Value[Field], Later> } & {
          [Field in keyof Value as Extract<Field, Later>]?: Lacking<Value[Field], Later>;
        };

/** The input of a schema with read-only lists. A schema that takes any input, as that of an app's definition, takes any object. */
export type Sendable<Input> = unknown extends Input
  ? { readonly [field: string]: Json }
  : { readonly [Field in keyof Input]: Sendable<Input[Field]> };

export type PageOf<Declared> = Declared extends { readonly paged: unknown }
  ? { readonly limit?: number; readonly offset?: number }
  : unknown;
