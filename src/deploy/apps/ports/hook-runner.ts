/**
 * The port for commands of apps: each run starts one program and reports how it ended.
 *
 * Promises of every implementation: no method throws, and no callback runs inside the call that registered
 * it. Every run calls either `cannotStart` once, or `started` once and then `ended` once. A cancelled run
 * makes no more callbacks. Every run ends, at the latest after its time limit and two times
 * `hookKillGraceMs`. An ended run leaves nothing in this process: no zombie, descriptor, timer or listener.
 */

export interface HookRun {
  /**
   * Unique among the runs of this data directory, for `stopLeftover` after a crash. 1 to 64 letters, digits,
   * `-` and `_`.
   */
  readonly id: string;
  /**
   * The program and its arguments, passed without a shell. A program without `/` is searched in the `PATH` of
   * its environment.
   */
  readonly command: readonly string[];
  /** Added to the scrubbed environment of the runner, over it where names meet. */
  readonly environment: { readonly [name: string]: string };
  /** The complete standard input. The program may ignore it or stop reading early. */
  readonly stdin: Uint8Array;
  /** From the start. Then SIGTERM to the process group, and SIGKILL after `hookKillGraceMs`. */
  readonly timeoutMs: number;
  /** Absolute; null for the root directory, so that no mount is kept busy. */
  readonly workingDirectory: string | null;
  /** Texts that are replaced by `[secret]` in the output. */
  readonly secrets: readonly string[];
  /** Absent: that of this process. */
  readonly umask?: number;
  /**
   * The program gets this user's rights, groups and home, or does not start. Absent: those of this process.
   */
  readonly user?: string | undefined;
  /** The program gets the runner's `http_proxy` and its like. */
  readonly usesProxy?: boolean;
  /**
   * Code parses the output, so nothing is hidden in it: a password may be part of a package's name. Only for
   * programs that get no secret.
   */
  readonly isVerbatim?: boolean;
  /**
   * Its result replaces each whole line of standard output and its line break, before the output is bounded
   * and secrets are hidden.
   */
  readonly mapLine?: (line: string) => string;
}

/** Why the program could not start. `message` is printable and tells the operator what to do. */
export interface HookStartFailure {
  readonly kind: /** No such program. */
    | 'not_found'
    /** The file exists and is not executable, or is not a program (ENOEXEC). */
    | 'not_permitted'
    /** Arguments and environment are more than the kernel or our bound takes. */
    | 'too_big'
    /** The working directory is missing or closed to us. */
    | 'bad_directory'
    /** No argument vector: empty, or with a NUL in it. */
    | 'bad_command'
    /** The machine has no process, descriptor or memory left. Worth a retry. */
    | 'no_resources'
    | 'shutting_down'
    | 'other';
  readonly message: string;
}

export interface HookEnd {
  /**
   * Null when a signal ended it. Both are null when nothing could: it hangs in the kernel, or runs as another
   * user.
   */
  readonly exitCode: number | null;
  /** Such as `SIGKILL`; null when it exited. */
  readonly signal: string | null;
  /** The time limit passed first: the run failed, whatever the exit code says. */
  readonly timedOut: boolean;
  /**
   * Standard output and error in the order of arrival, as UTF-8 with replacement characters. Output beyond
   * `hookOutputBytesMax` is cut in the middle, with a line that gives the number of missing bytes. It may
   * contain control characters: use `printable` before showing it on a terminal.
   */
  readonly output: string;
  readonly outputTruncated: boolean;
  /**
   * Processes outlived the program, in its group (those were killed) or holding its output. Not a failure.
   */
  readonly leftBehind: boolean;
}

export interface HookHandler {
  /** The process exists and its program was loaded. */
  started(pid: number): void;
  cannotStart(failure: HookStartFailure): void;
  ended(end: HookEnd): void;
}

export interface HookRunner {
  /**
   * Starts a run; the caller limits how many run at once. Returns an idempotent cancel function, which stops
   * the process group as the time limit does and silences the handler.
   */
  run(run: HookRun, handler: HookHandler): () => void;
  /**
   * Ends a run in the way of its time limit, and the handler receives the result. Does nothing after the
   * command's end.
   */
  stop(id: string): void;
  /**
   * Kills processes that a run left behind when the node itself was killed, including those outside the
   * process group as far as the platform can find them (on Linux by the run's id in their environment).
   * Afterwards the run can be started again without a second copy. `done` receives the number of killed
   * processes, or 0 where it is unknown.
   */
  stopLeftover(id: string, done: (killed: number) => void): void;
  /** Cancels all runs, refuses new ones (`shutting_down`), and calls `done` once their processes are gone. */
  close(done: () => void): void;
}
