/** The types of an operator method: its node, its call, and the check of its parameters. */
import type * as z from 'zod';
import type { Json, Refusal, RequestActor, Verdict } from '../protocol/types.ts';
import type { Endpoint } from '../transport/types.ts';
import type { NodeControl } from './control.ts';
import type { EnrolmentDesk } from './enrolment/desk.ts';
import type { EnrolmentServer } from './enrolment/server.ts';
import type { EventsWanted } from './event-stream.ts';
import type { AuthorisedKeys } from './keys.ts';
import type { Role } from './roles.ts';
import { ownWords } from './schema-words.ts';
import { refuseShape } from './schemas.ts';

/** Addresses, carriers and clock difference, which only the running node knows. */
export interface Surroundings {
  /** Why a carrier is not used; null for one that is. */
  readonly carriers: { readonly quic: string | null; readonly tcp: string | null };
  /** Whole seconds by which the leader's clock is ahead, negative when it is behind; null on the leader and when unknown. */
  readonly leader_clock_ahead_secs: number | null;
}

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
  /** Closes the connections of keys that are no longer authorised, once the answer is out. */
  recheckTrust(): void;
}

export type MethodOutcome = Verdict<Json, Refusal>;

/** For answers that are plain JSON, which their types do not express. */
export function asJson(verdict: Verdict<unknown, Refusal>): MethodOutcome {
  return verdict.ok ? { ok: true, value: verdict.value as Json } : verdict;
}

export interface Method {
  readonly name: string;
  run(call: MethodCall, params: { readonly [key: string]: Json }): MethodOutcome | Promise<MethodOutcome>;
}

/**
 * Ties a schema to a handler, so that a handler only ever sees parameters of its own shape. If `schema` is a function, it runs at
 * the first request: schemas take memory, and a node is asked for few of its methods.
 */
export function defineMethod<Schema extends z.ZodType>(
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
