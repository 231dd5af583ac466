/**
 * The port that changes an app: it renders and checks all files, replaces all or none, runs the app's
 * commands, and keeps the journal from which a change is undone. It knows no store, grove or timer: when to
 * change and how to judge a change is decided by the app's machine.
 *
 * Promises of every implementation: no method throws. `done` is called exactly once, possibly inside the
 * call, and never after `cancel`. Calls for one app take effect in their order, one at a time; only `compare`
 * and `diagnose` do not wait. After a crash or a power cut at any moment, `recover` leaves the files of one
 * change or those from before it.
 */

import type { FileNotice, SomeFiles } from '../../../node/protocol/index.ts';
import type { AppDefinition, AppStepName, AppValues, HookReason, ParamChange } from '../rules/app-types.ts';
import type { HookNews } from '../rules/hook-input.ts';
import type { ActionOutcome, FileComparison, UnitRunState } from './app-actions.ts';
import type { AppContent, FileBlocks, FileRights, ReadObject } from './app-copies.ts';
import type { AppFileRow, AppStore, CheckResult } from './app-store.ts';

export interface AppTask {
  /**
   * Unique among the tasks of this node: 1 to 48 letters, digits, `-` and `_`. The ids of its runs begin with
   * it.
   */
  readonly id: string;
  readonly definition: AppDefinition;
  /** `definition` is the last good one, which a newer one has replaced. */
  readonly isEarlierDefinition?: boolean;
  /**
   * For `prepare`: it is that of the last good state, so it undoes what an unconfirmed change has done to
   * packages.
   */
  readonly isGoodPrepare?: boolean;
  /**
   * Hidden in the output of commands and in copies of files, besides the secrets among the values of the
   * task.
   */
  readonly knownSecrets?: readonly string[];
  /**
   * For a signed app: the files of the other apps. It deletes none of them, and its undo leaves those that
   * they have rewritten.
   */
  readonly filesOfOthers?: readonly string[];
  /**
   * Only the helper sets it: the users that other definitions of the app have named as a target's `owner`.
   */
  readonly formerOwners?: readonly {
    readonly target: string;
    readonly owner: string;
    readonly uid: number;
  }[];
  /** Where the objects of the definition's sources come from. Objects from any origin are verified. */
  readonly readObject?: ReadObject | undefined;
  /** An upgrade may bring an earlier journal back, so no object of the app's store is collected. */
  readonly keepsObjects?: boolean;
}

/** What the commands of a change receive besides the values. */
export interface ChangeNews extends Pick<HookNews, 'window' | 'windowEnd'> {
  /**
   * The command has succeeded with these values before the node stopped. It runs again only if a file
   * differs.
   */
  readonly isCommandDone?: boolean | undefined;
  /** The definition's `migrate` is due. Its failure is only a remark in an undo, and with `isConfirmed`. */
  readonly migrates?: boolean | undefined;
  readonly reason: HookReason;
  readonly groveSeq: number | null;
  readonly changes: readonly ParamChange[];
  /**
   * Changes whenever the definition or the values do, so that an untouched file need not be rendered to be
   * compared. Null: files are always rendered.
   */
  readonly stamp: string | null;
  /**
   * The state in force differs only in `confirm`. Nothing is written or run, and the outcome has `isTouched`,
   * so that a probation follows.
   */
  readonly skipsSteps?: boolean | undefined;
}

export interface AppChangeRequest extends AppTask, ChangeNews {
  readonly values: AppValues;
  readonly operation: 'install' | 'on_change';
  /** This machine has confirmed the definition before. */
  readonly isConfirmed?: boolean | undefined;
  /**
   * A later release has migrated on this machine. With `confirm`, a failed `migrate` is then only a remark.
   */
  readonly hasNewerData?: boolean | undefined;
  /** The change before failed or was cut short, so every step runs although no file differs. */
  readonly isAfterFailure: boolean;
  /** A new signed definition runs every step and is judged, also when no file differs. */
  readonly isNewlySigned?: boolean | undefined;
  /**
   * The grove or an operator has gone back to the last good state, so the change continues past the same
   * failures as an undo.
   */
  readonly isReturn?: boolean | undefined;
}

/** With the reason `drift`, commands run only when a file was written. */
export interface UndoRequest extends AppTask, ChangeNews {
  /** The last good values; null for an app that has none. */
  readonly values: AppValues | null;
  /** Given when `values` has newer values too. The files are then rendered anew, and wait to be accepted. */
  readonly goodValues?: AppValues | undefined;
  /**
   * The app has a last good state whose values cannot be used. `on_first_undo` must not run, because it may
   * remove the service.
   */
  readonly hasWorked?: boolean | undefined;
  /** `on_change` must not run: it would give default values to a service that has data. */
  readonly omitsCommand?: boolean | undefined;
}

export interface ConfirmRequest extends AppTask {
  readonly values: AppValues;
  /** `probe` runs the health check once. `accept` makes the files in place the last good ones. */
  readonly step: 'probe' | 'accept';
}

export interface DiagnoseRequest extends AppTask {
  /** The caller must redact the secret values from the output. */
  readonly values: AppValues;
  /** Limits `diagnose: true` to the unit's journal since this time of the wall clock. */
  readonly sinceMs?: number | undefined;
  /**
   * The end of that excerpt. A request with `sinceMs` gives no output unless it also has `untilMs` and
   * `replacedId`.
   */
  readonly untilMs?: number | undefined;
  readonly replacedId?: RestartNote['replacedId'] | undefined;
  readonly replacedPid?: RestartNote['replacedPid'];
}

/** Where the lines of a change's own process begin in the journal of the unit of `restart`. */
export interface RestartNote {
  /** By the wall clock, just before the step `restart`. */
  readonly sinceMs: number;
  /**
   * systemd's invocation id of the process that the step has replaced. Empty: none, as after a first start or
   * a reload.
   */
  readonly replacedId: string;
  /** The process id of the main process that the step has replaced, if there was one. */
  readonly replacedPid?: string | undefined;
}

export interface CompareRequest extends AppTask, Pick<ChangeNews, 'stamp'> {
  readonly values: AppValues;
  /**
   * Remember the files that are right. False for a question about a definition or values that are not in
   * force.
   */
  readonly remembers: boolean;
}

export interface ChangeFailure {
  readonly step: AppStepName;
  /** Printable, says what an operator can do, and holds no value. */
  readonly message: string;
  /** The same step may succeed for a user with more rights. */
  readonly mayLackRights?: true;
}

export interface ChangeOutcome {
  /** Null: every step succeeded. */
  readonly failure: ChangeFailure | null;
  /** A file was left changed, or a step after the checks was begun. False: the app is as it was. */
  readonly isTouched: boolean;
  /** Warnings, also of a success. */
  readonly remarks: readonly string[];
  /** Of all commands but the checks that passed, without secrets. */
  readonly output: string;
  /** Absent: no check and no health check ran. */
  readonly checks?: readonly CheckResult[];
  /** The last good values gave other files than the last good ones, so a template has changed. */
  readonly hasNewFiles?: boolean;
  /** A package of this change has failed to unpack or to configure. */
  readonly isPackageBroken?: boolean;
  /** Words for the packages that an undo could not bring back. */
  readonly notUndone?: string;
  /** Of a signed app's change or undo that succeeded: as in `Comparison`. */
  readonly leftFiles?: readonly string[];
  /** Of a change or an undo. Absent without any. */
  readonly notices?: readonly FileNotice[];
  /** The app's own files in which the task has overwritten somebody's content. */
  readonly overwritten?: SomeFiles;
  /** Of the last command or check. */
  readonly exitCode: number | null;
  readonly signal: string | null;
  /**
   * Of a probe that passed: differs after each start of the app's unit. Absent without `for`, and when
   * systemd does not say.
   */
  readonly invocation?: string;
  /**
   * With `tell_leader` and `diagnose: true`. Absent without the step `restart`, and when systemd does not
   * say.
   */
  readonly restartNote?: RestartNote;
}

export type AnnouncedStep = 'migrate' | 'command' | 'restart';

export interface ChangeHandler {
  /**
   * Called before `migrate`, the command and the restart. A returned problem ends the change without that
   * step.
   */
  begins?(step: AnnouncedStep): string | null;
  /**
   * The task's command has exited with 0. The flush of its work, the signal and the restart may still follow.
   */
  commandSucceeded?(): void;
  done(outcome: ChangeOutcome): void;
}

export interface ComparedFile {
  readonly target: string;
  /** The file was written for this app, or found right, at some time. */
  readonly isKnown: boolean;
  /** A repair would leave all differing files of this source as they are. */
  readonly staysDifferent?: boolean;
  /** Of a source: its placed files that somebody has changed, and those that are gone. */
  readonly edits?: { readonly edited?: SomeFiles; readonly missing?: SomeFiles };
  readonly outcome: ActionOutcome<FileComparison>;
}

export interface Comparison {
  readonly files: readonly ComparedFile[];
  /** Null for an app that keeps no unit running. */
  readonly unit: { readonly name: string; readonly standing: UnitRunState } | null;
  /**
   * Of a signed app: the files that an earlier definition wrote, that no app has now, and that are still
   * there.
   */
  readonly leftFiles?: readonly string[];
  /** Absent without any. */
  readonly notices?: readonly FileNotice[];
}

export interface RunningTask {
  /** Ends what runs as its time limit does, and begins no further command. `done` still follows. */
  stop(): void;
  /** The same without `done`. Idempotent, and harmless after `done`. */
  cancel(): void;
}

export interface AppChanges {
  /** Installs the app's packages, runs its `prepare`, and touches no file. */
  prepare(task: AppTask, handler: ChangeHandler): RunningTask;
  /**
   * For an app with `confirm`, the files from before stay in the journal until `confirm` accepts the change.
   */
  change(request: AppChangeRequest, handler: ChangeHandler): RunningTask;
  /** Writes no file of the app. */
  compare(request: CompareRequest, done: (comparison: Comparison) => void): RunningTask;
  confirm(request: ConfirmRequest, handler: ChangeHandler): RunningTask;
  /** Runs the app's `diagnose`, also beside a change that hangs. */
  diagnose(request: DiagnoseRequest, handler: ChangeHandler): RunningTask;
  /**
   * Brings the last good files back, from the journal or else from the values, and runs the app's commands.
   */
  undo(request: UndoRequest, handler: ChangeHandler): RunningTask;
  /**
   * After a crash during the task `id`: kills what is left of its commands, and puts unchecked files back.
   */
  recover(task: AppTask, handler: ChangeHandler): RunningTask;
  /** Deletes the journal of a removed app. Its files stay. */
  forget(task: AppTask, handler: ChangeHandler): RunningTask;
}

/** A file as it was before a change. */
export interface EarlierFile {
  readonly target: string;
  /** Null: there was none. */
  readonly content: AppContent | null;
  /** The change puts a copy of a source there. */
  readonly isCopy?: boolean;
  /** The file had been written for the app and was missing, as after a boot that emptied `/run`. */
  readonly isLost: boolean;
  /** Somebody else wrote the content: a person, or the distribution. It is no last good file. */
  readonly isForeign?: boolean;
}

/** A source's directory with its mode and owner before a change, for the undo. */
export interface EarlierDirectory extends FileRights {
  readonly path: string;
}

/** A unit as it was before a change with `restart.enable`. */
export interface EarlierUnit {
  /** With its ending: `nginx.service`. */
  readonly unit: string;
  /** The word of `systemctl is-enabled`. */
  readonly enablement: string;
  readonly wasRunning: boolean;
}

/**
 * The rendered files of an app as the node wrote them, with the values that they were made of. Grove 0.6.0
 * also listed all copies.
 */
export interface FileSet {
  readonly values: AppValues;
  readonly files: readonly EarlierFile[];
  /** The set was not accepted on this machine, whose store may lack the carried files of its definition. */
  readonly lacksCopies?: true | undefined;
}

export interface JournalEntry {
  /**
   * `replacing`: the files may be a mix. `placed`: the new files passed their checks. `undone`: no change is
   * open.
   */
  readonly phase: 'replacing' | 'placed' | 'undone';
  /** All rendered files, and the copies that change. */
  readonly earlier: readonly EarlierFile[];
  /** Those above `earlier`. */
  readonly earlierDirectories?: readonly EarlierDirectory[] | undefined;
  /** An undo found the previous journal entry unreadable. */
  readonly wasUnreadable?: boolean | undefined;
  readonly earlierUnits?: readonly EarlierUnit[] | undefined;
  /**
   * The unconfirmed values that the app's commands may have received; null when they have the last good ones.
   */
  readonly tried: AppValues | null;
  /** The files of the change that waits to be accepted. */
  readonly placed?: FileSet | undefined;
  /**
   * The files of the last accepted change. Their templates may be gone, and what is on the disk may be
   * somebody's edit.
   */
  readonly good?: FileSet | undefined;
  /** After an exit with 75: the start of the app's unit that was running before the files were replaced. */
  readonly earlierInvocation?: string | undefined;
  /**
   * The change has failed before its signal or restart, while this start of the service ran the last good
   * state: see `serviceStart`.
   */
  readonly untoldStart?: string | undefined;
  /** `on_change` fails with the last good state, and the service needs no further signal or restart. */
  readonly isServiceBack?: boolean | undefined;
}

/**
 * One entry for each app. Each call is one synchronous step and never throws. A write is flushed, and whole
 * or absent.
 */
export interface AppJournal {
  read(app: string): ActionOutcome<JournalEntry | null>;
  /** Null deletes the entry. The entry of an app with a secret param is encrypted. */
  write(definition: AppDefinition, entry: JournalEntry | null): ActionOutcome<null>;
}

/** A package as it was before a change. */
export interface EarlierPackage {
  readonly name: string;
  /** Null: it was absent. */
  readonly version: string | null;
  readonly role: 'listed' | 'removed' | 'dependency';
  /** Stands for the `prepare` that has changed it last. */
  readonly mark: string;
}

/** What the unconfirmed changes of an app have done with apt. */
export interface PackageChange {
  readonly earlier: readonly EarlierPackage[];
  readonly earlierSourceList?: string | undefined;
  /** All packages of the newest definition were installed. */
  readonly isInstalled?: boolean;
}

export interface PackageNote {
  /**
   * The last text of the app's list of sources that apt has accepted. Empty: none, but an untested file may
   * be there.
   */
  readonly sourceList?: string | undefined;
  /** The sources that the file lacks, because the machine has them with other options. */
  readonly yieldedSources?: readonly string[];
  /** The app was removed, and its apt source list remains. */
  readonly isRemoved?: boolean;
  readonly change?: PackageChange | undefined;
}

/** One note for each app, with the promises of `AppJournal`. */
export interface PackageNotes {
  /** The apps that have a note. Throws what the file system throws. */
  apps?(): readonly string[];
  read(app: string): ActionOutcome<PackageNote>;
  write(app: string, note: PackageNote): ActionOutcome<null>;
}

/**
 * Tells the files that were written for an app from those that somebody else wrote. A lost row costs one
 * needless copy.
 */
export type FileSeals = Pick<AppStore, 'files' | 'saveFile'>;

/** A file that a signed app has written. */
export interface LedgerFile {
  readonly target: string;
  /** No file was there before a signed app wrote this one. */
  readonly isCreated: boolean;
  /** Of the content that the app wrote last; null when that is unknown, or no longer in place. */
  readonly digest: string | null;
  /**
   * Of a copy of a source. Its seal is here and not in `FileSeals`, and is absent until the file has been
   * written.
   */
  readonly copy?: FileBlocks & Partial<FileRights & Omit<AppFileRow, 'target'>>;
  /** How many directories lie between the target of the copy's source and the copy. */
  readonly depth?: number;
  /** A source has placed a symbolic link here, or is about to. */
  readonly isLink?: true;
  /** A release carried the file under `keep`, so the file belongs to the service. */
  readonly isKept?: true;
}

/**
 * The files that each signed app has written. Each call is one synchronous step and may throw. A write is
 * flushed.
 */
export interface FileLedger {
  apps(): readonly string[];
  read(app: string): readonly LedgerFile[];
  /** `changes` has the entries that differ from the stored ones, by target, and null for a deleted one. */
  write(app: string, files: readonly LedgerFile[], changes?: ReadonlyMap<string, LedgerFile | null>): void;
}
