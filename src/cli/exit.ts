/** How a command ends: the exit codes, and the one error that carries one. */
import type { WaitFailure } from '../deploy/operate/contract/wait-types.ts';
import type { Json, Refusal } from '../node/protocol/types.ts';

export const exitCodes = {
  done: 0,
  /** The node refused. */
  refused: 1,
  /** Wrong usage: nothing was sent. */
  usage: 2,
  /** The node could not be reached, or the node or the user could not be authenticated. */
  unreachable: 3,
  /** Published, and not followed by every member that can be reached. */
  unfollowed: 4,
  /** No failure: `grove apply --dry-run --exit-code` found something to publish. */
  differs: 5,
  /** No failure: published, and only members that wait for their maintenance windows are left. */
  awaitsWindow: 6,
} as const;

export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

type CtlErrorOptions = ErrorOptions & { readonly details?: CtlError['details'] };

/** Ends the command. Printed as `{"error":{…}}` with --json, as words otherwise. */
export class CtlError extends Error {
  readonly exitCode: ExitCode;
  readonly code: string;
  readonly details: { readonly [key: string]: Json } | undefined;

  constructor(exitCode: ExitCode, code: string, message: string, options: CtlErrorOptions = {}) {
    super(message, options);
    this.name = 'CtlError';
    this.exitCode = exitCode;
    this.code = code;
    this.details = options.details;
  }

  /** The same error for scripts, in other words for people. */
  reworded(message: string): CtlError {
    return new CtlError(this.exitCode, this.code, message, { cause: this, details: this.details });
  }
}

export function usageError(message: string, options?: ErrorOptions): CtlError {
  return new CtlError(exitCodes.usage, 'usage', message, options);
}

export function refusal(message: string, options?: CtlErrorOptions): CtlError {
  return new CtlError(exitCodes.refused, 'requirements_invalid', message, options);
}

export function isRefusal(
  error: unknown,
): error is CtlError & { readonly exitCode: typeof exitCodes.refused } {
  return error instanceof CtlError && error.exitCode === exitCodes.refused;
}

/** For a refusal that the command line finds before the node could. */
export function refusedError({ reason: { code, message, details } }: { readonly reason: Refusal }): CtlError {
  return new CtlError(exitCodes.refused, code, message, { details });
}

const exitCodesOfWait: { readonly [code: string]: ExitCode } = {
  awaits_window: exitCodes.awaitsWindow,
  not_found: exitCodes.refused,
  requirements_invalid: exitCodes.refused,
};

export function waitError({ code, message, details }: WaitFailure<string>): CtlError {
  return new CtlError(exitCodesOfWait[code] ?? exitCodes.unfollowed, code, message, { details });
}

/**
 * Resolves with the exit code 6 of `work` as its error, and with null if it succeeds. Any other error is
 * thrown.
 */
export async function windowsLeftBy(work: Promise<void>): Promise<CtlError | null> {
  try {
    await work;
    return null;
  } catch (error) {
    if (error instanceof CtlError && error.exitCode === exitCodes.awaitsWindow) return error;
    throw error;
  }
}
