/**
 * The types with which a method of the operator interface is defined. A method has an entry, which declares
 * its role, parameters and result, and a handler, which runs it. `npm run docs` generates
 * docs/reference/methods.md from the entries, including the comments on them and on their result types.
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

export interface MethodEntry<
  Schema extends z.ZodType = z.ZodType,
  Value = unknown,
  Paged extends Paging = Paging,
> {
  /**
   * The lowest role that may call the method.
   * - `read` is for methods that change nothing, and show neither a secret nor a file on the node's machine.
   * - `publish` is for methods that change params and trials.
   * - `admin` is needed for apps, for example, because apps run commands and their files can hold secrets.
   */
  readonly role: OperatorRole;
  /**
   * The lowest role that may call the method with `dry_run: true`. With a lower role here, a CI job can check
   * pull requests without having a key that can publish.
   */
  readonly dryRunRole?: OperatorRole;
  /**
   * Set this for a method that needs a higher role than `read`, but stores nothing. Such a method may be
   * called while an upgrade of Grove can still be rolled back, because the rollback would lose nothing.
   */
  readonly storesNothing?: true;
  /**
   * Set this for a method that returns a list in pages, selected with `limit` and `offset`. Use true if the
   * result itself is the list. Otherwise give the name of the result's field that holds the list.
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
> extends MethodEntry<Schema, Value, Paged> {
  run(call: Call, params: z.output<Schema>): Result<Value, Refusal> | Promise<Result<Value, Refusal>>;
  /**
   * Adds details to the rows of the requested page. Use it for details that would take too long to compute
   * for the whole list.
   */
  describePage?(call: MethodCall<Node>, page: Value): Promise<Value>;
}

/** The parts of the operator server that every method's handler can use. */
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
  /** The addresses at which other nodes can dial this node, with the advertised addresses first. */
  dialableAddresses(): readonly string[];
  /**
   * Collects the node's internal state for a bug report, for the given number of seconds. The result has no
   * secrets.
   */
  debug(seconds: number): Promise<{ readonly [part: string]: Json }>;
  /** Reads the configuration again and applies what can change while the node runs. */
  reload(): Promise<MethodOutcome>;
}

/** Everything that a handler gets for one call: the server's parts, and the caller. */
export interface MethodCall<Node extends ServedNode = ServedNode> extends ServerParts<Node> {
  readonly actor: RequestActor;
  /**
   * The role of the caller's key. The server has already checked it against the role that the method needs.
   * If a particular request needs a higher role, the handler checks that with `refuseBelow`.
   */
  readonly role: OperatorRole;
  /**
   * Starts the event stream of this connection once the answer has been sent. Returns false if the connection
   * already has one.
   */
  streamEvents(wanted: EventsWanted): boolean;
  /**
   * Opens the feed, the live updates for an inspector page, on the caller's connection. Absent if the call
   * did not arrive over a connection, or if the node serves no feeds.
   */
  openFeed?(): Promise<MethodOutcome>;
  /**
   * Closes the connections of keys that are no longer authorised. That happens after this call's answer has
   * been sent.
   */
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

/** Tells the compiler the type of a method's result. At run time it is an empty object. */
export interface ResultType<Value> {
  readonly type?: Value;
}

export function result<Value>(): ResultType<Value> {
  return {};
}

/**
 * The type of the function that defines a method. It infers the handler's parameter and result types from the
 * method's entry.
 *
 * If a handler returns a field that `result` does not declare, the function's return type is not a `Method`,
 * so the mistake fails to compile.
 *
 * A handler may declare its first argument as just a `Caller`. The handler can then be called without the
 * operator server. The API for programs that embed a node (`node.settings`) calls handlers that way.
 */
export type DefineMethod<Node extends ServedNode> = <
  Value,
  Outcome extends Result<NoInfer<Value>, Refusal>,
  Schema extends z.ZodType = typeof noParams,
  Paged extends Paging = never,
  Call = MethodCall<Node>,
>(
  entry: Omit<MethodEntry<Schema, Value, Paged>, 'params'> & {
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

/** The field names of a result. If the result is a list, the field names of its rows. */
type FieldsOf<Value> = Value extends readonly (infer Row)[] ? keyof Row : keyof Value;
