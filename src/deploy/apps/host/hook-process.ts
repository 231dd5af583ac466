/**
 * One process of a run: it starts the program in its own process group, writes its input, reads its output,
 * and kills the group after the time limit.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync } from 'node:fs';
import type { Clock } from '../../../node/ports/index.ts';
import { postponeCollection } from '../../../support/heap/index.ts';
import type { HookEnd, HookHandler, HookRun } from '../../ports.ts';
import { hookDrainMs, hookKillGraceMs, hookOutputBytesMax } from '../rules/index.ts';
import type { Variables } from './hook-environment.ts';
import { openInputFile } from './hook-input-file.ts';
import { HookOutput, mappingLines } from './hook-output.ts';
import { killMarked, signalQuietly } from './leftover-processes.ts';
import { startFailure } from './start-failure.ts';

/**
 * After reading this many bytes without a break, reading pauses, so that a program with endless output does
 * not block the node.
 */
const readBurstBytesMax = 1_048_576;
const readPauseMs = 50;

interface HookProcessOptions {
  readonly clock: Clock;
  readonly environment: Variables;
  /** The id of the command's `user`, to which the program switches after its start. */
  readonly uid?: number | undefined;
  /** A file system in memory, for standard input. */
  readonly memoryDirectory: string;
  /** The value of the variable that marks every process of this run. */
  readonly mark: string;
  /** Called once, when the run holds no more resources in this process. */
  readonly gone: () => void;
}

export class HookProcess {
  readonly #run: HookRun;
  readonly #options: HookProcessOptions;
  readonly #output = new HookOutput(hookOutputBytesMax);
  readonly #timers = new Set<unknown>();
  readonly #allowCollection = postponeCollection();
  /** Null once nobody listens any more. */
  #handler: HookHandler | null;
  #child: ChildProcess | null = null;
  #end: { code: number | null; signal: string | null } | null = null;
  #burstBytes = 0;
  #timedOut = false;
  /** The time limit or a cancel: whatever is found of the run is killed. */
  #isStopping = false;
  #leftBehind = false;
  /** Nobody holds the output any more. */
  #isClosed = false;
  #isOver = false;

  constructor(run: HookRun, handler: HookHandler, options: HookProcessOptions) {
    this.#run = run;
    this.#handler = handler;
    this.#options = options;
    this.#start(options);
  }

  /** Undefined while there is none. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  get id(): string {
    return this.#run.id;
  }

  /** The handler hears nothing more; the process is stopped. Idempotent. */
  cancel(): void {
    this.#handler = null;
    this.stop();
  }

  #start(options: HookProcessOptions): void {
    const { command, workingDirectory, umask } = this.#run;
    const [program = '', ...words] = command;
    const input = openInputFile(this.#run.stdin, options.memoryDirectory, options.mark, options.uid);
    // Node has no option for the umask of a child, which inherits ours during the synchronous start.
    const ownUmask = umask === undefined ? null : process.umask(umask);
    try {
      const child = spawn(program, words, {
        cwd: workingDirectory ?? '/',
        env: options.environment,
        // A new session and process group, so that all its processes can be signalled together and none can
        // read the terminal.
        detached: true,
        shell: false,
        stdio: [input ?? 'pipe', 'pipe', 'pipe'],
      });
      this.#child = child;
      child.once('spawn', () => this.#handler?.started(child.pid ?? 0));
      child.on('error', (error) => {
        if (child.pid === undefined) this.#cannotStart(error);
      });
      child.once('exit', (code, signal) => this.#exited(code, signal));
      child.once('close', () => this.#closed());
      // Nothing to do when standard input is a file. A program need not read its input: EPIPE and ECONNRESET
      // are its good right.
      child.stdin?.on('error', () => child.stdin?.destroy());
      child.stdin?.end(this.#run.stdin);
      this.#read(child);
      this.#after(this.#run.timeoutMs, () => this.#late());
    } catch (error) {
      // Node throws some start errors and emits others. Both go to the handler.
      this.#after(0, () => this.#cannotStart(error));
    } finally {
      if (ownUmask !== null) process.umask(ownUmask);
      if (input !== null) closeSync(input);
    }
  }

  #read(child: ChildProcess): void {
    const { mapLine } = this.#run;
    for (const stream of [child.stdout, child.stderr]) {
      const map = mapLine && stream === child.stdout ? mappingLines(mapLine) : undefined;
      stream?.on('error', () => stream.destroy());
      stream?.on('data', (chunk: Buffer) => {
        this.#output.push(map?.(chunk) ?? chunk);
        this.#burstBytes += chunk.length;
        if (this.#burstBytes > readBurstBytesMax) this.#pause(child);
      });
    }
  }

  #pause(child: ChildProcess): void {
    this.#burstBytes = 0;
    child.stdout?.pause();
    child.stderr?.pause();
    this.#after(readPauseMs, () => {
      child.stdout?.resume();
      child.stderr?.resume();
    });
  }

  #late(): void {
    if (this.#end !== null) return;
    this.#timedOut = true;
    this.stop();
  }

  /** Stops the process group. The handler still receives the result. Idempotent. */
  stop(): void {
    if (this.#isStopping || this.#isOver) return;
    this.#isStopping = true;
    if (this.#end === null) {
      this.#signalGroup('SIGTERM');
      this.#after(hookKillGraceMs, () => this.#kill());
    }
  }

  #kill(): void {
    this.#signalGroup('SIGKILL');
    killMarked(this.#options.mark);
    this.#after(hookKillGraceMs, () => this.#abandon());
  }

  /**
   * SIGKILL had no effect, because the process hangs in the kernel or belongs to another user. The run ends
   * without it.
   */
  #abandon(): void {
    this.#end = { code: null, signal: null };
    this.#leftBehind = true;
    this.#child?.unref();
    this.#finish();
  }

  #exited(code: number | null, signal: NodeJS.Signals | null): void {
    if (this.#child?.pid === undefined || this.#isOver) return;
    this.#end = { code, signal };
    this.#clearTimers();
    if (this.#isStopping) {
      this.#leftBehind = this.#signalGroup('SIGKILL');
      this.#leftBehind = killMarked(this.#options.mark) > 0 || this.#leftBehind;
    }
    this.#child.stdin?.destroy();
    this.#child.stdout?.resume();
    this.#child.stderr?.resume();
    // On a busy node the timer can be due before the pipes were read once. Node reads them before it runs an
    // immediate.
    this.#after(hookDrainMs, () => setImmediate(() => this.#drained()));
  }

  /**
   * All output is closed. A remaining process may be a daemon that is leaving the group, so it gets a little
   * time.
   */
  #closed(): void {
    this.#isClosed = true;
    if (this.#isStopping || !this.#signalGroup(0)) this.#finish();
  }

  /**
   * The program has exited and its output was read, so the run ends without waiting for background processes.
   */
  #drained(): void {
    if (this.#isOver) return;
    this.#leftBehind = this.#signalGroup('SIGKILL') || !this.#isClosed || this.#leftBehind;
    this.#finish();
  }

  #cannotStart(error: unknown): void {
    if (this.#isOver) return;
    const handler = this.#release();
    handler?.cannotStart(startFailure(error, this.#run, this.#options.environment.PATH));
    this.#options.gone();
  }

  #finish(): void {
    if (this.#isOver || this.#end === null) return;
    const end: HookEnd = {
      exitCode: this.#end.code,
      signal: this.#end.signal,
      timedOut: this.#timedOut,
      ...this.#output.keep(this.#run.secrets),
      leftBehind: this.#leftBehind,
    };
    const handler = this.#release();
    handler?.ended(end);
    this.#options.gone();
  }

  #release(): HookHandler | null {
    this.#isOver = true;
    this.#allowCollection();
    this.#clearTimers();
    const handler = this.#handler;
    this.#handler = null;
    this.#child?.stdin?.destroy();
    this.#child?.stdout?.destroy();
    this.#child?.stderr?.destroy();
    return handler;
  }

  /** Signals the process group. Returns whether it still had a process. */
  #signalGroup(signal: NodeJS.Signals | 0): boolean {
    const pid = this.#child?.pid;
    return pid !== undefined && signalQuietly(-pid, signal);
  }

  #after(delayMs: number, act: () => void): void {
    const timer = this.#options.clock.setTimeout(() => {
      this.#timers.delete(timer);
      act();
    }, delayMs);
    this.#timers.add(timer);
  }

  #clearTimers(): void {
    for (const timer of this.#timers) this.#options.clock.clearTimeout(timer);
    this.#timers.clear();
  }
}
