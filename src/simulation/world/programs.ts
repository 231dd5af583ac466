/**
 * The commands that apps run on a node's machine. A running command survives the death of the node's process,
 * as a real one does, until it ends or somebody stops it.
 */
import type { Timers } from '../../node/operator/timers.ts';

export interface SimulatedProgram {
  /** Of the run; unique on one disk. */
  readonly id: string;
  readonly app: string;
  /** The param values that the command received. */
  readonly params: ParamValues;
  /** A check or a probe, which reads the app's state and changes nothing. */
  readonly isJudge?: boolean;
}

export type ParamValues = { readonly [param: string]: string | null };

/** Sees programs come and go. */
interface ProgramWatch {
  readonly began?: (program: SimulatedProgram) => void;
  readonly ended?: (program: SimulatedProgram, how: 'well' | 'badly' | 'stopped') => void;
}

export class Programs {
  /** By app: the values that its last command received; null while a command runs or after it failed. */
  readonly told = new Map<string, ParamValues | null>();
  /** By app: how many of its commands, checks and probes have ended badly. */
  readonly failures = new Map<string, number>();
  readonly #running = new Map<string, { readonly program: SimulatedProgram; readonly timer: unknown }>();
  readonly #timers: Timers;
  readonly #watch: ProgramWatch;

  constructor(timers: Timers, watch: ProgramWatch = {}) {
    this.#timers = timers;
    this.#watch = watch;
  }

  get running(): readonly SimulatedProgram[] {
    return [...this.#running.values()].map(({ program }) => program);
  }

  begin(
    program: SimulatedProgram,
    { ms, well }: { readonly ms: number; readonly well: boolean },
    done: () => void,
  ): void {
    const timer = this.#timers.setTimeout(() => {
      this.#running.delete(program.id);
      if (well && program.isJudge !== true) this.told.set(program.app, program.params);
      if (!well) this.failures.set(program.app, (this.failures.get(program.app) ?? 0) + 1);
      this.#watch.ended?.(program, well ? 'well' : 'badly');
      done();
    }, ms);
    this.#running.set(program.id, { program, timer });
    if (program.isJudge !== true) this.told.set(program.app, null);
    this.#watch.began?.(program);
  }

  /**
   * Stops a running command. Returns the number of stopped commands: 0 if the command had already finished.
   */
  stop(id: string): number {
    const found = this.#running.get(id);
    if (found === undefined) return 0;
    this.#running.delete(id);
    this.#timers.clearTimeout(found.timer);
    this.#watch.ended?.(found.program, 'stopped');
    return 1;
  }

  stopAll(): void {
    for (const id of [...this.#running.keys()]) this.stop(id);
  }
}
