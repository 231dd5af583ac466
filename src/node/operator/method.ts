/**
 * The form of a method's entry, and what its handler gets. `npm run docs` writes docs/reference/methods.md
 * from the entries, with their comments and those of their results.
 */

import type * as z from 'zod';
import type { Json, Refusal, RequestActor, Result } from '../protocol/types.ts';
import type { Endpoint } from '../transport/index.ts';
import type { EnrolmentServer } from './enrolment/server.ts';
import type { EnrolmentService } from './enrolment/service.ts';
import type { EventsWanted } from './event-stream.ts';
import type { AuthorisedKeys } from './keys.ts';
import type { Surroundings } from './results.ts';
import type { OperatorRole } from './roles.ts';
import { noParams } from './schemas.ts';
import type { ServedNode } from './served-node.ts';

export interface Entry<Schema extends z.ZodType = z.ZodType, Value = unknown, Paged extends Paging = Paging> {
  /**
   * The lowest role that may call the method. `read` changes nothing, and shows neither a secret nor a file
   * of the node's machine. `publish` changes params and trials. Apps need `admin`, because they run commands
   * and their files can hold secrets.
   */
  readonly role: OperatorRole;
  /**
   * The lowest role that may call the method with `dry_run: true`, so that a job for pull requests needs no
   * key that can publish.
   */
  readonly dryRunRole?: OperatorRole;
  /**
   * Set for a method that needs a higher role than `read`, but stores nothing. It may be called while an
   * upgrade can still be rolled back, because the rollback would lose nothing.
   */
  readonly storesNothing?: true;
  /**
   * Set for a method that takes `limit` and `offset`. It is true if the result itself is the list, and
   * otherwise names the field of the result that holds the list.
   */
  readonly paged?: Paged;
  /**
   * Builds the schema of the parameters. It is called only at the first request, because schemas take memory,
   * and most methods of a node are never called.
   */
  readonly params: () => Schema;
  readonly result: ResultType<Value>;
}

type Paging = true | string;

export interface Method<
  Node extends ServedNode = ServedNode,
  Schema extends z.ZodType = z.ZodType,
  Value = unknown,
  Paged extends Paging = Paging,
  Call = MethodCall<Node>,
> extends Entry<Schema, Value, Paged> {
  run(call: Call, params: z.output<Schema>): Result<Value, Refusal> | Promise<Result<Value, Refusal>>;
  /** Adds details to the rows of one page that would take too long to compute for the whole list. */
  describePage?(call: MethodCall<Node>, page: Value): Promise<Value>;
}

/** The parts of the server that every call can use. */
export interface ServerParts<Node extends ServedNode = ServedNode> {
  readonly node: Node;
  readonly methods: ReadonlyMap<string, { readonly role: OperatorRole }>;
  readonly keys: AuthorisedKeys;
  readonly endpoint: Endpoint;
  readonly enrolment: { readonly service: EnrolmentService; readonly server: EnrolmentServer };
  readonly version: string;
  readonly hostname: string;
  /** Whole seconds since the node started. */
  uptimeSeconds(): number;
  surroundings(): Surroundings;
  /** The addresses others can dial, advertised ones first. */
  dialableAddresses(): readonly string[];
  /**
   * The internal state of the node for a bug report, without secrets. Collects data for this many seconds.
   */
  debug(seconds: number): Promise<{ readonly [part: string]: Json }>;
  /** Reads the configuration again and applies what can change while the node runs. */
  reload(): Promise<MethodOutcome>;
}

/** Everything that a handler gets for one call: the server's parts, and the caller. */
export interface MethodCall<Node extends ServedNode = ServedNode> extends ServerParts<Node> {
  readonly actor: RequestActor;
  /**
   * The role of the caller's key. It has already been checked against the method's role. A handler uses
   * `refuseBelow` where a particular request needs a higher one.
   */
  readonly role: OperatorRole;
  /**
   * Starts the event stream of this connection once the answer has been sent. Returns false if the connection
   * already has one.
   */
  streamEvents(wanted: EventsWanted): boolean;
  /** Opens the feed of a page on this connection. Absent without a connection, or on a node without feeds. */
  openFeed?(): Promise<MethodOutcome>;
  /** Closes the connections of keys that are no longer authorised, once the answer is out. */
  recheckTrust(): void;
  /**
   * The fingerprint of the caller's key, even if the request names someone else as its `actor`. Absent for
   * requests from the node's own web page.
   */
  readonly key?: string;
}

export type MethodOutcome = Result<Json, Refusal>;

/** The parameters as a handler gets them: checked, and with their defaults. */
export type ParsedBy<Params extends () => z.ZodType> = z.output<ReturnType<Params>>;

/** Carries a type for the compiler. At run time it is empty. */
export interface ResultType<Value> {
  readonly type?: Value;
}

export function result<Value>(): ResultType<Value> {
  return {};
}

/**
 * The type of the function that defines a method, and that gives the handler the types of its entry. A
 * handler that answers with a field that `result` lacks does not yield a `Method`, so the mistake fails to
 * compile. A handler that declares that it needs only a `Caller` can also be called without the server, as
 * `node.settings` does.
 */
export type DefineMethod<Node extends ServedNode> = <
  Value,
  Outcome extends Result<NoInfer<Value>, Refusal>,
  Schema extends z.ZodType = typeof noParams,
  Paged extends Paging = never,
  Call = MethodCall<Node>,
>(
  entry: Omit<Entry<Schema, Value, Paged>, 'params'> & {
    /** The schema of the parameters. Absent if the method takes none. */
    readonly params?: () => Schema;
    run(call: Call, params: z.output<Schema>): Outcome | Promise<Outcome>;
    describePage?(call: MethodCall<Node>, page: NoInfer<Value>): Promise<NoInfer<Value>>;
  },
) => Unless<Exclude<FieldsOf<ValueOf<Outcome>>, FieldsOf<Value>>, Method<Node, Schema, Value, Paged, Call>>;

export function methodsOf<Node extends ServedNode>(): DefineMethod<Node> {
  return (entry) => ({ params: () => noParams, ...entry }) as never;
}

/** Defines a method of the node. */
export const method = methodsOf<ServedNode>();

type Unless<Undeclared, Defined> = [Undeclared] extends [never]
  ? Defined
  : { readonly notInResult: Undeclared };
type ValueOf<Outcome> = Outcome extends { readonly ok: true; readonly value: infer Value } ? Value : never;

/** The fields of a result, or of the rows of a list. */
type FieldsOf<Value> = Value extends readonly (infer Row)[] ? keyof Row : keyof Value;
