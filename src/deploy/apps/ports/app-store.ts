/**
 * The part of the store port for apps with their values, operations and mappings. Each call is one
 * synchronous step, and a call that throws a `StoreError` changed nothing. Secret values are encrypted by the
 * caller, and the store cannot tell them from others.
 */

import type { Param, RequestActor } from '../../../node/protocol/types.ts';
import type { AppDefinition, AppStepName, ParamMapping, PendingRunReason } from '../rules/app-types.ts';
import type { AppFacts, AppPlan, PhaseChange } from '../rules/index.ts';
import type { AssignmentStore } from './signed-apps.ts';

export interface AppRow extends AppFacts {
  readonly createdAt: string;
  /** Result of the last comparison of the app's files; `unseen` before the first comparison after a start. */
  readonly filesState: FilesState;
  /** Which files differ, and how. */
  readonly difference: string | null;
  /**
   * The differences that its files had at the upgrade, which are not repaired; empty before the first
   * comparison.
   */
  readonly inherited: readonly string[] | null;
}

/** A value that a secret param had before, encrypted. */
export interface ReplacedSecretRow {
  readonly name: string;
  readonly value: string;
}

/** A value that a secret param of `app` had when that app gave up a file, encrypted. */
export interface LeftSecretRow extends ReplacedSecretRow {
  readonly app: string;
}

/** An app as reports speak of it. */
export interface AppSafetyRow {
  readonly app: string;
  /** Null again when other values wait or are tried. `params` are names of grove params. */
  readonly undone: {
    readonly step: AppStepName;
    readonly params: readonly string[];
    readonly reason: string;
  } | null;
  readonly isHeldByOperator: boolean;
  readonly isOnProbation: boolean;
  /** A change is being undone. */
  readonly isUndoing: boolean;
  /**
   * The longest time from a new value to its verdict, without the change's own commands: `prepare`, `rest`,
   * `spread` and `within`.
   */
  readonly takesMs: number;
  /** The part of `takesMs` that is `within`. */
  readonly withinMs?: number;
}

export type FilesState = 'unseen' | 'same' | 'differs';

/** The row of a new app. */
export type NewAppRow = Pick<
  AppRow,
  'definition' | 'installed' | 'generation' | 'appliedGeneration' | 'attempts' | 'lastError' | 'createdAt'
>;

/** A file of an app as the node last wrote or verified it, or a unit of the app that was seen running. */
export interface AppFileRow {
  /** The path of the file, or the name of the unit. */
  readonly target: string;
  /** Identifies the file's state: an equal seal means that the file was not written since. */
  readonly seal: string;
  /**
   * The app's revision and generation, and the seal of its template file: while these match, the file needs
   * no rendering.
   */
  readonly madeFrom: string;
}

export interface AppParamRow {
  readonly name: string;
  /** Null: none. */
  readonly value: string | null;
  readonly appliedValue: string | null;
  /** At which the value last changed. */
  readonly generation: number;
}

export interface MappingRow extends ParamMapping {
  readonly app: string;
  /** Number of the payload whose value the param has. */
  readonly appliedSeq: number | null;
  /** Number of the newest payload with a value that the param still has to take; null when none waits. */
  readonly pendingSeq: number | null;
  /** Why the value of payload `appliedSeq` does not fit the param; null when it fits. */
  readonly misfit: string | null;
}

/** A mapping whose grove param changed, and that param as it is now; null: it is unset. */
export interface PendingMapping extends MappingRow {
  readonly pendingSeq: number;
  readonly groveValue: Param | null;
}

/** An app with waiting mappings. */
export interface PendingNotice {
  readonly app: string;
  readonly appParam: string;
  readonly seq: number;
}

export type OperationKind = 'install' | 'on_change';

/**
 * One param an operation is about: which change of the grove, and a digest of the value. Secret values have
 * none.
 */
export interface OperationChange {
  readonly name: string;
  readonly seq: number | null;
  readonly sha256: string | null;
}

export interface NewOperation {
  readonly kind: OperationKind;
  readonly reason: string;
  readonly attempt: number;
  readonly generation: number;
  readonly groveSeq: number | null;
  readonly changes: readonly OperationChange[];
  readonly actor: RequestActor;
}

/** One run of a check or of the health check. */
export interface CheckResult {
  /** `check`, `check of /etc/nftables.conf` or `health check`. */
  readonly name: string;
  readonly passed: boolean;
  readonly exitCode: number | null;
  /** Without secrets. */
  readonly output: string;
}

export interface OperationRow extends NewOperation {
  /**
   * Oldest first. Of the health checks only the last that passed and the last that failed are kept. Absent:
   * none ran.
   */
  readonly checks?: readonly CheckResult[];
  readonly id: number;
  readonly app: string;
  readonly state: 'running' | 'succeeded' | 'failed' | 'interrupted';
  readonly startedAt: string;
  readonly finishedAt: string | null;
  readonly durationMs: number | null;
  readonly exitCode: number | null;
  readonly signal: string | null;
  /** The unit was being restarted. */
  readonly restartBegun: boolean;
  /** Why the operation failed, or a warning about a successful one. */
  readonly detail: string | null;
  readonly output: string | null;
}

/** All effects of one change on an app, written in one transaction. */
export interface AppChange extends Omit<AppPlan, 'values' | 'run'> {
  readonly app: string;
  /** RFC 3339 UTC. */
  readonly at: string;
  /** The changed values, with secrets encrypted; null removes a value. */
  readonly values: AppPlan['values'];
  /** The secret params whose stored values this change replaces or drops. Absent: none. */
  readonly replacedSecrets?: readonly string[];
  readonly operation: NewOperation | null;
  /** Absent: the stored reason stays. A successful operation clears it. */
  readonly pendingRun?: PendingRunReason;
  readonly redefined?: AppRedefinition;
  readonly safety?: PhaseChange;
  /** Flush the change to the disk, because an operator is told that it is done. */
  readonly durable: boolean;
}

/** Another definition for an app that is there. It happens before the rest of its change. */
export interface AppRedefinition {
  readonly definition: AppDefinition;
  readonly installed: boolean;
  /** Params whose value goes. */
  readonly dropped: readonly string[];
  readonly unmapped: readonly string[];
  /** Mappings that follow from the next change of their grove param on, unless `progress` names them. */
  readonly mapped: readonly ParamMapping[];
}

/** No interface: the declarations of other files could not name one that is not exported. */
type OperationEnd = Pick<
  OperationRow,
  'id' | 'app' | 'durationMs' | 'exitCode' | 'signal' | 'detail' | 'output'
> & {
  readonly state: 'succeeded' | 'failed';
  readonly at: string;
  readonly step?: AppStepName;
  /** Takes the place of all that the ending would do to the app, and makes the write durable. */
  readonly safety?: PhaseChange;
};

export interface AppStore {
  readonly assignments: AssignmentStore;
  readonly listing: AppListing;
  /** Ascending by name. */
  apps(): readonly AppRow[];
  app(name: string): AppRow | null;
  appsCount(): number;
  /** Values that were ever set, ascending by name. */
  values(app: string): readonly AppParamRow[];
  /** The last `replacedSecretsMax`, oldest first. */
  replacedSecrets(app: string): readonly ReplacedSecretRow[];
  /** The secrets that other apps, or earlier definitions, may have left in these files. */
  leftSecrets(targets: readonly string[]): readonly LeftSecretRow[];
  /** The secrets of removed apps, and all that were left in files. */
  formerSecrets(): readonly LeftSecretRow[];
  /** Durable. Throws when an app has this name. */
  createApp(row: NewAppRow): void;
  /** Its values, operations and mappings go with it. Durable. */
  removeApp(name: string): void;
  /**
   * Returns the operation's number, or null without one. A change by the grove survives a killed process, and
   * is made again after a power failure.
   */
  changeApp(change: AppChange): number | null;
  /**
   * The app's values count as delivered, or its error is kept. Survives a killed process. Nothing happens to
   * an operation that does not run.
   */
  finishOperation(end: OperationEnd): void;
  /** Durable. */
  changeSafety(app: string, change: PhaseChange): void;
  /** Apps that are held, on probation or undone, or whose changes take time, ascending by name. */
  safety(): readonly AppSafetyRow[];
  noteInherited(app: string, differences: readonly string[] | null): void;
  /** The kind of operation that runs now, by app. */
  running(): ReadonlyMap<string, OperationKind>;
  /** Records a failure from before the command could start. */
  noteFailure(app: string, detail: string): void;
  /** The unit of a running operation is restarted from now on. Survives a killed process. */
  noteRestart(operation: number): void;
  /**
   * The command of a running operation has exited with 0. With `isLastStep`, the operation counts as
   * succeeded if it is interrupted.
   */
  noteExit(operation: number, isLastStep: boolean): void;
  /** Adds them to the operation, in place of earlier ones with the same name and result. */
  noteChecks(operation: number, checks: readonly CheckResult[]): void;
  /**
   * Replaces the damaged copy of a value, and with `isDelivered` also the value that the app was given. No
   * change follows. Durable.
   */
  rewriteValue(app: string, param: Pick<AppParamRow, 'name' | 'value'>, isDelivered: boolean): void;
  /** Records that a command has to run for the app. */
  setPendingRun(app: string, reason: PendingRunReason): void;
  /** Files as the node left or found them, ascending by target. */
  files(app: string): readonly AppFileRow[];
  saveFile(app: string, file: AppFileRow): void;
  /** Stores the result of comparing the app's files. */
  noteFiles(app: string, state: FilesState, difference: string | null): void;
  /** Resets the comparison results at a start of the node. */
  forgetFilesSeen(): void;

  /**
   * Marks operations that were running when the previous process ended as interrupted. One that was
   * restarting a unit counts as succeeded, because the unit may have been the node's own; a judged change or
   * an undo is left for the caller to continue. Returns these operations.
   */
  interruptOperations(at: string): readonly OperationRow[];
  operation(id: number): OperationRow | null;
  /** Newest first; `operationsPerAppMax` are kept. */
  operations(app: string, limit: number): readonly OperationRow[];
  /**
   * Apps whose last operation failed or was undone, ascending by name, unless newer values only wait for
   * their time.
   */
  failingApps(): readonly {
    readonly app: string;
    readonly installed: boolean;
    readonly held: boolean;
    readonly attempts: number;
    readonly lastError: string;
    readonly step: AppStepName | null;
    readonly exitCode: number | null;
  }[];
  /** Names of installed apps that have not received their newest values, ascending. */
  untoldApps(): readonly string[];
  /** Names of the apps with `isRetryDue`, ascending. */
  dueRetries(): readonly string[];
  /** The same for `isRestartDue`. */
  dueRestarts(): readonly string[];
  /** The apps that have not yet noticed that the leader has ended their hold. */
  dueResumes(): readonly string[];
  /** The apps whose definition has a `window`, ascending. */
  windowParams(): readonly { readonly app: string; readonly param: string }[];

  /** Apps with a file that differs from its declaration, and without a planned repair, ascending. */
  differingApps(): readonly string[];
  /** Apps of this node with a param that follows the grove, ascending by name. */
  followingApps(): readonly { readonly app: string; readonly installed: boolean }[];
  /** Names of the grove params that apps of this node follow, ascending. */
  followedParams(): readonly string[];
  /** Those of `followedParams` that an app with a `confirm` command follows. */
  checkedParams(): readonly string[];
  /**
   * Those of `followedParams` that a required app param follows, each with whether it may be an empty list.
   */
  requiredParams(): ReadonlyMap<string, boolean>;

  /** Ascending by app and param. */
  mappings(): readonly MappingRow[];
  mappingsOf(app: string): readonly MappingRow[];
  /** Those whose value does not fit, ascending by app and param. */
  misfits(): readonly MappingRow[];
  /** Mappings whose grove param does not exist, and whose app param has no default. Empty outside a grove. */
  missingFollows(): readonly MappingRow[];
  mappingsCount(): number;
  /** Durable. Returns false when the mapping does not exist. */
  unmap(app: string, appParam: string): boolean;
  /** Mappings of apps of this node that wait, ascending by app and param. Looks at those only. */
  pending(): readonly PendingNotice[];
  pendingOf(app: string): readonly PendingMapping[];
  /**
   * Marks every mapping as waiting whose grove param was changed or removed since the mapping's last value.
   * Returns their number.
   */
  markMissed(): number;
  /** The grove this node is in; null outside one. */
  groveId(): string | null;
  groveParam(name: string): (Param & { readonly seq: number }) | null;
}

export interface ListingRow {
  readonly app: string;
  /** The version whose values the app was last given; null when the app got no value from the grove. */
  readonly runsSeq: number | null;
  /** The newest version from which the app has taken a value, which it may not run yet. */
  readonly takenSeq: number | null;
  /** The names of the grove params that it follows, ascending. */
  readonly follows: readonly string[];
}

/** The part of the store port from which a node lists its apps for the leader. */
export interface AppListing {
  /** At most `limit` apps: those named in `first`, then the others by name. */
  rows(first: readonly string[], limit: number): readonly ListingRow[];
  /** Those of these apps that have a required param which follows no grove param. */
  needingOwnValues(among: readonly string[]): ReadonlySet<string>;
  /**
   * The longest time that one of these apps allows for the steps of a change. Only time-outs above the
   * default count: they say that a step is slow, and `--wait` has a minute of its own for the other steps.
   */
  slowStepsMs(among: readonly string[]): number;
}
