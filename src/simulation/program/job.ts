/** The input and result of one run in a worker thread, as plain data. */
import type { Plan, StandardFaults } from '../plan/index.ts';
import type { Shrunk } from '../plan/shrink.ts';
import type { Window } from '../report/mermaid.ts';
import type { ScenarioResult } from '../report/result.ts';

export interface Job {
  readonly seed: number;
  /** Null: the scenario's own number of nodes, or 100 without a scenario. */
  readonly nodes: number | null;
  readonly scenario: string | null;
  readonly publishes: number;
  readonly latencyMs: number;
  readonly loss: number;
  readonly payloadBytes: number;
  readonly faults: StandardFaults;
  /** Played in place of what the seed would draw. */
  readonly plan: Plan | null;
  readonly files: JobFiles;
  /** Makes a failing plan smaller. */
  readonly shrinks: boolean;
}

export interface JobFiles {
  readonly trace: string | null;
  /** Records changes of state as well. */
  readonly states: boolean;
  readonly mermaid: string | null;
  /** Of the Mermaid diagram, milliseconds since the world began; null for what follows the first publish. */
  readonly window: Window | null;
  readonly plot: string | null;
}

export interface ShrunkFailure extends Shrunk {
  /** The command that plays the plan again, once it is saved as `FILE`. */
  readonly command: string;
  /** The last lines before the violation. */
  readonly trace: readonly string[];
}

export interface JobDone {
  readonly kind: 'done';
  readonly result: ScenarioResult;
  /** For a run with violations: the smallest plan that still fails. */
  readonly failure: ShrunkFailure | null;
}

export interface JobProgress {
  readonly kind: 'progress';
  readonly phase: string;
  readonly virtualMs: number;
  readonly steps: number;
}

/** The run could not be made: a mistake in a plan's file, not enough memory. */
interface JobBroken {
  readonly kind: 'broken';
  readonly message: string;
}

export type JobAnswer = JobDone | JobProgress | JobBroken;
