/**
 * The context and events of an app's machine, and the answers of its actors. All of it is plain JSON without param
 * values.
 */
import type { Json, Refusal, Verdict } from '../../src/protocol/types.ts';
import type { GroveEvent } from '../grove-events.ts';
import type { ActuatorToApp, AppOperation, AppRequest, AppSeed, AppToActuator } from './app-events.ts';

export interface AppContext {
  readonly app: string;
  readonly installed: boolean;
  /** Operations begun, and tries that failed before one was, since its newest values were told. */
  readonly attempts: number;
  /** A grove param changed or a command has to run. */
  readonly work: boolean;
  /** An interrupted installation has to run again. */
  readonly installAgain: boolean;
  /** The last operation failed and will be retried. */
  readonly failed: boolean;
  /** The operator's request that is being carried out. */
  readonly request: AppRequest | null;
  readonly operation: AppOperation | null;
  readonly leftovers: readonly string[];
  /** The newest payload number seen for each param that follows a grove param. */
  readonly heard: { readonly [appParam: string]: number };
}

export type LeftoversInput = { readonly app: string; readonly leftovers: readonly string[] };
/** Nothing of a former process runs any more for this app. */
export type LeftoversGone = { readonly type: 'leftovers.gone' };

export interface ChangeInput {
  readonly app: string;
  readonly request: AppRequest | null;
  readonly installAgain: boolean;
}
export type ChangeDone =
  /** The change is stored. `operation` has to run next, unless it is null. */
  | {
      readonly type: 'change.made';
      readonly operation: AppOperation | null;
      readonly attempts: number;
      /** Answers the request. */
      readonly value: { readonly [key: string]: Json };
      readonly events: readonly GroveEvent[];
    }
  | { readonly type: 'change.refused'; readonly refusal: Refusal }
  /** Not stored; worth another try. */
  | {
      readonly type: 'change.failed';
      readonly attempts: number;
      readonly refusal: Refusal;
      readonly events: readonly GroveEvent[];
    };

export type RunInput = { readonly app: string; readonly operation: AppOperation };
/** Sent to the running operation when an operator cancels it. */
export type OperationCancel = { readonly type: 'operation.cancel' };
/** The operation has ended; the store has yet to save its result. */
export type RunDone = { readonly type: 'operation.ended'; readonly succeeded: boolean };
export type RecordDone =
  | {
      readonly type: 'operation.recorded';
      readonly succeeded: boolean;
      /** The operation failed and is not retried without an operator or a newer value. */
      readonly held?: boolean;
      readonly events: readonly GroveEvent[];
    }
  | { readonly type: 'record.failed'; readonly detail: string };

export type RemoveInput = { readonly app: string; readonly request: AppRequest };
export type RemoveDone =
  | { readonly type: 'app.removed'; readonly events: readonly GroveEvent[] }
  | { readonly type: 'remove.failed'; readonly refusal: Refusal };

export type AppMachineEvent = ActuatorToApp | LeftoversGone | ChangeDone | RunDone | RecordDone | RemoveDone;

export interface AppStep {
  readonly changes: Partial<AppContext>;
  readonly effects: readonly AppToActuator[];
}

export function initialAppContext(seed: AppSeed): AppContext {
  const { app, installed, attempts, work, installAgain, failed, leftovers } = seed;
  return {
    app,
    installed,
    attempts,
    work,
    installAgain,
    failed,
    request: null,
    operation: null,
    leftovers,
    heard: {},
  };
}

export function settled(
  requestId: string,
  verdict: Verdict<{ readonly [key: string]: Json }, Refusal>,
): AppToActuator {
  return { type: 'app.settled', requestId, verdict };
}

/** An empty list of events sends no message. */
export function happened(events: readonly GroveEvent[]): AppToActuator[] {
  return events.length === 0 ? [] : [{ type: 'app.happened', events }];
}
