/** Waits with a time-out and an abort signal. */

import { addAbortListener } from 'node:events';
import { DemoError } from './demo-error.ts';

interface WaitLimits {
  readonly msMax: number;
  readonly signal: AbortSignal;
  /** The error message after the time-out. */
  readonly late: () => string;
}

/** Rejects with the signal's reason as soon as it is aborted, and with a `DemoError` after `msMax`. */
export async function waitFor<Result>(wanted: Promise<Result>, limits: WaitLimits): Promise<Result> {
  const { msMax, signal, late } = limits;
  const { promise: givenUp, reject } = Promise.withResolvers<never>();
  using _timer = setTimeout(() => reject(new DemoError(late())), msMax);
  using _listener = addAbortListener(signal, () => reject(signal.reason));
  return await Promise.race([wanted, givenUp]);
}
