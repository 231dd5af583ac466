/**
 * Runs the apps' commands, file writes and signals of a simulated node without processes or files. It records
 * each one and answers after the time and with the result that a test sets.
 */

import { createAppChanges } from '../../deploy/apps/changes/app-changes.ts';
import type { AppSignal } from '../../deploy/apps/rules/app-types.ts';
import type {
  AppActions,
  AppChanges,
  AppJournal,
  FileComparison,
  FileLedger,
  FileSeals,
  HookEnd,
  HookHandler,
  HookRun,
  HookRunner,
  RenderRequest,
  RestartRequest,
  UnitRequest,
  UnitRunState,
} from '../../deploy/ports.ts';
import type { Timers } from '../../node/operator/timers.ts';
import type { SecretBox, SecretFailure, SecretOwner } from '../../node/ports/index.ts';
import type { Result } from '../../node/protocol/types.ts';
import type { ModelledMachine } from './modelled-machine.ts';
import { type ParamValues, Programs } from './programs.ts';
import { simulatedCopies } from './simulated-copies.ts';
import { renderedText, SimulatedFiles } from './simulated-files.ts';

/** How a run goes. */
export interface HookBehaviour {
  readonly ms?: number;
  readonly exitCode?: number;
  readonly cannotStart?: string;
  readonly output?: string;
  /** What the command does to the machine at its end, unless it is stopped before. */
  readonly finish?: () => void;
}

export interface NotedRun {
  readonly id: string;
  readonly command: readonly string[];
  readonly environment: { readonly [name: string]: string };
  readonly input: { readonly [name: string]: unknown };
  state: 'running' | 'ended' | 'cancelled';
}

/** The moments within a change or an undo of an app. */
const changePoints = [
  'before-journal',
  'after-journal',
  'before-file',
  'after-file',
  'checking',
  'running',
  'probing',
] as const;
export type ChangePoint = (typeof changePoints)[number];

/** The process that starts commands, and the machine that they run on. */
interface HookHost {
  readonly programs: Programs;
  /** The model on which restarts, reloads and flushes act. */
  readonly machine?: () => ModelledMachine | null;
  /** The process is dead, so its calls have no effect. */
  readonly isDead: () => boolean;
  /** The process passes a moment at which it can be made to die. */
  readonly reach: (point: ChangePoint) => void;
  /** Delivers a result to the process when it is free; a dead process gets nothing. */
  readonly deliver: (action: () => void) => void;
}

export class SimulatedHooks implements HookRunner, AppActions {
  /** The machine's files: set them to those of the process before. */
  files = new SimulatedFiles();
  readonly runs: NotedRun[] = [];
  readonly rendered: RenderRequest[] = [];
  readonly signalled: AppSignal[] = [];
  readonly restarted: RestartRequest[] = [];
  readonly stopped: string[] = [];
  /** The state of an app's file when it is compared. A file that no app has written counts as right. */
  standing: (request: RenderRequest) => FileComparison = (request) => {
    const { known, render, stamp } = request;
    const [found, wanted] = [this.files.text(render.target), renderedText(request)];
    const seal = this.files.file(render.target)?.seal ?? 'found';
    const file = { target: render.target, seal, madeFrom: stamp };
    if (found === null || found === wanted) return { state: 'same', file };
    return {
      state: 'differs',
      how: 'has another content',
      byOthers: seal !== known?.seal,
      found,
      wanted,
      file,
    };
  };
  /** The state of a unit; unknown unless the machine is modelled or a test sets it. */
  unitStanding: (request: UnitRequest) => UnitRunState = ({ wasRunning }) => {
    if (this.#machine?.isUnitActive === true) return 'runs';
    return this.#machine !== null && wasRunning ? 'stopped' : 'unknown';
  };
  /** Differs after each start of a unit; unknown unless a test sets it. */
  invocation: () => string | null = () => null;
  /** Has the node hear that a file was written. */
  wrote: (path: string) => void = () => {};
  /** How the next runs go. */
  manner: (run: HookRun) => HookBehaviour = () => ({});
  readonly #handlers = new Map<string, HookHandler>();
  readonly #timers: Timers;
  readonly #host: HookHost;

  constructor(timers: Timers, host: HookHost = aloneWith(timers)) {
    this.#timers = timers;
    this.#host = host;
  }

  /** The port for changes of apps as the daemon has it, on this machine's files and commands. */
  changes(seals: FileSeals): AppChanges {
    const { reach, isDead } = this.#host;
    const journal: AppJournal = {
      read: (app) => ({ ok: true, result: this.files.journal.get(app) ?? null }),
      write: ({ name }, entry) => {
        reach('before-journal');
        if (isDead()) return { ok: false, failure: { kind: 'file', message: 'the process is gone' } };
        if (entry !== null && this.files.isFull()) return noRoom;
        if (entry === null) this.files.journal.delete(name);
        else this.files.journal.set(name, entry);
        reach('after-journal');
        return { ok: true, result: null };
      },
    };
    // Seals fail only with the simulated disk, whose failure the node's own next write reports.
    const ledger: FileLedger = {
      apps: () => [...this.files.ledger.keys()],
      read: (app) => this.files.ledger.get(app) ?? [],
      write: (app, files) => {
        if (!isDead() && !this.files.isFull()) this.files.ledger.set(app, files);
      },
    };
    const copiesOf = (app: string) =>
      simulatedCopies(app, {
        files: this.files,
        isDead,
        soon: (callback) => void this.#soon(callback),
        putFile: (request, done) => this.putFile(request, done),
      });
    return createAppChanges({
      runner: this,
      actions: this,
      journal,
      seals,
      ledger,
      copiesOf,
      now: () => 0,
      warn: () => {},
    });
  }

  get running(): number {
    return this.runs.filter(({ state }) => state === 'running').length;
  }

  run(run: HookRun, handler: HookHandler): () => void {
    const { programs, isDead, reach, deliver } = this.#host;
    if (isDead()) return () => {};
    const { ms = 1, exitCode = 0, cannotStart, output: printed = '', finish } = this.manner(run);
    const output = run.mapLine ? printed.split('\n').slice(0, -1).map(run.mapLine).join('') : printed;
    const input = JSON.parse(new TextDecoder().decode(run.stdin) || '{}') as NotedRun['input'];
    const { id, command, environment, timeoutMs } = run;
    const noted: NotedRun = { id, command, environment, input, state: 'running' };
    this.runs.push(noted);
    this.#handlers.set(id, handler);
    const durationMs = Math.min(ms, timeoutMs);
    const timedOut = ms > timeoutMs;
    const well = cannotStart === undefined && exitCode === 0 && !timedOut;
    const isJudge = input.operation === 'check' || input.operation === 'confirm';
    const program = { id, app: String(input.app), params: input.params as ParamValues, isJudge };
    programs.begin(program, { ms: durationMs, well }, () => {
      if (noted.state !== 'running') return;
      noted.state = 'ended';
      finish?.();
      deliver(() => {
        if (cannotStart !== undefined)
          return handler.cannotStart({ kind: 'not_found', message: cannotStart });
        handler.started(this.runs.length);
        handler.ended(endOf({ exitCode: timedOut ? null : exitCode, timedOut, output }));
      });
    });
    reach(input.operation === 'check' ? 'checking' : isJudge ? 'probing' : 'running');
    return () => {
      // A process that was killed stops nothing.
      if (noted.state !== 'running' || isDead()) return;
      noted.state = 'cancelled';
      programs.stop(id);
    };
  }

  stop(id: string): void {
    const noted = this.runs.findLast((run) => run.id === id);
    if (noted?.state !== 'running' || this.#host.isDead()) return;
    noted.state = 'cancelled';
    this.#host.programs.stop(id);
    const end = endOf({ exitCode: null, timedOut: false, output: '' });
    this.#host.deliver(() => this.#handlers.get(id)?.ended(end));
  }

  stopLeftover(id: string, done: (killed: number) => void): void {
    if (this.#host.isDead()) return;
    this.stopped.push(id);
    const killed = this.#host.programs.stop(id);
    this.#timers.setTimeout(() => done(killed), 1);
  }

  close(done: () => void): void {
    this.#host.programs.stopAll();
    this.#timers.setTimeout(done, 0);
  }

  compareFile: AppActions['compareFile'] = (request, done) =>
    this.#soon(() => done({ ok: true, result: this.standing(request) }));

  restartsNode(command: readonly string[]): boolean {
    return command.includes('restarts-the-node');
  }

  unitInvocation: AppActions['unitInvocation'] = (_request, done) =>
    this.#soon(() => done({ ok: true, result: this.invocation() }));

  compareUnit: AppActions['compareUnit'] = (request, done) =>
    this.#soon(() => done({ ok: true, result: this.unitStanding(request) }));

  watchFiles(_paths: readonly string[], changed: (path: string) => void): () => void {
    this.wrote = changed;
    return () => {
      this.wrote = () => {};
    };
  }

  placeOf(target: string): string {
    return target;
  }

  draftFile: AppActions['draftFile'] = (request, done) => {
    this.rendered.push(request);
    const text = renderedText(request);
    const found = this.files.file(request.render.target);
    const result = {
      content: { bytes: new TextEncoder().encode(text), mode: 0o644 },
      found,
      seal: found?.seal ?? null,
      isSame: this.files.text(request.render.target) === text,
      madeFrom: request.stamp,
    };
    return this.#soon(() => done({ ok: true, result }));
  };

  readFile: AppActions['readFile'] = (target, done) => {
    const file = this.files.file(target);
    const result = file && { content: { bytes: file.bytes, mode: file.mode }, seal: file.seal };
    return this.#soon(() => done({ ok: true, result }));
  };

  stageFile: AppActions['stageFile'] = ({ app }, done) =>
    this.#soon(() => done({ ok: true, result: `/candidates/${app}` }));

  putFile: AppActions['putFile'] = ({ target, content, madeFrom }, done) => {
    const { reach, isDead } = this.#host;
    const found = this.files.file(target);
    const changed =
      found && content
        ? found.mode !== content.mode || Buffer.compare(found.bytes, content.bytes) !== 0
        : found !== content;
    reach('before-file');
    if (isDead()) return () => {};
    if (changed && content !== null && this.files.isFull()) return this.#soon(() => done(noRoom));
    if (changed) this.files.write(target, content?.bytes ?? null, content?.mode);
    reach('after-file');
    const file = { target, seal: this.files.file(target)?.seal ?? 'missing', madeFrom };
    return this.#soon(() => done({ ok: true, result: { changed, file, kept: null } }));
  };

  signalProcess: AppActions['signalProcess'] = (signal, done) => {
    this.signalled.push(signal);
    return this.#soon(() => done({ ok: true, result: { pid: 77 } }));
  };

  restartUnit: AppActions['restartUnit'] = (request, done) => {
    this.restarted.push(request);
    this.#machine?.restart();
    const end = endOf({ exitCode: 0, timedOut: false, output: '' });
    return this.#soon(() => done({ ok: true, result: end }));
  };

  reloadUnits: AppActions['reloadUnits'] = ({ unit }, done) => {
    if (unit === null || this.#machine?.needsReload === true) this.#machine?.reloadUnits();
    return this.#soon(() => done({ ok: true, result: null }));
  };

  flushDisks: AppActions['flushDisks'] = (_request, done) =>
    this.#soon(() => {
      this.#machine?.flush();
      done({ ok: true, result: null });
    });

  stopUnits: AppActions['stopUnits'] = (_request, done) => {
    done({ ok: true, result: [] });
    return () => {};
  };

  probeHttp: AppActions['probeHttp'] = (_request, done) => {
    done({ ok: false, failure: { kind: 'cannot_start', message: 'this node cannot make HTTP requests' } });
    return () => {};
  };

  /** Null for a dead process, whose calls have no effect. */
  get #machine(): ModelledMachine | null {
    return this.#host.isDead() ? null : (this.#host.machine?.() ?? null);
  }

  #soon(callback: () => void): () => void {
    const timer = this.#timers.setTimeout(callback, 1);
    return () => this.#timers.clearTimeout(timer);
  }
}

const noRoom = { ok: false, failure: { kind: 'file', message: 'the disk is full' } } as const;

function aloneWith(timers: Timers): HookHost {
  return {
    programs: new Programs(timers),
    isDead: () => false,
    reach: () => {},
    deliver: (action) => action(),
  };
}

/** Seals a value in a way that tests can recognise, and opens it only for the same app and param. */
export class SimulatedSecrets implements SecretBox {
  /** Set to lose the key. */
  lost = false;

  seal(value: string, { app, param }: SecretOwner): Result<string, SecretFailure> {
    if (this.lost) return keyMissing;
    return { ok: true, value: Buffer.from(`${app} ${param} ${value}`).toString('base64') };
  }

  open(sealed: string, { app, param }: SecretOwner): Result<string, SecretFailure> {
    if (this.lost) return keyMissing;
    const place = `${app} ${param} `;
    const text = Buffer.from(sealed, 'base64').toString();
    if (text.startsWith(place)) return { ok: true, value: text.slice(place.length) };
    return { ok: false, reason: { kind: 'damaged', message: 'sealed for another place' } };
  }
}

const keyMissing = {
  ok: false as const,
  reason: { kind: 'key_missing' as const, message: 'the key file is gone: restore it' },
};

function endOf(end: Pick<HookEnd, 'exitCode' | 'timedOut' | 'output'>): HookEnd {
  return {
    ...end,
    signal: end.exitCode === null ? 'SIGKILL' : null,
    outputTruncated: false,
    leftBehind: false,
  };
}
