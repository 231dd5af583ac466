/** The state of apps and mappings in the answers. */

import type { ValueSource } from '../../../node/operator/settings/types.ts';
import type { AppHealth, FetchProgress, ParamKind, RequestActor } from '../../../node/protocol/index.ts';
import type { AppPreviewView } from '../../apps/rules/app-difference.ts';
import type { AppDefinition } from '../../apps/rules/app-types.ts';

/**
 * `retrying`: the last operation failed and will be retried. `held`: nothing is tried until an operator asks.
 * `probation`: the last change waits for its verdict. `rolled-back`: it was undone, and is not tried again.
 * `waiting`: for its maintenance window.
 */
export type AppState =
  | 'not-installed'
  | 'installing'
  | 'idle'
  | 'operating'
  | 'retrying'
  | 'waiting'
  | 'held'
  | 'probation'
  | 'undoing'
  | 'rolled-back';

export interface AppSummary {
  readonly app: string;
  readonly state: AppState;
  /** By the checks of `confirm.every`. */
  readonly health?: AppHealth;
  readonly generation: number;
  readonly params_count: number;
  readonly bound_count: number;
  readonly last_error: string | null;
}

/** An app param that follows a param also has the source of its value. */
export interface AppParamView extends Partial<ValueSource> {
  readonly name: string;
  readonly kind: ParamKind;
  readonly required: boolean;
  readonly default_value: string | null;
  readonly description: string;
  readonly secret: boolean;
  /**
   * Only while the app runs with another value than `value`, as after an undo. Null if it runs without a
   * value, and for a secret.
   */
  readonly runs_with?: string | null;
  /**
   * The value that the app should have, or the default when none is set. Null without either, and always null
   * for a secret.
   */
  readonly value: string | null;
  readonly is_set: boolean;
  /** The param that it follows. */
  readonly grove_param: string | null;
}

export interface OperationView {
  readonly id: number;
  readonly kind: 'install' | 'on_change';
  readonly reason: string;
  readonly attempt: number;
  readonly generation: number;
  readonly seq: number | null;
  /** The params it was about, the change of the grove, and a digest of the value; secrets have none. */
  readonly changes: readonly {
    readonly name: string;
    readonly seq: number | null;
    readonly sha256: string | null;
  }[];
  readonly actor: RequestActor;
  readonly state: 'running' | 'succeeded' | 'failed' | 'interrupted';
  readonly started_at: string;
  readonly finished_at: string | null;
  readonly duration_ms: number | null;
  readonly exit_code: number | null;
  readonly signal: string | null;
  readonly detail: string | null;
  /** Also that of its checks, and for an undo that of the failed health check. */
  readonly output: string | null;
  /** `output` without the text that was taken from `checks`. Absent if there is none. */
  readonly own_output?: string | null;
  /**
   * Its checks, and the last health checks that passed and failed with its values, oldest first. Absent: none
   * ran.
   */
  readonly checks?: readonly {
    readonly name: string;
    readonly state: 'passed' | 'failed';
    readonly exit_code: number | null;
    readonly output: string | null;
  }[];
}

/** An app's definition with its values and operations. */
export interface AppView {
  readonly definition: AppDefinition;
  readonly params: readonly AppParamView[];
  readonly state: AppState;
  /** When the app's state began. Absent when the node does not know. */
  readonly since?: string;
  /** By the checks of `confirm.every`. */
  readonly health?: AppHealth;
  /**
   * When that verdict began, at the earliest with the node's start. Absent for an app that is not watched.
   */
  readonly health_since?: string;
  /** While the app's maintenance window is closed. */
  readonly window_opens_at?: string;
  /** While the app waits for its files. */
  readonly fetch_progress?: FetchProgress;
  readonly generation: number;
  readonly created_at: string;
  /** Operations begun since the last one that succeeded. */
  readonly failures: number;
  readonly last_error: string | null;
  /** The files that differ from their expected content, as of the last comparison; null when none does. */
  readonly difference: string | null;
  /** Only while an operator holds the app. `until` is null for a hold without an end. */
  readonly hold?: { readonly until: string | null };
  /** Newest first. */
  readonly operations: readonly OperationView[];
}

/** What somebody had written into a file of an app before the node wrote it anew. */
export interface OverwrittenView {
  readonly name: string;
  readonly at: string;
  /** Null: the app has that file no more. */
  readonly target: string | null;
  /** On the node's disk. */
  readonly path: string;
  readonly bytes: number;
}

export type MappingState = 'in-sync' | 'pending' | 'applying' | 'failed' | 'incompatible' | 'rolled-back';

/** The source is absent while this node has no value of the param. */
export interface MappingView extends Partial<ValueSource> {
  readonly app: string;
  readonly app_param: string;
  readonly grove_param: string;
  readonly state: MappingState;
  readonly applied_seq: number | null;
  readonly last_error: string | null;
}

export interface Warned {
  /** Parts of the definition that will probably not do what its author meant. */
  readonly warnings?: readonly string[];
}

export interface Scheduled {
  /** `accepted`: the app has begun to apply the change. */
  readonly schedule: 'accepted' | 'not_scheduled';
  readonly generation: number;
  /** Of a run or a retry: the earlier apps for which it would have waited without the request. */
  readonly not_waited_for?: readonly string[];
}

export interface AppCreated extends Warned {
  readonly app: string;
  readonly generation: number;
}

export interface AppApplied extends Scheduled, Warned {
  readonly app: string;
  readonly created: boolean;
  /** The fields of the definition that changed. */
  readonly changed: readonly string[];
}

export interface AppPreviewed extends AppPreviewView, Warned {}

/** It also has the other fields of the app's definition, in the form that `/apps/create` takes. */
export interface ShownApp extends Omit<AppView, 'definition'> {
  readonly app: string;
  /** Of an app that the grove assigned. */
  readonly signed?: { readonly digest: string; readonly signer: string };
}

export interface Mapped extends Scheduled {
  readonly app: string;
  readonly app_param: string;
  readonly grove_param: string;
  /** The app param got a new value. */
  readonly applied: boolean;
  /** The version of that value; null while the node waits for the key of a secret. */
  readonly seq: number | null;
}
