/** The port for the machine that the node runs on, whose network and clock may change without notice. */
import type { MachineFacts } from '../protocol/reports/report-site.ts';
import type { Result } from '../protocol/types.ts';

/** `member` is this node's fingerprint. */
export type HelperTurn = {
  readonly id: string;
  readonly turn: number;
  readonly body: string;
  readonly member: string;
};

export interface Host {
  /**
   * A text that changes when the machine's network interfaces or their addresses change. Cheap; never throws.
   */
  networkState(): string;
  /** The host name, for reports. */
  name(): string | null;
  /** Where the node listens, for reports. */
  addresses(): readonly string[];
  /**
   * The time zone as it is set now: how many milliseconds local time is ahead of UTC at a moment. Default:
   * UTC.
   */
  timeZone(): (atMs: number) => number;
  /**
   * The same for a zone such as `Europe/Berlin`; null for an unknown one. Default: by Node's own zone data.
   */
  namedZone(name: string): ((atMs: number) => number) | null;
  /** Debian's name for the processor's architecture. Default: that of this process. */
  architecture(): string;
  /** Default: `answering`, as on a machine without a root helper. */
  helperState(): HelperState;
  /** For `diagnose` without an app. Default: null, and the node refuses that. */
  diagnoseSelf(): SelfDiagnosis | null;
  /**
   * Hands a turn of `run` to the root helper. `done` is not called for a turn that is worth repeating.
   * Default: a refusal.
   */
  passRun(turn: HelperTurn, done: (answer: Result<string, string>) => void): void;
  /** For the leader's inventory. Null when the system does not say. Cheap; never throws. */
  machine(): MachineFacts | null;
}

/** `awaited`: an answer is pending, and the helper may still be starting. */
export type HelperState = 'answering' | 'awaited' | 'silent';

/** Lines for an operator, the most important first. Secrets are not hidden yet. */
export interface SelfDiagnosis {
  readonly facts: readonly string[];
  /** Throws the errors of the store. */
  problems(): readonly string[];
  readonly warnings: readonly string[];
}

/** Where a node writes its log; a pino logger fits. */
export interface NodeLog {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}
