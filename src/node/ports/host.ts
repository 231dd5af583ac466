/** The port for the machine that the node runs on, whose network and clock may change without notice. */
import type { MachineFacts } from '../protocol/reports/report-site.ts';
import type { Result } from '../protocol/types.ts';

/**
 * One request of the command `run`, which the node passes on to the helper program that runs as root. A run
 * consists of several such requests, called turns. `member` is this node's fingerprint.
 */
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
  /** The machine's host name, which the node includes in its reports. */
  name(): string | null;
  /** The addresses on which the node listens, which it includes in its reports. */
  addresses(): readonly string[];
  /**
   * Returns the machine's current time zone as a function. For any moment, the function gives the
   * milliseconds by which local time is ahead of UTC. The default zone is UTC.
   */
  timeZone(): (atMs: number) => number;
  /**
   * Like `timeZone`, for a named zone such as `Europe/Berlin`. Null if the zone is unknown. By default it
   * uses Node's own zone data.
   */
  namedZone(name: string): ((atMs: number) => number) | null;
  /** Debian's name for the processor's architecture. Default: that of this process. */
  architecture(): string;
  /**
   * Whether the helper program that runs as root is answering. A machine without a helper returns
   * `answering`, which is also the default.
   */
  helperState(): HelperState;
  /**
   * The node's diagnosis of itself, which the command `diagnose` shows when no app is named. The default is
   * null, which makes the node refuse that request.
   */
  diagnoseSelf(): SelfDiagnosis | null;
  /**
   * Passes one request of the command `run` to the helper program that runs as root, and calls `done` with
   * the answer. After a temporary failure, `done` is not called at all, because the request may succeed when
   * it is sent again. By default, every request is refused.
   */
  passRun(turn: HelperTurn, done: (answer: Result<string, string>) => void): void;
  /**
   * Facts about the machine for the leader's inventory, or null if the system does not provide them. It is
   * cheap and never throws.
   */
  machine(): MachineFacts | null;
}

/**
 * Whether the helper program that runs as root is answering. `awaited` means that the node is still waiting
 * for an answer, for example because the helper is starting.
 */
export type HelperState = 'answering' | 'awaited' | 'silent';

/**
 * The node's diagnosis of itself, as lines of text for an operator with the most important first. The lines
 * may still contain secrets, which the caller has to hide.
 */
export interface SelfDiagnosis {
  readonly facts: readonly string[];
  /** The node's current problems. This may throw the store's errors. */
  problems(): readonly string[];
  readonly warnings: readonly string[];
}

/** Where a node writes its log. A pino logger satisfies this interface. */
export interface NodeLog {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}
