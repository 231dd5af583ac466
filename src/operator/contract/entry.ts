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
  readonly result: ResultTypes<unknown>;
}

/** Carries a type for the compiler. At run time it is empty. */
export interface ResultTypes<Result> {
  readonly type?: Result;
}

/** Declares a method's result. */
export function result<Result>(): ResultTypes<Result> {
  return {};
}

export type Plain<Value> = Json extends Value
  ? Value
  : Value extends string | number | boolean | null | undefined
    ? Value
    : Value extends readonly (infer Item)[]
      ? readonly Plain<Item>[]
      : { [Field in keyof Value]: Plain<Value[Field]> };

/** The input of a schema with read-only lists. A schema that takes any input, as that of an app's definition, takes any object. */
export type Sendable<Input> = unknown extends Input
  ? { readonly [field: string]: Json }
  : { readonly [Field in keyof Input]: Sendable<Input[Field]> };

export type PageOf<Declared> = Declared extends { readonly paged: unknown }
  ? { readonly limit?: number; readonly offset?: number }
  : unknown;
