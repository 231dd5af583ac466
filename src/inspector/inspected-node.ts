/** The interface between the inspector and its node: reads, operator requests and a few counters. */

import type { DeployNode } from '../deploy/method.ts';
import type { MethodOutcome, OperatorRole } from '../node/operator/index.ts';
import type { RequestActor } from '../node/protocol/types.ts';

export interface InspectedNode {
  readonly fingerprint: string;
  readonly version: string;
  readonly hostname: string;
  /** The root actor of the machines. */
  readonly supervisor: unknown;
  readonly served: DeployNode;
  readonly methods: MethodRoles;
  /** One request as the operator interface reads it, by default with the role `admin`. Never rejects. */
  answer(bytes: Uint8Array, actor: RequestActor, role?: OperatorRole): Promise<MethodOutcome>;
  /** The node has the option `join`, and has not stored a version yet. Absent: false. */
  awaitsGrove?(): boolean;
  /** Counts since the node started. */
  numbers(): NodeNumbers;
  /** Seconds since the process started in which its event loop had work to do. */
  busySeconds(): number;
}

export type MethodRoles = { readonly [name: string]: { readonly role: OperatorRole } };

export interface NodeNumbers {
  readonly malformedLines: number;
  readonly unknownMessages: number;
  readonly connections: number;
  readonly requestsInFlight: number;
  readonly uptimeSeconds: number;
}

/** Where the inspector writes what goes wrong. */
export interface InspectorLog {
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}
