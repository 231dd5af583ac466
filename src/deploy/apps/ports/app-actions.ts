/**
 * The port for actions of apps that need no script: rendering a file, signalling a process, restarting a
 * systemd unit.
 *
 * Promises of every implementation: no method throws. `done` is called exactly once, never inside the call
 * that registered it, and never after the returned cancel function, which is idempotent. A cancelled action
 * may still finish, completely or not at all.
 */

import type { AppRender, AppRestart, AppSignal, AppValues } from '../rules/app-types.ts';
import type { AppFileRow } from './app-store.ts';
import type { HookEnd, HookRun } from './hook-runner.ts';

export interface ActionFailure {
  readonly kind: /** The template is no template, or names what the app lacks. */
    | 'template'
    /** A value cannot stand where the template puts it, such as a line break in a file of lines. */
    | 'value'
    /** A file is missing, closed to us, too large, or not a plain file. */
    | 'file'
    /** Every user could read a file that must be private. Another try does not help. */
    | 'mode'
    /** The pid file holds no process number. */
    | 'bad_pid'
    /** The process does not exist, or the process id now belongs to another program. */
    | 'no_process'
    /** The system denied the permission. */
    | 'not_permitted'
    | 'cannot_start'
    | 'exit'
    | 'timeout'
    | 'shutting_down';
  /**
   * Printable, names the file, the template's line and the param, says what an operator can do. Never holds a
   * value.
   */
  readonly message: string;
  /** The same step may succeed for a user with more rights. */
  readonly mayLackRights?: true;
}

export type ActionOutcome<Result> =
  { readonly ok: true; readonly result: Result } | { readonly ok: false; readonly failure: ActionFailure };

export type Done<Result> = (outcome: ActionOutcome<Result>) => void;

export interface RenderRequest {
  readonly app: string;
  readonly render: AppRender;
  readonly values: AppValues;
  /**
   * Names of secret params. A new file that contains one gets mode 0600 unless a mode is given; other new
   * files get 0644.
   */
  readonly secretNames: readonly string[];
  /** The file as the node last wrote or verified it; null when it never did. */
  readonly known: AppFileRow | null;
  /**
   * Changes with everything that a file is made of but its template file: the app's definition and values.
   */
  readonly stamp: string;
}

/** An absent number stays as the file has it. */
export interface FileOwner {
  readonly uid?: number;
  readonly gid?: number;
}

export interface FileContent extends FileOwner {
  readonly bytes: Uint8Array;
  readonly mode: number;
}

/** A rendered file that is not written yet. Both contents may hold secrets. */
export interface FileDraft {
  readonly content: FileContent;
  /** What the target holds now, and its seal; null when it is missing. */
  readonly found: FileContent | null;
  readonly seal: string | null;
  readonly isSame: boolean;
  readonly madeFrom: string;
}

/** A file as it is on the disk, with its owner. */
export interface FoundFile {
  readonly content: FileContent;
  readonly seal: string;
}

export interface PutRequest extends Pick<RenderRequest, 'app' | 'known'> {
  readonly target: string;
  /** Null deletes the file. */
  readonly content: FileContent | null;
  /** Values that a copy of the file must not have; null when the app has secrets that are not at hand. */
  readonly secrets: readonly string[] | null;
  readonly madeFrom: string;
  /** Missing directories above the target are made. */
  readonly makesDirectory?: boolean;
}

export interface HttpProbeRequest {
  /** As in `confirm.http`. */
  readonly address: string;
  readonly values: AppValues;
  readonly timeoutMs: number;
}

export interface StageRequest {
  readonly app: string;
  readonly target: string;
  /** Null deletes the app's candidate. */
  readonly bytes: Uint8Array | null;
}

export interface RenderResult {
  readonly changed: boolean;
  /** Pass it as `known` with the next request. */
  readonly file: AppFileRow;
  /** Path of the copy with overwritten content of somebody else; null when there was none. */
  readonly kept: string | null;
}

/** The result of comparing a file with its template and values. */
export type FileComparison =
  | {
      readonly state: 'same';
      readonly file: AppFileRow;
      /** Of a file with a secret and an open mode: whether a directory above it shuts other users out. */
      readonly isShutOff?: boolean;
    }
  | {
      readonly state: 'differs';
      /** To follow the file's name. */
      readonly how: string;
      /** The file itself was changed since the node wrote it. False when only its template changed. */
      readonly byOthers: boolean;
      /** Null: there is none. May hold secrets, as `wanted` may. */
      readonly found: string | null;
      readonly wanted: string;
      /**
       * The file and its template as they are now. Absent where nobody needs to tell one difference from the
       * next.
       */
      readonly file?: AppFileRow;
    };

export interface RestartRequest extends Pick<HookRun, 'id'> {
  readonly restart: AppRestart;
}

export interface ReloadRequest extends Pick<HookRun, 'id'> {
  /**
   * The unit about which systemd is asked whether its files have changed. Null: reload without that question.
   */
  readonly unit: string | null;
}

export interface StopUnitsRequest extends Pick<HookRun, 'id'> {
  /** Unit files that are about to be deleted. */
  readonly files: readonly string[];
}

export type FlushRequest = Pick<HookRun, 'id' | 'timeoutMs'>;

export interface UnitRequest extends Pick<HookRun, 'id'> {
  /** With its ending: `nginx.service`. */
  readonly unit: string;
  /** The node saw it run. */
  readonly wasRunning: boolean;
}

/** `unknown`: the unit was never seen running, is not meant to keep running, or the system has no systemd. */
export type UnitRunState = 'runs' | 'stopped' | 'unknown';

export interface AppActions {
  /** Renders the template and reads the target. Writes nothing. */
  draftFile(request: RenderRequest, done: Done<FileDraft>): () => void;
  /** Null: there is no such file. */
  readFile(target: string, done: Done<FoundFile | null>): () => void;
  /** Writes a private copy with the target's file name for a check to read, and answers with its path. */
  stageFile(request: StageRequest, done: Done<string>): () => void;
  /**
   * Writes the content to the target. Readers see the complete old or the complete new file, also after a
   * power loss, unless the file cannot be replaced by renaming. Access list, security label and an owner that
   * is not named stay, or nothing is written. A symbolic link as target is refused. `changed` is false when
   * the file already had the right content; when it is true, the file is on the disk.
   */
  putFile(request: PutRequest, done: Done<RenderResult>): () => void;
  /** Compares the target with what template and values say, and writes nothing. */
  compareFile(request: RenderRequest, done: Done<FileComparison>): () => void;
  /**
   * Calls `changed` with the path of a file that may have been written, as far as the system reports it.
   * Returns a function that ends the watch.
   */
  watchFiles(paths: readonly string[], changed: (path: string) => void): () => void;
  /** One name for a file, whatever links its directory has. One synchronous step. */
  placeOf(target: string): string;
  /**
   * Sends the signal to the process named in the pid file, and to nobody when the file is missing or known to
   * be stale.
   */
  signalProcess(signal: AppSignal, done: Done<{ readonly pid: number }>): () => void;
  /** Whether a unit runs. Costs no process while it does. */
  compareUnit(request: UnitRequest, done: Done<UnitRunState>): () => void;
  /**
   * A text that differs after each start of the unit. Null: systemd does not say, or the unit is not meant to
   * keep running.
   */
  unitInvocation(request: Pick<UnitRequest, 'id' | 'unit'>, done: Done<string | null>): () => void;
  /** Whether the command asks for a restart of this node. One synchronous step. */
  restartsNode(command: readonly string[]): boolean;
  /** Has systemd read its unit files again. Succeeds on a machine without systemd. */
  reloadUnits(request: ReloadRequest, done: Done<null>): () => void;
  /**
   * Stops the units that are defined only by `request.files`, and answers with their names. The list is empty
   * if all were inactive, or without systemd.
   */
  stopUnits(request: StopUnitsRequest, done: Done<readonly string[]>): () => void;
  /** Flushes all local file systems. */
  flushDisks(request: FlushRequest, done: Done<null>): () => void;
  /** One GET, without a proxy or a redirect. `ok`, with the status, for 2xx. */
  probeHttp(request: HttpProbeRequest, done: Done<number>): () => void;
  /** `systemctl ACTION UNIT`, with a time limit. `ok` when it exited with 0. Cancelling stops it. */
  restartUnit(request: RestartRequest, done: Done<HookEnd>): () => void;
}
