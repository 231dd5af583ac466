/** What a handler gets, and how it is tied to its entry in the contract. */

import type * as z from 'zod';
import type { Json, Refusal, RequestActor, Result } from '../protocol/types.ts';
import type { Endpoint } from '../transport/types.ts';
import { contract, type MethodName, type ParamsOf, type ResultOf } from './contract/methods.ts';
import type { EnrolmentDesk } from './enrolment/desk.ts';
import type { EnrolmentServer } from './enrolment/server.ts';
import type { EventsWanted } from './event-stream.ts';
import type { AuthorisedKeys } from './keys.ts';
import type { Surroundings } from './results.ts';
import type { Role } from './roles.ts';
import { ownWords } from './schema-words.ts';
import { refuseShape } from './schemas.ts';
import type { NodeControl } from './served-node.ts';

export type { Surroundings };

/** The parts of the node that methods use. */
export interface MethodNode {
  readonly control: NodeControl;
  readonly keys: AuthorisedKeys;
  readonly endpoint: Endpoint;
  readonly enrolment: { readonly desk: EnrolmentDesk; readonly server: EnrolmentServer };
  readonly version: string;
  readonly hostname: string;
  uptimeSeconds(): number;
  surroundings(): Surroundings;
  /** The addresses others can dial, advertised ones first. */
  dialableAddresses(): readonly string[];
  /** The internal state of the node for a bug report, without secrets. Collects data for this many seconds. */
  debug(seconds: number): Promise<{ readonly [part: string]: Json }>;
  /** Reads the configuration again and applies what can change while the node runs. */
  reload(): Promise<MethodOutcome>;
}

/** One call. */
export interface MethodCall extends MethodNode {
  readonly actor: RequestActor;
  /** The role of the caller's key. It suffices for the method; see `refuseBelow` for parts that need more. */
  readonly role: Role;
  /** Starts the event stream of this connection once the answer is out. False: it has one already. */
  streamEvents(wanted: EventsWanted): boolean;
  /** Opens the feed of a page on this connection. Absent without a connection, or on a node without feeds. */
  openFeed?(): Promise<MethodOutcome>;
  /** Closes the connections of keys that are no longer authorised, once the answer is out. */
  recheckTrust(): void;
  /** The fingerprint of the key that asks, whichever actor the request names. Absent for the page. */
  readonly key?: string;
}

export type MethodOutcome = Result<Json, Refusal>;

/** For answers that are plain JSON, which their types do not express. */
export function asJson(result: Result<unknown, Refusal>): MethodOutcome {
  return result.ok ? { ok: true, value: result.value as Json } : result;
}

export interface Method<Name extends string = string> {
  readonly name: Name;
  run(call: MethodCall, params: { readonly [key: string]: Json }): MethodOutcome | Promise<MethodOutcome>;
}

/** Ties a handler to its entry in the contract. A result with a field that the contract lacks is no `Method`, and so does not compile. */
export function implement<Name extends MethodName, Outcome extends Result<ResultOf<Name>, Refusal>>(
  name: Name,
  handle: (call: MethodCall, params: ParamsOf<Name>) => Outcome | Promise<Outcome>,
): MethodUnless<Name, Exclude<FieldsOf<ValueOf<Outcome>>, FieldsOf<ResultOf<Name>>>>;
export function implement(
  name: MethodName,
  handle: (call: MethodCall, params: never) => Result<unknown, Refusal> | Promise<Result<unknown, Refusal>>,
): unknown {
  return defineMethod<z.ZodType>(name, contract[name].params, (call, params) => {
    const run = async () => asJson(await handle(call, params as never));
    const { request_id } = params as { readonly request_id?: string };
    return request_id === undefined || name === '/grove/withdraw'
      ? run()
      : call.control.withdrawable(request_id, run);
  });
}

type MethodUnless<Name extends string, Undeclared> = [Undeclared] extends [never]
  ? Method<Name>
  : { readonly notInContract: Undeclared };
type ValueOf<Outcome> = Outcome extends { readonly ok: true; readonly value: infer Value } ? Value : never;
/** The fields of a result, or of the rows of a list. */
type FieldsOf<Value> = Value extends readonly (infer Row)[] ? keyof Row : keyof Value;

/**
 * Ties a schema to a handler, so that a handler only ever sees parameters of its own shape. If `schema` is a function, it runs at
 * the first request: schemas take memory, and a node is asked for few of its methods.
 */
function defineMethod<Schema extends z.ZodType>(
  name: string,
  schema: Schema | (() => Schema),
  handle: (call: MethodCall, params: z.infer<Schema>) => MethodOutcome | Promise<MethodOutcome>,
): Method {
  let built: Schema | null = null;
  return {
    name,
    run: (call, params) => {
      built ??= typeof schema === 'function' ? schema() : schema;
      const parsed = built.safeParse(params, { error: ownWords });
      return parsed.success ? handle(call, parsed.data) : refuseShape(parsed.error, name);
    },
  };
}
