/**
 * One task of an app: its commands, signal and restart, and the outcome that they add up to. Steps are
 * generators that wait for callbacks, because a promise would go on outside the simulation's clock.
 */

import { assert, errorText, type FileNotice, type SomeFiles } from '../../../node/protocol/index.ts';
import type {
  ActionFailure,
  ActionOutcome,
  AnnouncedStep,
  AppActions,
  AppCopies,
  AppFileRow,
  AppJournal,
  AppTask,
  ChangeFailure,
  ChangeHandler,
  ChangeOutcome,
  CheckResult,
  CopyContent,
  Done,
  FileLedger,
  FileSeals,
  HookEnd,
  HookRun,
  HookRunner,
  HookStartFailure,
  InspectRequest,
  PackageNotes,
  RestartNote,
  UnitRunState,
} from '../../ports.ts';
import { pathMatcher } from '../patterns/index.ts';
import {
  type AppCommand,
  type AppDefinition,
  type AppRender,
  type AppRestart,
  type AppStepName,
  type AppValues,
  fullUnitName,
  type HookNews,
  healthCheckName,
  hookEnvironment,
  hookInput,
  hookTimeoutMsDefault,
  httpProbeTimeoutMs,
  isDirectoryTarget,
  isStepDue,
  isTemporary,
  isUnitFile,
  operationSteps,
  runningUnit,
  type StepProgress,
} from '../rules/index.ts';
import { TaskLedger } from './task-ledger.ts';

const showTimeoutMs = 10_000;

type StepListener = Omit<ChangeHandler, 'done'>;
type BeforeRestart = (run: TaskRun) => Ending;

export interface AppChangesParts {
  readonly runner: HookRunner;
  readonly actions: AppActions;
  /** In place of `actions` for apps with `user`. */
  readonly systemActions?: AppActions;
  /** Why a command of an app with `user` must not start now. */
  readonly whyUnsafe?: (command: AppCommand) => string | null;
  readonly journal: AppJournal;
  readonly seals: FileSeals;
  /** Without it, the files that a signed definition drops are neither deleted nor named. */
  readonly ledger?: FileLedger;
  /** Without it, an undo leaves packages as they are. */
  readonly packageNotes?: PackageNotes;
  /** Without it, an app with sources fails. */
  readonly copiesOf?: (app: string) => AppCopies;
  /** The wall clock. Without it, no outcome has a `restartNote`. */
  readonly now?: (() => number) | undefined;
  readonly warn: (message: string, details: { readonly [key: string]: unknown }) => void;
}

/** One file of a source. */
export interface Copy {
  /** The entry that names the source. */
  readonly render: AppRender;
  readonly target: string;
  readonly content: CopyContent;
}

/**
 * A check that hangs or crashes has `failed`. `unjudged`: the check could not start, or asks for a later try.
 */
export type QuietCheck = 'passed' | 'failed' | 'unjudged';

export type Steps<Result> = Generator<(resume: (value: unknown) => void) => void, Result, unknown>;

/** Steps that end with their failure, or with null. */
export type Ending = Steps<ChangeFailure | null>;

/** Waits until `start` calls its argument. */
export function* wait<Value>(start: (resume: (value: Value) => void) => void): Steps<Value> {
  return (yield start) as Value;
}

/** A function of the ports for actions and copies. It is called without its object. */
type Action<Request, Result, Cancel> = (request: Request, done: Done<Result>) => Cancel;

export function outcomeOfAction<Request, Result>(action: Action<Request, Result, unknown>, request: Request) {
  return wait<ActionOutcome<Result>>((resume) => action(request, resume));
}

/** `broke` is called before a programming error is thrown on. */
export function drive<Result>(steps: Steps<Result>, done: (result: Result) => void, broke: () => void): void {
  const resume = (value: unknown): void => {
    try {
      const next = steps.next(value);
      if (next.done === true) done(next.value);
      else next.value(resume);
    } catch (error) {
      broke();
      throw error;
    }
  };
  resume(undefined);
}

/**
 * Commands of an app with `user` create files that services can read, whatever the umask of the process is.
 */
const systemUmask = 0o022;
/** A slow card may need minutes for the packages of one `prepare`. */
const flushTimeoutMs = 600_000;
const stoppedMessage = 'it was stopped';
const stoppedRestart: ChangeFailure = { step: 'restart', message: stoppedMessage };
const stoppedProgram = { kind: 'stopped', message: stoppedMessage } as const;

/** How far a change or an undo has come when its files are in place. */
export interface TaskProgress extends StepProgress {
  /** An earlier process of the node has run the command, so only the steps after it are left. */
  readonly isCommandDone: boolean;
  /** The data may be newer than the definition, so a failed `migrate` is only a remark. */
  readonly excusesMigrate: boolean;
  /** The start of the app's unit that already runs the state of this task. */
  readonly goodInvocation?: string | undefined;
}

/** Each field that can be assigned has one writer, which its comment names. */
export class TaskRun {
  readonly parts: AppChangesParts;
  readonly definition: AppDefinition;
  readonly task: AppTask;
  readonly filesOfOthers: readonly string[];
  readonly ledger: TaskLedger;
  /**
   * By target: the files of the definition's sources. Null until `source-files.ts` has read their manifests.
   */
  copied: ReadonlyMap<string, Copy> | null = null;
  /** By target: what this task has found there, so that it hashes no file twice. */
  readonly seen = new Map<string, InspectRequest['seen']>();
  /**
   * The source files that match `keep`, and so belong to the service. `source-files.ts` lists them here, and
   * not in `copied`.
   */
  kept: readonly Copy[] = [];
  /** By target: why this task leaves the site's content in place of a copy. */
  readonly staying = new Map<string, 'edited' | 'too-large'>();
  /** By directory: see `placedLinkAbove`. */
  readonly placedLinks = new Map<string, string | null>();
  readonly remarks: string[] = [];
  /** The files that this task has written or deleted. */
  readonly changedFiles: string[] = [];
  overwritten: SomeFiles | undefined;
  /** The units whose earlier state this undo has brought back. */
  readonly restoredUnits = new Map<string, { readonly staysStopped: boolean }>();
  /** Part of the task's outcome. Written by `change-steps.ts`. */
  notices: readonly FileNotice[] = [];
  /** Part of the task's outcome. Written by `nameLeft`. */
  leftFiles: readonly string[] | null = null;
  /** Part of the task's outcome. Written by `put-in-force.ts`. */
  hasNewFiles = false;
  /** Part of the task's outcome. Written by `package-steps.ts`. */
  isPackageBroken = false;
  /** Part of the task's outcome. Written by `package-changes.ts`. */
  notUndone: string | null = null;
  readonly #listener: StepListener;
  #secrets: readonly string[] | null;
  #isTouched = false;
  #copies: AppCopies | undefined;
  #keeps: readonly { readonly target: string; readonly matches: (path: string) => boolean }[] | undefined;
  /** By name: the last run of each check. */
  readonly #checks = new Map<string, CheckResult>();
  #output = '';
  #exit: Pick<HookEnd, 'exitCode' | 'signal'> = { exitCode: null, signal: null };
  #probed: Pick<ChangeOutcome, 'invocation'> = {};
  #restartNote: RestartNote | undefined;
  #isStopped = false;
  /** Cancels the program that runs now, and lets the steps go on without it. */
  #abandon: (() => void) | null = null;

  constructor(parts: AppChangesParts, task: AppTask, listener: StepListener = {}) {
    const { definition } = task;
    this.parts = parts;
    this.task = task;
    this.definition = definition;
    this.filesOfOthers = task.filesOfOthers ?? [];
    this.#secrets = definition.params.some(({ secret }) => secret) ? null : (task.knownSecrets ?? []);
    this.#listener = listener;
    // Only signed apps have a ledger.
    this.ledger = new TaskLedger(definition.signed && parts.ledger, definition.name, (use) =>
      this.withNotes(use),
    );
  }

  get copies(): AppCopies {
    this.#copies ??= this.parts.copiesOf?.(this.app);
    assert(this.#copies !== undefined, 'only a port with a store has copies');
    return this.#copies;
  }

  /** Whether the app can have copies, now or from an earlier definition. */
  get mayCarry(): boolean {
    return this.definition.signed !== undefined && this.parts.copiesOf !== undefined;
  }

  /** Whether a `keep` pattern matches the path. Pass a directory with a trailing `/`. */
  isKept(path: string): boolean {
    this.#keeps ??= this.definition.render.map(({ target, keep }) => ({
      target,
      matches: pathMatcher(keep),
    }));
    return this.#keeps.some(
      ({ target, matches }) =>
        (isDirectoryTarget(target) ? path.startsWith(target) : path === target) &&
        matches(path.slice(target.lastIndexOf('/') + 1)),
    );
  }

  /** The targets of the definition, and the files below those that are directories. */
  get targets(): readonly string[] {
    return [...this.definition.render.map(({ target }) => target), ...(this.copied?.keys() ?? [])];
  }

  /** The unverified bytes of an object. Null when the node lacks it, or the task has been stopped. */
  *readObject(sha256: string): Steps<Uint8Array | null> {
    const read = this.task.readObject;
    if (read === undefined || this.#isStopped) return null;
    return yield* wait<Uint8Array | null>((resume) => {
      const end = (bytes: Uint8Array | null = null) => {
        if (this.#abandon !== end) return;
        this.#abandon = null;
        resume(bytes);
      };
      this.#abandon = end;
      read(sha256, end);
    });
  }

  get app(): string {
    return this.definition.name;
  }

  /** The secret values that the task has received; null before it received any values, as in a recovery. */
  get secrets(): readonly string[] | null {
    return this.#secrets;
  }

  /** Of the last command or check. */
  get exitCode(): number | null {
    return this.#exit.exitCode;
  }

  get runIds(): readonly string[] {
    return runIdsOf(this.task);
  }

  /** The failure of a step that is not begun because the task was stopped; null while it goes on. */
  stopped(step: AppStepName): ChangeFailure | null {
    return this.#isStopped ? { step, message: stoppedMessage } : null;
  }

  /** From now on these values are hidden in the output of commands and in copies of files. */
  noteSecrets(news: HookNews): HookNews {
    this.#secrets = [...(this.secrets ?? this.task.knownSecrets ?? []), ...secretsIn(this.definition, news)];
    return news;
  }

  /** Records that this task has changed the app on the machine. */
  touch(): void {
    this.#isTouched = true;
  }

  /** For a problem that does not fail the task. */
  remark(problem: { readonly message: string } | null): void {
    if (problem !== null) this.remarks.push(problem.message);
  }

  /** Adds to the output of the task. */
  print(text: string): void {
    this.#output += text;
  }

  noteExit(end?: Pick<HookEnd, 'exitCode' | 'signal'>): void {
    this.#exit = { exitCode: end?.exitCode ?? null, signal: end?.signal ?? null };
  }

  stop(): void {
    this.#isStopped = true;
    for (const id of this.runIds) this.parts.runner.stop(id);
  }

  cancel(): void {
    this.#isStopped = true;
    this.#abandon?.();
  }

  outcome(failure: ChangeFailure | null): ChangeOutcome {
    return {
      failure,
      isTouched: this.#isTouched,
      remarks: this.remarks,
      output: this.#output,
      ...this.#exit,
      ...this.#probed,
      ...(this.#restartNote && { restartNote: this.#restartNote }),
      ...(this.#checks.size === 0 ? {} : { checks: [...this.#checks.values()] }),
      ...(this.isPackageBroken && { isPackageBroken: true }),
      ...(this.notUndone !== null && { notUndone: this.notUndone }),
      ...(this.hasNewFiles ? { hasNewFiles: true } : {}),
      ...(this.notices.length === 0 ? {} : { notices: this.notices }),
      ...(this.overwritten && { overwritten: this.overwritten }),
      ...(this.leftFiles === null ? {} : { leftFiles: this.leftFiles }),
    };
  }

  /**
   * Runs the commands, then the signal or the restart, as far as each is due. The first failure ends them.
   */
  *tell(news: HookNews, progress: TaskProgress, beforeRestart: BeforeRestart): Ending {
    const operation = news.operation === 'install' ? 'install' : 'on_change';
    let failure = this.#hasNewUnit(progress) ? yield* this.#reloadUnits(null) : null;
    for (const step of operationSteps(this.definition, operation).filter((one) => isStepDue(one, progress))) {
      if (step.kind === 'migrate') failure ??= yield* this.#migrate(step.command, news, progress);
      if (step.kind === 'command')
        failure ??=
          this.#begin(operation, 'command') ??
          (yield* this.changeMachine(operation, step.command, news, progress));
    }
    return failure ?? (operation === 'install' ? null : yield* this.tellService(progress, beforeRestart));
  }

  /**
   * Sends the signal or restarts the unit, if that is due. From an announced restart on, the end of the node
   * counts as the task's success.
   */
  *tellService(
    progress: TaskProgress,
    beforeRestart: BeforeRestart,
    { isAnnounced } = { isAnnounced: true },
  ): Ending {
    const { signal, restart } = this.definition;
    if (signal !== null && isStepDue({ kind: 'signal', signal }, progress)) {
      const failure =
        this.#begin('signal', null) ??
        failureOfStep('signal', yield* outcomeOfAction(this.parts.actions.signalProcess, signal));
      if (failure !== null) return failure;
    }
    if (restart === null || !(yield* this.#isRestartDue(restart, progress))) return null;
    return (
      (yield* this.#reloadUnits(restart.unit)) ??
      (yield* beforeRestart(this)) ??
      (yield* this.#restart(restart, this.#hasNewUnit(progress), isAnnounced))
    );
  }

  /**
   * Returns a failure if the step must not begin. `announced`: the step's name for the handler, which may
   * object.
   */
  #begin(step: AppStepName, announced: AnnouncedStep | null): ChangeFailure | null {
    const refusal = this.stopped(step)?.message ?? (announced && this.#listener.begins?.(announced));
    if (typeof refusal === 'string') return { step, message: refusal };
    this.touch();
    return null;
  }

  // g[impl apps.migrate]
  *#migrate(command: AppCommand, news: HookNews, progress: TaskProgress): Ending {
    // The process that has run `on_change` ran `migrate` before it.
    if (progress.isCommandDone && news.operation === 'on_change') return null;
    const failure =
      this.#begin('migrate', 'migrate') ??
      (yield* this.command('migrate', command, { ...news, operation: 'migrate' })) ??
      (yield* this.flush('migrate', 'migrate', command.timeout_ms));
    if (failure === null || !progress.excusesMigrate || this.#isStopped) return failure;
    this.remarks.push(failure.message);
    this.noteExit();
    return null;
  }

  *#isRestartDue(restart: AppRestart, progress: TaskProgress): Steps<boolean> {
    if (this.restoredUnits.get(fullUnitName(restart.unit))?.staysStopped) return false;
    const isNeedless = yield* this.#runsUnchanged(restart, progress);
    const isDue = isStepDue({ kind: 'restart', restart }, progress) && !isNeedless;
    return isDue || (yield* this.unit(true)) === 'stopped';
  }

  *tellFirstUndo(command: AppCommand, news: HookNews, progress: TaskProgress): Ending {
    const unloaded = this.#hasNewUnit({ isAfterFailure: true }) ? yield* this.#reloadUnits(null) : null;
    if (unloaded !== null) return unloaded;
    const refusal = this.#listener.begins?.('command');
    if (typeof refusal === 'string') return { step: 'undo', message: refusal };
    this.touch();
    return yield* this.changeMachine('undo', command, { ...news, operation: 'on_first_undo' }, progress);
  }

  /**
   * Runs a command that may write anywhere, and waits until the disks have its work. Otherwise a power cut
   * could keep the record that the command has run, and leave its files empty.
   */
  *changeMachine(
    step: AppStepName,
    command: AppCommand,
    news: HookNews,
    { isCommandDone } = { isCommandDone: false },
  ): Ending {
    const what = news.operation;
    const failure = isCommandDone ? null : yield* this.command(step, command, news, what);
    if (failure === null) this.#listener.commandSucceeded?.();
    return failure ?? (yield* this.flush(step, what, command.timeout_ms));
  }

  /** Waits until the disks have the work of `what`. */
  *flush(step: AppStepName, what: string, stepTimeoutMs = hookTimeoutMsDefault): Ending {
    const runsOnce = step === 'prepare' || step === 'install';
    if (!runsOnce && this.definition.user === undefined) return null;
    const timeoutMs = runsOnce ? flushTimeoutMs : stepTimeoutMs;
    // Also after a stop: a command that has succeeded all the same must not run again.
    const flushed = yield* this.#cancellable<ActionOutcome<null>>((resume) =>
      this.parts.actions.flushDisks({ id: this.task.id, timeoutMs }, resume),
    );
    if (flushed === null) return { step, message: stoppedMessage };
    if (flushed.ok) return null;
    const message = `the work of ${what} may not be on the disk: ${flushed.failure.message}`;
    if (runsOnce) return { step, message };
    // A hanging mount must not block changes: this app may be about to fix the mount.
    this.remarks.push(message);
    return null;
  }

  /** Runs a check or the health check, and lists it under `name` with its own output. */
  *check(name: string, step: 'check' | 'confirm', command: AppCommand, news: HookNews): Ending {
    const before = this.#output;
    this.noteExit();
    const what = step === 'check' ? `the ${name}` : 'the command of confirm';
    const failure = yield* this.command(step, command, { ...news, operation: step }, what);
    const output = this.#output.slice(before.length);
    this.#checks.set(name, { name, passed: failure === null, exitCode: this.#exit.exitCode, output });
    // The output of a failed check also stays with the task, whose failure it explains.
    if (failure === null && step === 'check') this.#output = before;
    return failure;
  }

  /** Asks the address of `confirm.http`, and lists the answer as the health check. */
  *checkHttp(address: string, values: AppValues): Ending {
    const request = { address, values, timeoutMs: httpProbeTimeoutMs };
    const outcome = yield* this.#act(this.parts.actions.probeHttp, request);
    if (outcome === null) return this.stopped('confirm');
    const output = `${outcome.ok ? `${address} answered with status ${outcome.result}` : outcome.failure.message}\n`;
    this.#checks.set(healthCheckName, { name: healthCheckName, passed: outcome.ok, exitCode: null, output });
    return failureOfStep('confirm', outcome);
  }

  /** Runs a check that is no part of the outcome. */
  *checkQuietly(command: AppCommand, news: HookNews): Steps<QuietCheck> {
    const [output, exit] = [this.#output, this.#exit];
    this.noteExit();
    const failure = yield* this.command('check', command, { ...news, operation: 'check' });
    const { exitCode, signal } = this.#exit;
    [this.#output, this.#exit] = [output, exit];
    if (failure === null) return 'passed';
    const hasRun = exitCode !== null || signal !== null;
    return hasRun && !isTemporary({ step: 'check', exitCode }) ? 'failed' : 'unjudged';
  }

  /** `what` names the command in a message. */
  *command(step: AppStepName, asked: AppCommand, news: HookNews, what: string = step): Ending {
    // The steps before this one may have changed who owns the command's paths.
    const unsafe = this.definition.user !== undefined && this.parts.whyUnsafe?.(asked);
    if (unsafe) return { step, message: `${what} cannot start: ${unsafe}` };
    const { command, timeout_ms, working_directory, proxy, user } = asked;
    const ofValues = news.operation === 'diagnose' ? [] : secretsIn(this.definition, news);
    const end = yield* this.execute({
      id: step === 'check' ? `${this.task.id}-check` : this.task.id,
      command,
      environment: hookEnvironment(news),
      stdin: new TextEncoder().encode(hookInput(news)),
      timeoutMs: timeout_ms,
      workingDirectory: working_directory,
      secrets: ofValues,
      ...(user !== undefined && { user }),
      ...(proxy && { usesProxy: true }),
    });
    if ('kind' in end) {
      if (end.kind === 'stopped') return { step, message: end.message };
      const failure = { step, message: `${what} cannot start: ${end.message}` };
      return end.kind === 'bad_directory' ? { ...failure, mayLackRights: true } : failure;
    }
    this.print(end.output);
    this.noteExit(end);
    const problem = problemOfCommand(end, timeout_ms);
    if (problem !== null) return { step, message: `${what} ${problem}` };
    if (end.leftBehind) this.remarks.push(`${what} left processes behind`);
    return null;
  }

  /** Runs one program, which ends with the task. It adds nothing to the outcome. */
  *execute(
    program: Pick<HookRun, 'command' | 'timeoutMs'> & Partial<HookRun>,
  ): Steps<HookEnd | HookStartFailure | typeof stoppedProgram> {
    const run = {
      id: this.task.id,
      environment: {},
      stdin: new Uint8Array(),
      workingDirectory: null,
      ...(this.definition.user === undefined ? {} : { umask: systemUmask }),
      ...program,
      secrets: [...(this.secrets ?? this.task.knownSecrets ?? []), ...(program.secrets ?? [])],
    };
    const end = yield* this.#program<HookEnd | HookStartFailure>((resume) =>
      this.parts.runner.run(run, { started: () => {}, cannotStart: resume, ended: resume }),
    );
    return end ?? stoppedProgram;
  }

  /** Whether the app's unit runs. With `remembers`, a unit that runs now is expected to run from now on. */
  *unit(remembers: boolean): Steps<UnitRunState> {
    const unit = runningUnit(this.definition);
    if (unit === null) return 'unknown';
    const request = { id: `${this.task.id}-unit`, unit, wasRunning: this.known(unit) !== null };
    const outcome = yield* this.#act(this.parts.actions.compareUnit, request);
    const runState = outcome?.ok === true ? outcome.result : 'unknown';
    if (remembers && runState === 'runs' && !request.wasRunning)
      this.remember({ target: unit, seal: 'runs', madeFrom: '' });
    return runState;
  }

  /** Stops the units whose files are about to be deleted. */
  *stopUnits(files: readonly string[]): Ending {
    const outcome = yield* this.#act(this.parts.actions.stopUnits, { id: `${this.task.id}-restart`, files });
    // A stop that failed or was cut short may have ended a service too.
    if (outcome?.ok !== true || outcome.result.length > 0) this.touch();
    return outcome === null ? stoppedRestart : failureOfStep('restart', outcome);
  }

  /**
   * Adds to the outcome which start of its unit the app is in: a service that dies every few seconds passes
   * each single probe.
   */
  *noteInvocation(): Steps<void> {
    const invocation = (this.definition.confirm?.for_ms ?? 0) === 0 ? null : yield* this.invocation();
    if (invocation !== null) this.#probed = { invocation };
  }

  /** Names the present start of the app's unit; null when that is unknown. */
  *invocation(): Steps<string | null> {
    const { restart } = this.definition;
    if (restart === null) return null;
    const request = { id: `${this.task.id}-unit`, unit: restart.unit };
    const outcome = yield* this.#act(this.parts.actions.unitInvocation, request);
    return outcome?.ok === true ? outcome.result : null;
  }

  /**
   * A unit that reloads is always told: that interrupts nothing, and somebody else's reload leaves no trace.
   */
  *#runsUnchanged({ action }: AppRestart, { goodInvocation }: TaskProgress): Steps<boolean> {
    const isKnown = goodInvocation !== undefined && !action.startsWith('reload');
    return isKnown && (yield* this.invocation()) === goodInvocation;
  }

  known(target: string): AppFileRow | null {
    const { seal, madeFrom = '' } = this.ledger.entryOf(target)?.copy ?? {};
    if (seal !== undefined) return { target, seal, madeFrom };
    return (
      this.withNotes(() => this.parts.seals.files(this.app).find((file) => file.target === target)) ?? null
    );
  }

  remember(file: AppFileRow): void {
    const { target, ...row } = file;
    const entry = this.ledger.entryOf(target);
    if (entry?.copy === undefined) this.withNotes(() => this.parts.seals.saveFile(this.app, file));
    else this.ledger.note(target, { ...entry, copy: { ...entry.copy, ...row } });
  }

  /**
   * A failure of the seals or the ledger stops no change: a file without a note is only read again, or not
   * deleted.
   */
  withNotes<Result>(use: () => Result): Result | undefined {
    try {
      return use();
    } catch (error) {
      const detail = errorText(error);
      this.parts.warn('a file of an app could not be noted', { app: this.app, detail });
      return undefined;
    }
  }

  /** After a failure, the attempt before may have written the unit's file and got no further. */
  #hasNewUnit({ isAfterFailure }: Pick<StepProgress, 'isAfterFailure'>): boolean {
    const written = isAfterFailure ? this.targets : [];
    return [...this.changedFiles, ...written].some(isUnitFile);
  }

  /**
   * `unit` null: the app has written a unit's file. systemd is not asked then, because it goes by times, and
   * a clock can be wrong.
   */
  *#reloadUnits(unit: string | null): Ending {
    const request = { id: `${this.task.id}-restart`, unit };
    const outcome = yield* this.#act(this.parts.actions.reloadUnits, request);
    if (outcome === null) return stoppedRestart;
    if (outcome.ok || unit === null || outcome.failure.mayLackRights !== true)
      return failureOfStep('restart', outcome);
    // Somebody else changed the unit, and the app's user may only restart it.
    this.remarks.push(outcome.failure.message);
    return null;
  }

  *#restart(asked: AppRestart, hasNewUnit: boolean, isAnnounced: boolean): Ending {
    // An unannounced restart brings the last good state back, whose log explains no failure.
    const before = isAnnounced ? yield* this.#noteStart(asked) : undefined;
    const refusal = this.#begin('restart', isAnnounced ? 'restart' : null);
    if (refusal !== null) return refusal;
    // A process that only reloads keeps the command line and the variables of its earlier unit.
    const restart =
      hasNewUnit && asked.action === 'reload-or-restart' ? { ...asked, action: 'restart' as const } : asked;
    const request = { id: `${this.task.id}-restart`, restart };
    const outcome = yield* this.#act(this.parts.actions.restartUnit, request);
    if (outcome === null) return stoppedRestart;
    // A process that has only reloaded is not replaced, and its lines have the error.
    // The unchanged id alone does not prove a reload: a process that is slow to stop keeps its id too.
    const mayReload = before?.canReload === true && restart.action.startsWith('reload');
    const after = mayReload ? yield* this.#noteStart(restart) : undefined;
    const hasReloaded = mayReload && after?.note.replacedId === before.note.replacedId;
    this.#restartNote = hasReloaded ? { sinceMs: before.note.sinceMs, replacedId: '' } : before?.note;
    if (!outcome.ok) return failureOfStep('restart', outcome);
    this.#output += outcome.result.output;
    yield* this.unit(true);
    return null;
  }

  // g[impl report.service-log]
  /**
   * The note by which `printJournal` chooses its lines. Undefined when no journal will be read, when systemd
   * does not name the unit's start, or when a worker may outlive the restart: journald would give that
   * worker's lines the id of the new start.
   */
  *#noteStart({ unit }: AppRestart): Steps<{ note: RestartNote; canReload: boolean } | undefined> {
    const { tell_leader, diagnose } = this.definition;
    if (!tell_leader || diagnose !== true) return undefined;
    const command = ['systemctl', 'show', '--property=InvocationID,MainPID,KillMode,CanReload', '--', unit];
    const end = yield* this.execute({ command, timeoutMs: showTimeoutMs, isVerbatim: true });
    const shown = 'output' in end && end.exitCode === 0 ? end.output : '';
    if (/^KillMode=(process|none)$/m.test(shown)) return undefined;
    const replacedId = /^InvocationID=(.*)$/m.exec(shown)?.[1];
    const replacedPid = /^MainPID=([1-9]\d*)$/m.exec(shown)?.[1];
    // The time comes second: a start that ended between the two would be in the excerpt, and have another id.
    const sinceMs = this.parts.now?.();
    if (replacedId === undefined || sinceMs === undefined) return undefined;
    return { note: { sinceMs, replacedId, replacedPid }, canReload: !/^CanReload=no$/m.test(shown) };
  }

  #act<Request, Result>(action: Action<Request, Result, () => void>, request: Request) {
    return this.#program<ActionOutcome<Result>>((resume) => action(request, resume));
  }

  /** Null: the task was stopped before the program began, or cancelled while it ran. */
  *#program<End>(start: (resume: (end: End) => void) => () => void): Steps<End | null> {
    return this.#isStopped ? null : yield* this.#cancellable(start);
  }

  *#cancellable<End>(start: (resume: (end: End) => void) => () => void): Steps<End | null> {
    const end = yield* wait<End | null>((resume) => {
      const cancel = start(resume);
      this.#abandon = () => {
        cancel();
        resume(null);
      };
    });
    this.#abandon = null;
    return end;
  }
}

export function failureOfStep(step: AppStepName, outcome: ActionOutcome<unknown>): ChangeFailure | null {
  return outcome.ok ? null : failedStep(step, outcome.failure);
}

export function failedStep(step: AppStepName, { kind, ...failure }: ActionFailure): ChangeFailure {
  return { step: kind === 'mode' ? kind : step, ...failure };
}

/** For a command that is about no change of a value. */
export function plainNews(
  { app }: TaskRun,
  operation: HookNews['operation'],
  reason: HookNews['reason'],
  values: AppValues,
): HookNews {
  return { app, operation, reason, groveSeq: null, values, changes: [] };
}

/** The new and the old values of secret params. */
function secretsIn({ params }: AppDefinition, { values, changes }: HookNews): string[] {
  return params.flatMap(({ name, secret }) => {
    const old = changes.find((change) => change.name === name)?.old_value;
    return secret ? [values[name], old].filter((value) => typeof value === 'string') : [];
  });
}

export function problemOfCommand({ exitCode, signal, timedOut }: HookEnd, timeoutMs: number): string | null {
  if (timedOut) return `took longer than ${timeoutMs / 1_000} s and was stopped`;
  if (exitCode === 0) return null;
  return exitCode === null ? `was ended by ${signal ?? 'a signal'}` : `exited with ${exitCode}`;
}

/** The ids of the runs that a task may start, and that change the machine. */
export function runIdsOf({ id, definition: { check, render } }: AppTask): readonly string[] {
  const hasChecks = check !== undefined || render.some((file) => file.check !== undefined);
  return [id, `${id}-restart`, ...(hasChecks ? [`${id}-check`] : [])];
}
