/**
 * The events around apps: from operators and the supervisor to the apps actor, and from there to the machine
 * of each app and back. None of them holds the value of a param: values stay in the store, and with the
 * pending requests.
 */

import type { Json, Refusal, Result } from '../../../node/protocol/index.ts';
import type { DeployEvent } from '../../machine/deploy-events.ts';
import type { AppAsk, AppPhase, PhaseEvent } from '../rules/index.ts';

export const appsName = 'apps';

export type AppAskKind = AppAsk['what'];

/** A run of an app's commands. */
export interface AppOperation {
  readonly id: number;
  readonly kind: 'install' | 'on_change';
  /** The operation restores the last good values or files. */
  readonly isUndo?: boolean;
  /** The operation runs the app's `prepare` and nothing else. */
  readonly isPrepare?: boolean;
  /** The app has `check` or `confirm`, so the operation waits for its turn and its link probe. */
  readonly isGuarded?: boolean;
}

/** The app's phase and its clocks, while nothing runs. Times count from now. */
export interface TimedPhase {
  readonly phase: AppPhase['is'];
  /** The time that is left of the probation of a change, a repair or an undo. */
  readonly probationMs?: number;
  /** How long the worker starts no operation by itself. Null: until an operator asks for a run. */
  readonly holdMs?: number | null;
  /** A failed undo, an undone change, or the `prepare` of a settled app is due for another try. */
  readonly isRetried?: true;
  /** A change waits for the app's maintenance window, and the wall clock is read again after this time. */
  readonly windowMs?: number;
}

/** The state of an app when its machine starts. */
export interface AppSeed {
  readonly app: string;
  /** The stored phase. Default: `settled`. */
  readonly phase?: AppPhase['is'];
  /**
   * The node's last process ended during work on this app. `operation` is the id of the interrupted
   * operation.
   */
  readonly unfinished?: { readonly operation: number | null };
  readonly installed: boolean;
  /** Operations begun to apply the app's newest values. */
  readonly attempts: number;
  /** A grove param changed or a command has to run. */
  readonly work: boolean;
  /** An installation was cut short. */
  readonly installAgain: boolean;
  /** The last operation failed or was cut short, and is retried after its back-off. */
  readonly failed: boolean;
  /** Ids of tasks that a killed process of this node may have left behind. */
  readonly leftovers: readonly string[];
}

export interface WaitingParam {
  readonly appParam: string;
  readonly seq: number;
}

// Operator → supervisor → apps → registry or app.
/**
 * A request of an operator about an app. Its values are stored under the request's id, outside the events.
 */
export type AppRequest = {
  readonly type: 'app.request';
  readonly requestId: string;
  readonly app: string;
  readonly what: AppAskKind;
};

// Supervisor → apps.
/** A payload changed params or asks for a retry: apps may have work. */
type ParamsChanged = {
  readonly type: 'params.changed';
  readonly seq: number;
  /** A changed param is named like the param of a signed app. */
  readonly mayAssign?: true;
};
export type SupervisorToApps = AppRequest | ParamsChanged;

// Registry or app → apps, which passes them to the supervisor.
/** A request about an app ended. */
export type AppSettled = {
  readonly type: 'app.settled';
  readonly requestId: string;
  readonly verdict: Result<{ readonly [key: string]: Json }, Refusal>;
};
/** Events about an app for operators. */
export type AppHappened = { readonly type: 'app.happened'; readonly events: readonly DeployEvent[] };

// Apps ⇄ registry.
/** Find the mappings that have a pending value. */
type PendingFind = { readonly type: 'pending.find' };
/** Look an app up again: its machine failed. */
type AppLook = { readonly type: 'app.look'; readonly app: string };
export type AppsToRegistry = AppRequest | PendingFind | AppLook;
/** The stored apps of this node, with the operations that a previous process did not finish. */
type RegistryRead = { readonly type: 'registry.read'; readonly apps: readonly AppSeed[] };
/** These apps have mappings that wait. */
type PendingFound = {
  readonly type: 'pending.found';
  readonly apps: readonly { readonly app: string; readonly params: readonly WaitingParam[] }[];
};
/**
 * The registry read an app for which the apps actor has to start a machine, because the app is new or its
 * machine failed.
 */
type AppFound = { readonly type: 'app.found'; readonly seed: AppSeed };
/** The grove assigns a definition that its app has not taken, and the verifier may have a new answer. */
export type OffersDue = { readonly type: 'offers.due' };
export type RegistryToApps = OffersDue | RegistryRead | PendingFound | AppFound | AppSettled | AppHappened;

// Round of offers → apps.
/** The verifier has answered for every assigned definition. */
export type OffersAnswered = { readonly type: 'offers.answered'; readonly isAnyRefused: boolean };
export type OffersToApps = OffersAnswered | PendingFound | AppFound | AppHappened;

// Apps → app (AppRequest too).
/** Grove params that this app follows changed. */
export type AppWork = { readonly type: 'app.work'; readonly params: readonly WaitingParam[] };
export type AppsToApp = AppRequest | AppWork;

// App ⇄ its worker (AppsToApp too).
export type WorkerToApp =
  | { readonly type: 'operation.began' }
  /** The worker runs no operation now. With `failed`, the worker waits for its back-off to end. */
  | { readonly type: 'worker.rested'; readonly timedPhase: TimedPhase | null; readonly failed: boolean };
export type ProbationVerdict = 'good' | 'bad' | 'cancelled';
/** The worker is to store the verdict on a probation, or on tried values. */
export type VerdictReached = { readonly type: 'verdict.reached'; readonly verdict: ProbationVerdict };

// An actor of the worker → app.
/** The app is to store a step in which these events happened. The step's values travel beside the event. */
export type StepProposed = { readonly type: 'step.proposed'; readonly events: readonly PhaseEvent[] };

// File watch, health actor, or the wait for a retry → app.
export type AppFinding =
  /** `reason`: somebody has changed a file, or its template. */
  | { readonly type: 'files.differ'; readonly reason: 'drift' | 'template' }
  /** The state of the template files of an undone change. */
  | { readonly type: 'templates.seen'; readonly templates: string }
  /** The health check that the leader's retry began has failed. */
  | { readonly type: 'retry.check-failed' }
  /** An undone change is to be tried again: the link probe passes again, or the back-off is over. */
  | { readonly type: 'link.back' };

// App, or the node → the app's health actor.
export type HealthPace = 'paused' | 'probation' | 'routine';
export type ToHealth =
  | { readonly type: 'health.pace'; readonly pace: HealthPace }
  /** The time of the probation has run out. */
  | { readonly type: 'probation.expired' }
  /** This member's trial has begun or ended, or the leader has asked after the bake time. */
  | { readonly type: 'trial.moved' }
  /** The leader has asked for a retry of this app. */
  | { readonly type: 'retry.asked' };

// Health actor → app.
export type HealthToApp =
  /** The probes have passed without interruption for `confirm.for_ms`. */
  | { readonly type: 'probes.passed' }
  /** The verdict or the number of failures among the last ten checks has changed. */
  | { readonly type: 'health.changed'; readonly health: string; readonly recentFailures: number }
  /** The wanted state is in force and unhealthy, and has just failed a check. */
  | { readonly type: 'health.failed' }
  | Extract<AppFinding, { type: 'retry.check-failed' }>;

// Health actor ⇄ its checker.
export type ToChecker =
  /** `isDue`: skip the pause after the last check. */
  | { readonly type: 'check.plan'; readonly isRetried: boolean; readonly isDue: boolean }
  | { readonly type: 'check.start' }
  /** Run the probes of a probation once. */
  | { readonly type: 'probe.start' }
  | { readonly type: 'check.cancel' }
  /** The running check gives its place to that of another app. */
  | { readonly type: 'check.yield' }
  | { readonly type: 'check.time-out'; readonly limitMs: number }
  /** The checks so far no longer count. */
  | { readonly type: 'record.lapse' }
  | Extract<ToHealth, { type: 'probation.expired' }>;

export interface CheckPlan {
  /** Delay before the next routine check; null for an app without routine checks. */
  readonly waitMs: number | null;
  /** How long a healthy verdict lasts without checks; null for an app that nobody watches. */
  readonly lapseMs: number | null;
  /** The app is watched, and its verdict is `unchecked` or `unhealthy`. */
  readonly isInDoubt: boolean;
}

export type CheckerToHealth =
  /** `isOutdated`: a running check is about other values or another definition. */
  | { readonly type: 'check.planned'; readonly plan: CheckPlan; readonly isOutdated: boolean }
  /** `limitMs` null: the command's own time-out comes first. */
  | { readonly type: 'check.began'; readonly limitMs: number | null }
  | { readonly type: 'check.passed'; readonly isHealthy: boolean }
  /** `isConclusive`: the app is unhealthy, with its wanted state in force. */
  | { readonly type: 'check.failed'; readonly isConclusive: boolean }
  /** The app has no applied state to check. */
  | { readonly type: 'check.skipped' }
  /** The store has failed. */
  | { readonly type: 'check.blocked' }
  | { readonly type: 'probe.ended'; readonly pauseMs: number }
  | Extract<HealthToApp, { type: 'probes.passed' | 'health.changed' }>;

// Worker or health actor → apps (AppSettled and AppHappened too).
/** The app is removed; its machine is done. */
export type AppGone = { readonly type: 'app.gone'; readonly app: string };
export type AppToApps = AppSettled | AppHappened | AppGone;
