/**
 * The context and events of an app's worker, and the answers of its actors. All of it is plain JSON without
 * param values.
 */

import type { Json, Refusal } from '../../../node/protocol/types.ts';
import type { DeployEvent } from '../../machine/deploy-events.ts';
import type {
  AppFinding,
  AppOperation,
  AppRequest,
  AppSeed,
  AppsToApp,
  ProbationVerdict,
  TimedPhase,
  VerdictReached,
} from './app-events.ts';

export interface AppContext
  extends Pick<AppSeed, 'app' | 'installed' | 'work' | 'installAgain' | 'leftovers'> {
  /** Attempts to apply the app's newest values, including those that failed before an operation began. */
  readonly attempts: number;
  /** The last operation failed and will be retried. */
  readonly failed: boolean;
  /** The operator's current request. It may still be waiting for a `prepare` that it cancelled to exit. */
  readonly request: AppRequest | null;
  readonly operation: AppOperation | null;
  /** Null during an operation, and until the worker's first step. */
  readonly timedPhase: TimedPhase | null;
  readonly unfinished?: AppSeed['unfinished'] | null;
  /** A change waits this long for its rest or its share of the spread; null when none waits. */
  readonly waitMs: number | null;
  /** The probation's verdict, until it is stored. */
  readonly verdict: ProbationVerdict | null;
  /** The newest payload number seen for each param that follows a grove param. */
  readonly heard: { readonly [appParam: string]: number };
}

export type StartInput = { readonly app: string; readonly operation: number | null };
export type StartWork = Pick<AppSeed, 'installed' | 'attempts' | 'work' | 'installAgain' | 'failed'>;
/** The app's recovery at the node's start is stored. */
export type StartRecorded = StartWork & {
  readonly type: 'start.recorded';
  readonly events: readonly DeployEvent[];
};

export type LeftoversInput = { readonly app: string; readonly leftovers: readonly string[] };
/** The commands that an earlier process of the node left running for this app have ended. */
export type LeftoversGone = { readonly type: 'leftovers.gone' };

export interface ChangeInput {
  readonly app: string;
  readonly request: AppRequest | null;
  readonly installAgain: boolean;
}
/** `timedPhase` is absent when the change left it unchanged. */
export type ChangeDone = {
  readonly timedPhase?: TimedPhase | null;
} /** The change is stored. `operation` has to run next, unless it is null. */ & (
  | {
      readonly type: 'change.made';
      /**
       * The leader's retry or assignment still waits after this request, so another decision has to follow.
       */
      readonly leavesWork?: true;
      /** The operation is the `prepare` before an installation. */
      readonly leavesInstall?: true;
      readonly operation: AppOperation | null;
      readonly attempts: number;
      /** Answers the request. */
      readonly value: { readonly [key: string]: Json };
      readonly events: readonly DeployEvent[];
    }
  /** Nothing is stored: the values stay with their mappings, where newer ones replace them. */
  | { readonly type: 'change.postponed'; readonly waitMs: number; readonly events: readonly DeployEvent[] }
  | { readonly type: 'change.refused'; readonly refusal: Refusal }
  /** The change could not be stored; a retry may succeed. */
  | {
      readonly type: 'change.failed';
      readonly attempts: number;
      readonly refusal: Refusal;
      readonly events: readonly DeployEvent[];
    }
);

export type RunInput = { readonly app: string; readonly operation: AppOperation };
/** Sent to the running operation when an operator cancels it. */
export type OperationCancel = { readonly type: 'operation.cancel' };
/**
 * Sent to a running `prepare`, which ends if a newer definition or a retry has come, by this request or from
 * the grove.
 */
export type OperationReview = { readonly type: 'operation.review'; readonly requestId: string | null };
/** The request brings nothing that ends the running `prepare`. */
export type OperationKept = { readonly type: 'operation.kept' };
/** The operation has ended; the store has yet to save its result. */
export type RunDone = { readonly type: 'operation.ended'; readonly succeeded: boolean };
/** The operation may run, or has ended without running. */
export type PrepareDone = { readonly type: 'operation.prepared' } | RunDone;
export type RecordDone =
  | {
      readonly type: 'operation.recorded';
      readonly succeeded: boolean;
      /** No back-off follows: an operator, a newer definition or a retry has ended the operation. */
      readonly held?: boolean;
      readonly timedPhase?: TimedPhase | null;
      readonly events: readonly DeployEvent[];
    }
  | { readonly type: 'record.failed'; readonly detail: string };

export type ProbeInput = { readonly app: string };
export type LinkBack = Extract<AppFinding, { type: 'link.back' }>;
export type VerdictInput = { readonly app: string; readonly verdict: ProbationVerdict };
export type VerdictDone =
  | {
      readonly type: 'verdict.recorded';
      readonly isGood: boolean;
      readonly timedPhase: TimedPhase | null;
      readonly events: readonly DeployEvent[];
    }
  | Extract<RecordDone, { type: 'record.failed' }>;

export type RemoveInput = { readonly app: string; readonly request: AppRequest };
export type RemoveDone =
  | { readonly type: 'app.removed'; readonly events: readonly DeployEvent[] }
  | { readonly type: 'remove.failed'; readonly refusal: Refusal };

export type AppMachineEvent =
  | AppsToApp
  | StartRecorded
  | LeftoversGone
  | ChangeDone
  | PrepareDone
  | RecordDone
  | OperationKept
  | VerdictReached
  | VerdictDone
  | RemoveDone;

export function initialAppContext({ phase: _phase, unfinished, ...seed }: AppSeed): AppContext {
  const idle = { request: null, operation: null, timedPhase: null, waitMs: null, verdict: null };
  return { ...seed, ...idle, heard: {}, unfinished: unfinished ?? null };
}
